/** Light runs: their checks, their parameters, their counterexamples, and their place in campaigns. */
import { describe, expect, it } from 'vitest';
import { readCounterexample, writeCounterexample } from '../../../src/checks/counterexamples/counterexample.js';
import { counterexamplesOf } from '../../../src/checks/counterexamples/counterexamples.js';
import { campaign, simulationOf } from '../../../src/checks/simulator/campaign/campaign.js';
import { runsOf } from '../../../src/checks/simulator/campaign/plan.js';
import { onceEach } from '../../../src/checks/simulator/checkers/progress.js';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { safeFaults } from '../../../src/checks/simulator/faults/faults-of-network.js';
import { drawLightCluster, isLightFault } from '../../../src/checks/simulator/light/light-run.js';
import { tryCanaries } from '../../../src/checks/simulator/self-tests/self-tests.js';
import { type RunOptions, simulate } from '../../../src/checks/simulator/simulator.js';
import { simulationNamed, systemNames } from '../../../src/cluster/registry/systems.js';
import { Random } from '../../../src/platform/random.js';
import { E } from '../../../src/spec/prelude.js';
import { lockServ } from '../../../systems/lockserv/system.js';
import { primaryBackup } from '../../../systems/primary-backup/system.js';
import { sized } from '../../campaign-size.js';
import { lockSimulation } from '../../lock/lock.js';

const light: RunOptions = { tier: 'light', seed: 1, steps: 200, faults: faultNames, nodes: undefined };
const pair = await primaryBackup.simulated();

const right = <A>(result: E.Either<string, A>): A => {
  if (E.isLeft(result)) throw new Error(result.left);
  return result.right;
};

describe('light runs', () => {
  it.each(sized(['lockserv', 'vard', 'wormspace'], systemNames()))('report nothing in %s', async (name) => {
    const { run, claims } = await simulationNamed(name, 'host');
    for (let seed = 1; seed <= sized(3, 100); seed++) {
      const result = await run({ ...light, seed, faults: safeFaults(claims, faultNames) });
      expect(result).toMatchObject({ found: undefined, inconclusive: undefined, stepsChecked: result.steps });
    }
  });

  it('are deterministic, and inject every light fault and no other', async () => {
    const result = await campaign(simulationOf(lockSimulation), { ...light, nodes: 3, runs: 20, twice: true });
    expect(result).toMatchObject({ lightRuns: 20, found: [], differing: [] });
    expect(faultNames.filter((fault) => result.faultsFired[fault] !== 0)).toEqual(faultNames.filter(isLightFault));
  });

  it("report the bugs of the checkers' self-tests", async () => {
    const report = await tryCanaries(pair, simulate, {}, ['light']);
    expect(report).toEqual({ silent: [], untried: [], violating: undefined });
  });

  it('check the liveness of a system that is safe under more faults than it is live', async () => {
    const system = await lockServ.simulated();
    const result = await simulate(system, { ...light, faults: safeFaults(system.claims, faultNames) });
    expect(result.livenessSteps).toBeGreaterThan(0);
  });

  it('report a host that loses its state at a restart', async () => {
    const definition = { ...lockSimulation.definition, restore: () => undefined };
    const run: RunOptions = { ...light, steps: 1000, faults: ['restart'], strengths: { restart: 2 } };
    expect((await simulate({ ...lockSimulation, definition }, run)).found?.check).toBe('RC');
  });

  it('draw parameters at their bounds, unless the system rejects the value', () => {
    const drawn = (system: typeof pair): readonly number[] =>
      Array.from({ length: 90 }, (_, seed) => drawLightCluster(system, new Random(seed), { ...light, seed })).map(
        ({ constants }) => constants.parameters.receiveMax,
      );
    expect(drawn(pair)).toEqual(expect.arrayContaining([1, 4096]));
    const declaredParameters = { table: primaryBackup.parts.parameters, mistakesIn: () => ['receiveMax is too high'] };
    expect(drawn({ ...pair, declaredParameters })).not.toContain(4096);
  });
});

describe("a light run's counterexample", () => {
  const stuck: typeof lockSimulation = {
    ...lockSimulation,
    draw: (random, options) => ({
      ...lockSimulation.draw(random, options),
      progress: ({ running }) => onceEach(running, () => false, 'finish', { withinSteps: 20, withinMs: 1000 }),
    }),
  };

  it.each([
    ['safety', 2, async () => counterexamplesOf(await lockServ.simulated())],
    ['liveness', 1, async () => counterexamplesOf(stuck)],
  ])('of %s is shrunk, saved, replayed and shown', async (_, seed, open) => {
    const counterexamples = await open();
    const run: RunOptions = { ...light, seed, faults: ['duplicate'], strengths: { duplicate: 4 } };
    const made = right(await counterexamples.make(run, { plant: undefined, shrink: { nowMs: () => 0, msMax: 1 } }));
    expect(made).toMatchObject({ deterministic: true, minimal: true });
    expect(made.kept.steps).toBeLessThan(made.recorded.steps);
    const written = JSON.parse(writeCounterexample(made.counterexample));
    expect(written).toMatchObject({ version: 6, run: { tier: 'light' } });
    const file = right(readCounterexample(written));
    expect(right(await counterexamples.replay(file)).same).toBe(true);
    expect(right(await counterexamples.show(file)).found?.code).toBe(file.violation.code);
  });
});

describe('a mixed campaign', () => {
  const mixed = { ...light, tier: undefined, mixed: true };

  it.each([
    [1, 1],
    [30, 30],
    [100, 30],
    [1000, 125],
  ])('of %i runs has %i full runs, and its shards make the same runs', (runs, full) => {
    const all = runsOf({ ...mixed, runs }, [], undefined);
    expect(all.filter(({ tier }) => tier === undefined)).toHaveLength(full);
    const shards = [0, 1, 2].flatMap((index) => runsOf({ ...mixed, runs, shard: { index, count: 3 } }, [], undefined));
    expect(shards.sort((a, b) => a.seed - b.seed)).toEqual(all);
  });

  it('makes spare runs only while a goal is unreached', async () => {
    const runsFor = async (goal: string): Promise<number> => {
      const simulation = simulationOf({ ...lockSimulation, goals: [goal] });
      return (await campaign(simulation, { ...mixed, faults: [], runs: 2, spareRuns: 2 })).runs;
    };
    expect([await runsFor('accept'), await runsFor('the impossible')]).toEqual([2, 4]);
  });
});
