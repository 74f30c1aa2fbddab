/** A store that fills its default quota stays within its container. */
import { it } from 'vitest';
import { expectWithinContainer, type FullStore } from './full-store.js';

const runs: readonly FullStore[] = [
  ...[1024, 512].flatMap((mebibytes) =>
    (['etcd', 'kv'] as const).flatMap((application) =>
      ['ironrsm', 'raft'].map((system) => ({ application, system, mebibytes, hasTtls: application === 'kv' })),
    ),
  ),
  // The shortest values that lie outside the heap exceed their charge by the most.
  { application: 'kv', system: 'wormpaxos', mebibytes: 512, valueBytes: 257 },
];

it.runIf(process.platform === 'linux').each(runs)(
  '$application on $system stays within $mebibytes MiB',
  { timeout: 1_800_000 },
  async (run) => {
    process.stdout.write(`${JSON.stringify(await expectWithinContainer(run))}\n`);
  },
);
