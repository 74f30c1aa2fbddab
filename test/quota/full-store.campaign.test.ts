/** A store that fills its default quota stays within its container. */
import { it } from 'vitest';
import { expectWithinContainer } from './full-store.js';

const runs = [1024, 512].flatMap((mebibytes) =>
  (['etcd', 'kv'] as const).flatMap((application) =>
    ['ironrsm', 'raft'].map((system) => [application, system, mebibytes] as const),
  ),
);

it.runIf(process.platform === 'linux').each(runs)(
  '%s on %s stays within %i MiB',
  { timeout: 1_800_000 },
  async (application, system, mebibytes) => {
    process.stdout.write(`${JSON.stringify(await expectWithinContainer({ application, system, mebibytes }))}\n`);
  },
);
