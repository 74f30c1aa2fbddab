/** Campaigns: their seeds, sums, shards and canaries. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { HistoryVerdict } from '../../../src/checks/linearizability/index.js';
import {
  type CampaignOptions,
  CampaignSums,
  campaign,
  SilentCanaries,
  type Simulation,
  seedsOf,
  simulationOf,
} from '../../../src/checks/simulator/campaign/campaign.js';
import type { CampaignRun } from '../../../src/checks/simulator/campaign/sums.js';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { tryCanaries } from '../../../src/checks/simulator/self-tests/self-tests.js';
import { type RunResult, simulate } from '../../../src/checks/simulator/simulator.js';
import { shardFlag } from '../../../src/cli/commands/simulate/flags.js';
import { type CheckKind, holds } from '../../../src/spec/check.js';
import { primaryBackup } from '../../../systems/primary-backup/system.js';
import { lockSimulation } from '../../lock/lock.js';

const lock = simulationOf(lockSimulation);

const options = (more: Partial<CampaignOptions> = {}): CampaignOptions => ({
  seed: 1,
  runs: 6,
  steps: 150,
  faults: faultNames,
  nodes: undefined,
  ...more,
});

const runOf = async (seed: number, { run }: Simulation = lock): Promise<CampaignRun> => {
  const own = { ...options(), seed };
  return { options: own, result: await run(own), same: undefined };
};

/** A simulation whose runs with `seeds` violate something. */
const violatingAt = (seeds: readonly number[], code = 'INVARIANT', check: CheckKind = 'INV'): Simulation => ({
  ...lock,
  run: async (run) => {
    const result = await lock.run(run);
    if (!seeds.includes(run.seed)) return result;
    const found = { code, check, rule: 'a rule', evidence: {}, seed: run.seed, node: 'cluster', step: 1, timeMs: 0 };
    return { ...result, found: { ...found, stoppedBeforeRelease: undefined, trace: [] } };
  },
});

describe('shards', () => {
  it('partition the seeds', async () => {
    await fc.assert(
      fc.property(
        fc.nat(1000),
        fc.integer({ min: 1, max: 60 }),
        fc.integer({ min: 1, max: 9 }),
        (seed, runs, count) => {
          const shards = Array.from({ length: count }, (_, index) =>
            seedsOf(options({ seed, runs, shard: { index, count } })),
          );
          expect(shards.flat().sort((a, b) => a - b)).toEqual(seedsOf(options({ seed, runs })));
        },
      ),
    );
  });

  it('are counted from 0 or from 1', () => {
    expect(shardFlag('0/3')).toEqual({ index: 0, count: 3 });
    expect(shardFlag('3/3')).toEqual({ index: 0, count: 3 });
    expect(shardFlag('1/3')).toEqual({ index: 1, count: 3 });
    for (const text of ['4/3', '1/0', 'x/2', '1', '1/2/3']) expect(() => shardFlag(text)).toThrow('--shard takes');
  });

  it('add up to the whole campaign', async () => {
    const whole = await campaign(lock, options());
    const parts = [
      await campaign(lock, options({ shard: { index: 0, count: 2 } })),
      await campaign(lock, options({ shard: { index: 1, count: 2 } })),
    ];
    for (const sum of ['runs', 'steps', 'stepsChecked', 'simulatedMs'] as const)
      expect(parts.reduce((total, part) => total + part[sum], 0)).toBe(whole[sum]);
  });
});

describe("a campaign's totals", () => {
  it('do not depend on which run ends first', async () => {
    const runs = await Promise.all([1, 2, 3, 4].map((seed) => runOf(seed)));
    const sumIn = (order: readonly number[]) => {
      const sums = new CampaignSums(4);
      for (const place of order) sums.add(place, runs[place] as CampaignRun);
      return sums.result();
    };
    expect(sumIn([3, 1, 0, 2])).toEqual(sumIn([0, 1, 2, 3]));
  });

  it('end with the violation of the lowest seed, whenever that is found', async () => {
    const violating = violatingAt([2, 4]);
    const runs = await Promise.all([1, 2, 3, 4].map((seed) => runOf(seed, violating)));
    const sums = new CampaignSums(4);
    for (const place of [3, 2, 1]) sums.add(place, runs[place] as CampaignRun);
    expect(sums.complete).toBe(false);
    sums.add(0, runs[0] as CampaignRun);
    expect(sums.complete).toBe(true);
    expect(sums.result()).toMatchObject({ runs: 2, found: [{ seed: 2 }] });
  });

  it('are incomplete while a run is missing', async () => {
    const sums = new CampaignSums(2);
    sums.add(1, await runOf(2));
    expect(sums.result()).toMatchObject({ runs: 0, complete: false });
  });
});

describe('a campaign', () => {
  it('stops at its first violation', async () => {
    expect(await campaign(violatingAt([3]), options())).toMatchObject({
      runs: 3,
      found: [{ seed: 3 }],
      complete: true,
    });
  });

  it('is incomplete when it runs out of time', async () => {
    expect(await campaign(lock, options({ runs: 100_000, timeLimitMs: 300 }))).toMatchObject({
      complete: false,
      found: [],
    });
  });

  it('detects a nondeterministic run', async () => {
    let runs = 0;
    const wavering: Simulation = {
      ...lock,
      run: (run) => lock.run({ ...run, steps: run.steps + (runs++ === 3 ? 1 : 0) }),
    };
    const { differing } = await campaign(wavering, options({ runs: 3, twice: true }));
    expect(differing).toEqual([2]);
    expect((await campaign(lock, options({ runs: 3, twice: true }))).differing).toEqual([]);
  });

  it('names the seed that did not terminate', async () => {
    const failing: Simulation = { ...lock, run: () => Promise.reject(new Error('a check threw')) };
    await expect(campaign(failing, options({ seed: 77 }))).rejects.toThrow('seed 77');
  });
});

describe("the checker's self-tests", () => {
  const allReported = { silent: [], untried: [], violating: undefined };

  it('are reported by the checks of the lock', async () => {
    expect(await lock.tryCanaries()).toEqual(allReported);
  });

  it('fail the campaign if no step is checked against the spec', async () => {
    const trusting = simulationOf({
      ...lockSimulation,
      model: (constants) => {
        const model = lockSimulation.model(constants);
        const service = { ...model.refinement.service, justifies: () => holds };
        return { ...model, refinement: { service, steps: () => [], abstract: () => service.init } };
      },
    });
    const { silent } = await trusting.tryCanaries();
    expect(silent.some((sentence) => sentence.startsWith('a service that takes no step was planted'))).toBe(true);
    await expect(campaign(trusting, options())).rejects.toThrow(SilentCanaries);
  });

  it('fail if the linearizability check accepts everything', async () => {
    const yes: HistoryVerdict = { answer: 'linearizable' };
    const counter = await primaryBackup.simulated();
    const agreeing = simulationOf({
      ...counter,
      draw: (random, draw) => {
        const cluster = counter.draw(random, draw);
        const deaf = { strangerSent: () => undefined, spoil: () => undefined, judge: () => yes };
        return { ...cluster, history: deaf };
      },
    });
    expect((await agreeing.tryCanaries()).silent).toEqual([
      'a history that is not linearizable was planted, but the checks reported nothing.',
    ]);
    await expect(campaign(agreeing, options())).rejects.toThrow(SilentCanaries);
  });

  it.each([
    ['light', 'NOT_AS_SPECIFIED', 'final verdict'],
    ['light', 'NOT_LINEARIZABLE', 'not linearizable'],
    ['light', 'UNDECLARED_CHANGE', 'full comparison'],
    ['light', 'MODULE_STEP_REFUSED', 'proved module'],
    ['full', 'DETOUR_DIFFERS', 'differential tests'],
    ['full', 'NOT_RECOVERED', 'crash point'],
  ] as const)('are missed if %s runs drop %s', async (tier, code, words) => {
    const proofs = async () => [{ path: '', invariant: '', checkRun: () => undefined }];
    const dropping: typeof simulate = async (system, run) => {
      const result = await simulate(system, { ...run, steps: 20, nodes: 2 });
      return (run.tier ?? 'full') === tier && result.found?.code === code ? { ...result, found: undefined } : result;
    };
    const { silent } = await tryCanaries({ ...lockSimulation, proofs }, dropping);
    expect(silent).toContainEqual(expect.stringMatching(`${tier === 'light' ? '^in light runs' : ''}.*${words}`));
  });

  it.each([
    ['light', ['step invariant', 'default obligation', 'own obligations']],
    ['full', ['step invariant', 'default obligation', 'own obligations', 'wait for the WAL']],
  ] as const)("are missed only if %s runs drop the verdicts on a node's steps", async (tier, missed) => {
    const codes = ['STEP_INVARIANT', 'TOLD_WRONG', 'POLICY_BROKEN', 'LEFT_TOO_EARLY'];
    const { definition } = lockSimulation;
    const refinement = { ...definition.refinement, stepInvariants: [{ name: 'true', source: '', check: () => holds }] };
    const system = { ...lockSimulation, definition: { ...definition, refinement }, conduct: () => () => holds };
    const short: typeof simulate = (changed, run) => simulate(changed, { ...run, steps: 20, nodes: 2 });
    const dropping: typeof simulate = async (changed, run) => {
      const result = await short(changed, run);
      return codes.includes(result.found?.code ?? '') ? { ...result, found: undefined } : result;
    };
    expect(await tryCanaries(system, short, {}, [tier])).toEqual(allReported);
    const { silent } = await tryCanaries(system, dropping, {}, [tier]);
    expect(silent).toEqual(missed.map((words) => expect.stringContaining(words)));
  });

  it('fail if no run checks progress', async () => {
    const patient = async (...run: Parameters<typeof simulate>): Promise<RunResult> => {
      const result = await simulate(...run);
      return result.found?.code === 'NO_PROGRESS' ? { ...result, found: undefined } : result;
    };
    expect((await tryCanaries(lockSimulation, patient as typeof simulate)).silent).toEqual([
      'a goal that is never reached was planted, but the checks reported nothing.',
    ]);
  });
});
