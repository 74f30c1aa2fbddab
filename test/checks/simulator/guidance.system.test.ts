/** Guided campaigns: mutated runs, what they may inject, and that their findings replay and shrink. */
import { describe, expect, it } from 'vitest';
import { readCounterexample, writeCounterexample } from '../../../src/checks/counterexamples/counterexample.js';
import { counterexamplesOf, type MakeOptions } from '../../../src/checks/counterexamples/counterexamples.js';
import { campaign, type Simulation, simulationOf } from '../../../src/checks/simulator/campaign/campaign.js';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { type RunOptions, simulate } from '../../../src/checks/simulator/simulator.js';
import { E } from '../../../src/spec/prelude.js';
import { lockSimulation } from '../../lock/lock.js';

const run: RunOptions = { seed: 1, steps: 80, faults: faultNames, nodes: undefined, drawChecks: true };
const mutations = [{ at: 30, seed: 7 }];

const right = <A>(either: E.Either<string, A>): A => {
  if (E.isLeft(either)) throw new Error(either.left);
  return either.right;
};

/** The lock without self-tests, and the list of the runs that it was asked for. */
const watched = (): readonly [Simulation, RunOptions[]] => {
  const asked: RunOptions[] = [];
  const simulation: Simulation = {
    ...simulationOf(lockSimulation),
    tryCanaries: async () => ({ silent: [], untried: [], violating: undefined }),
    run: (options) => {
      asked.push(options);
      return simulate(lockSimulation, options);
    },
  };
  return [simulation, asked];
};

/** The protocol steps of a run, each as a text. */
const stepsOf = async (options: RunOptions): Promise<readonly string[]> => {
  const steps: string[] = [];
  const reached: typeof lockSimulation.reached = ({ host, step }) => void steps.push(`${host} ${JSON.stringify(step)}`);
  await simulate({ ...lockSimulation, reached }, options);
  return steps;
};

describe('a mutated run', () => {
  it('takes the steps of its seed up to the mutation, and others afterwards', async () => {
    const [plain, mutated] = [await stepsOf(run), await stepsOf({ ...run, mutations })];
    expect(mutated.slice(0, 31)).toEqual(plain.slice(0, 31));
    expect(mutated).not.toEqual(plain);
    expect(await stepsOf({ ...run, mutations })).toEqual(mutated);
  });

  it('is not changed by recording its coverage', async () => {
    expect(await stepsOf({ ...run, recordCoverage: true })).toEqual(await stepsOf(run));
  });

  it('injects only faults that the run allows', async () => {
    const fired = new Set<string>();
    for (let seed = 1; seed <= 12; seed++) {
      const allowed = { faults: ['partition', 'pause'], strengths: { partition: 0 } } as const;
      const { faultsFired } = await simulate(lockSimulation, { ...run, ...allowed, mutations: [{ at: 0, seed }] });
      for (const fault of faultNames) if (faultsFired[fault] > 0) fired.add(fault);
    }
    expect([...fired]).toEqual(['pause']);
  });

  it('is saved with its mutations, which a replay applies and shrinking removes if it can', async () => {
    const stuck = counterexamplesOf({
      ...lockSimulation,
      draw: (random, options) => ({
        ...lockSimulation.draw(random, options),
        progress: () => ({ withinSteps: 5, withinMs: 1_000, reached: () => false, waitingFor: () => ['nothing'] }),
      }),
    });
    const saved = async (shrink: MakeOptions['shrink']) => {
      const made = right(
        await stuck.make({ ...run, faults: ['loss', 'partition'], mutations }, { plant: undefined, shrink }),
      );
      return right(readCounterexample(JSON.parse(writeCounterexample(made.counterexample))));
    };
    const whole = await saved(undefined);
    expect(whole).toMatchObject({ version: 6, run: { mutations }, schedule: null });
    expect(right(await stuck.replay(whole)).same).toBe(true);
    expect(right(await stuck.replay({ ...whole, run: { ...whole.run, mutations: [] } })).same).toBe(false);
    const small = await saved({ stepsMax: 1_000_000, msMax: 1, nowMs: () => 0 });
    expect(small.run.mutations).toBeUndefined();
  });
});

describe('a campaign', () => {
  it('runs exactly its seeds unless it is guided', async () => {
    const [simulation, asked] = watched();
    const { guidance } = await campaign(simulation, { ...run, steps: 10, runs: 20 });
    expect(asked.map(({ seed, mutations }) => [seed, mutations])).toEqual(asked.map((_, i) => [i + 1, undefined]));
    expect(guidance).toBeUndefined();
  });

  it('mutates earlier runs if it is guided, and reports its coverage', async () => {
    const [simulation, asked] = watched();
    const { guidance, found } = await campaign(simulation, { ...run, runs: 24, guided: true });
    const mutated = asked.filter(({ mutations }) => mutations !== undefined);
    expect(found).toEqual([]);
    expect(mutated.length).toBeGreaterThan(0);
    expect(guidance?.mutatedRuns).toBe(mutated.length);
    expect(guidance?.outcomes).toBeGreaterThan(7);
    for (const { seed, mutations = [] } of mutated) expect(seed).toBeLessThan(mutations[0]?.seed ?? 0);
  });

  it('reports the actions that no run took', async () => {
    const { unreachedActions } = await campaign(watched()[0], { ...run, faults: [], runs: 1 });
    expect(unreachedActions).toContain('resend');
    expect(unreachedActions).not.toContain('grant');
  });
});
