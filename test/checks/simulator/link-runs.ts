/** Runs of the built-in systems on links. */
import type { RunOptions, RunResult } from '../../../src/checks/simulator/run-result.js';
import { linkFlag } from '../../../src/cli/commands/simulate/link-flag.js';
import { simulationNamed } from '../../../src/cluster/registry/systems.js';

/** `link` is as for `--link`. With an odd seed, the returning follower of an engine needs a state transfer. */
export const runOnLink = async (system: string, link: string, more: Partial<RunOptions> = {}): Promise<RunResult> =>
  (await simulationNamed(system, 'host')).run({
    seed: 10,
    steps: 100,
    faults: [],
    nodes: undefined,
    drawChecks: true,
    link: linkFlag(link),
    ...more,
  });
