/** How the costs of one durable node grow with its keys, beside Redis. */
import { packedBytes } from '../../src/replication/shared/applications/kv-quota.js';
import { type LargeStore, measureLargeStore } from './large-store.js';
import { ironkeelServer, type RespServer, redisServer, using } from './resp-servers.js';
import { markdownTable, rounded } from './table.js';

/** Both servers at one size. */
export interface Size {
  readonly keys: number;
  readonly ours: LargeStore;
  readonly peer: LargeStore;
}

const quantities = [
  { title: 'Loading', unit: 's', of: ({ load }: LargeStore) => load.value },
  { title: 'CPU time per key', unit: 'µs', of: ({ load }: LargeStore) => load.cpuMicros ?? 0 },
  { title: 'Resident memory', unit: 'MB', of: ({ memory }: LargeStore) => memory.value },
  { title: 'Restart', unit: 's', of: ({ restart }: LargeStore) => restart.value },
] as const;

/** Measures IronRSM and Redis with this many keys. */
export const measureSize = async (keys: number): Promise<Size> => {
  const costsOf = (server: RespServer): Promise<LargeStore> => measureLargeStore(server, keys);
  const ours = await using(ironkeelServer('ironrsm', true), costsOf);
  return { keys, ours, peer: await using(redisServer(true), costsOf) };
};

/** The smallest container whose quota holds these keys (docs/guides/deploy.md, "Size the memory"). */
const containerMiB = (keys: number): number => {
  const total = Math.ceil((keys * packedBytes('k'.repeat(16), new Uint8Array(128))) / 2 ** 20);
  return Math.ceil(Math.max(6.4 * total, 4 * total + 224));
};

/** One row for each size. */
export const growthTable = (sizes: readonly Size[]): string =>
  markdownTable([
    ['Keys', ...quantities.map(({ title }) => `${title} (Redis)`), 'Container'],
    ...sizes.map(({ keys, ours, peer }) => [
      keys.toLocaleString('en-US'),
      ...quantities.map(({ unit, of }) => `${rounded(of(ours))} ${unit} (${rounded(of(peer))})`),
      `${containerMiB(keys).toLocaleString('en-US')} MiB`,
    ]),
  ]);
