/** The refinement suites of the registered systems, in three parts that workers can run side by side. */
import { systemNamed, systemNames } from '../../src/cluster/registry/systems.js';
import type { RefinementSuiteOptions } from '../../src/vitest/index.js';
import { sizedSuite } from './refinement.js';

/** A system without `goals` here must reach all of its goals in CI. */
const inCi: Readonly<Record<string, RefinementSuiteOptions>> = {
  ironrsm: { seed: 1, runs: 3, steps: 400, goals: ['executed request', 'state transfer'] },
  ironkv: { goals: ['executed write', 'move completed'] },
  'ironkv-replicated': { steps: 300, goals: ['packet relayed', 'snapshot installed'] },
  lock: { runs: 5, lightRuns: 3, scheduleRuns: 2 },
  'primary-backup': { runs: 5 },
  raft: { seed: 1, runs: 3, steps: 400, goals: ['executed request', 'snapshot installed', 'voter added'] },
  vard: { runs: 3, steps: 400, goals: ['becomeLeader', 'compact'] },
  wormpaxos: { goals: ['executed request', 'trim'] },
  wormspace: { runs: 5, steps: 600 },
  wormlog: { goals: ['reply: at'] },
  wormtx: { goals: ['returned'] },
};

/** The suite adds runs while a goal is unreached. `ironkeel simulate` is for longer searches. */
const inCampaign: RefinementSuiteOptions = { runs: 8, lightRuns: 40, scheduleRuns: 3 };

type Part = 'paxos' | 'raft' | 'others';

/** A new system belongs to the last part, so none is left out. */
const partOf = (name: string): Part => {
  if (['ironrsm', 'wormpaxos'].includes(name)) return 'paxos';
  return ['raft', 'vard', 'ironkv-replicated'].includes(name) ? 'raft' : 'others';
};

/** Declares the suites of one part. */
export const registeredSuites = async (part: Part): Promise<void> => {
  for (const name of systemNames())
    if (partOf(name) === part) await sizedSuite(await systemNamed(name), inCi[name], inCampaign);
};
