/** A store that fills its default quota stays within its container. */
import { it } from 'vitest';
import { expectWithinContainer, type FullStore } from './full-store.js';

const runs: readonly FullStore[] = [
  // Every pair of an application, an engine and a size occurs once.
  { application: 'etcd', system: 'ironrsm', mebibytes: 1024 },
  { application: 'etcd', system: 'raft', mebibytes: 512 },
  { application: 'kv', system: 'raft', mebibytes: 1024, hasTtls: true },
  { application: 'kv', system: 'ironrsm', mebibytes: 512, hasTtls: true },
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
