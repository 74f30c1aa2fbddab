/** How the costs of one durable node grow with its keys, beside Redis. */
import type { Report } from './comparisons.js';
import { type LargeStore, measureLargeStore } from './large-store.js';
import { ironkeelServer, type RespServer, redisServer, using } from './resp-servers.js';
import type { Row } from './table.js';

const quantities: readonly (readonly [figure: keyof LargeStore, title: string, unit: Row['unit']])[] = [
  ['load', 'loading', 's'],
  ['memory', 'resident memory', 'MB'],
  ['restart', 'restart', 's'],
];

/** Each round starts an IronRSM node and a Redis server anew. */
export const growth = async ({ scale, rounds, record }: Report): Promise<void> => {
  for (const keys of [100_000, 1_000_000].map((count) => Math.ceil(scale * count))) {
    const rows = quantities.map(([figure, title, unit]) => ({
      figure,
      row: { title: `${keys.toLocaleString('en-US')} keys, ${title}`, peer: 'Redis', unit },
    }));
    const costsOf = (server: RespServer): Promise<LargeStore> => measureLargeStore(server, keys);
    for (let round = 0; round < rounds; round++) {
      const ours = await using(ironkeelServer('ironrsm', true), costsOf);
      const peer = await using(redisServer(true), costsOf);
      for (const { figure, row } of rows) record(row, { ours: ours[figure], peer: peer[figure] });
    }
  }
};
