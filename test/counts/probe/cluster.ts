/** A program that runs three durable nodes of stock.mjs and their client in virtual time, and counts their calls. */
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import type * as Library from '../../../src/index.js';
import type { Figure } from '../table.js';
import { figureOf, order, report, reportCalls, takeCalls, whileCounting } from './meter.ts';
import { repeat, settleMs } from './pacing.ts';
import { sleep, useVirtualTime } from './virtual-time.ts';

type Call<R> = (args: { readonly id: number }) => Promise<R>;

interface Stock extends Library.Connection {
  fill(args: { readonly from: number; readonly to: number }): Promise<unknown>;
  readonly write: Call<number>;
  readonly read: Call<number>;
  readonly later: Call<unknown>;
  readonly announce: Call<unknown>;
  total(): Promise<number>;
}

useVirtualTime();
const { connect, moveCursor, readCursor, readEvents, serve } = (await import(
  pathToFileURL(`${order.root}dist/src/index.js`).href
)) as typeof Library;

/** Nodes that loaded the same file would share the result of each patch, and a follower would then apply none. */
const start = async (node: string): Promise<void> => {
  mkdirSync(node);
  copyFileSync(order.config as string, `${node}/cluster.yaml`);
  copyFileSync(new URL('../stock.mjs', import.meta.url), `${node}/stock.mjs`);
  // The default quota, and with it the size of the retained log, depends on the machine's memory.
  await (await serve(`${node}/cluster.yaml`, { node, dataDir: `${node}/data`, maxMemory: 2 ** 29 })).ready;
};

await Promise.all(['a', 'b', 'c'].map(start));
const stock = (await connect('a/cluster.yaml', { timeoutMs: 600_000 })) as Stock;
await sleep(settleMs);

const keyedWrite = (key: string, id: number): Promise<number> =>
  (stock.with({ idempotencyKey: key }) as Stock).write({ id });

const filledMax = 5000;

/** Adds items, and an idempotency key for one in a hundred. */
const fill = async (start: number, end: number): Promise<void> => {
  for (let from = start; from < end; from += filledMax) {
    const to = Math.min(end, from + filledMax);
    await stock.fill({ from, to });
    await Promise.all(Array.from({ length: (to - from) / 100 }, (_, i) => keyedWrite(`fill ${from + i}`, from)));
  }
  await sleep(settleMs);
};

/** Time in which a timer fires, and its effect commits. */
const timerMs = 15;

/** Each checks its effect, because a refused request would be cheap. */
const requests: Readonly<Record<string, (id: number) => Promise<unknown>>> = {
  write: async (id) => assert.ok((await stock.write({ id })) > 0),
  read: async (id) => assert.ok((await stock.read({ id })) > 0),
  timer: async (id) => {
    const before = await stock.read({ id });
    await stock.later({ id });
    await sleep(timerMs);
    assert.equal(await stock.read({ id }), before + 1);
  },
  event: async (id) => {
    await stock.announce({ id });
    const { lastId } = await readCursor(stock, 'mail');
    assert.equal((await readEvents(stock, { after: lastId - 1 }).next()).value?.value, id);
  },
  cursor: async () => {
    const { cursor } = await readCursor(stock, 'mail');
    assert.equal((await moveCursor(stock, 'mail', cursor + 1)).cursor, cursor + 1);
  },
  'keyed write': async (id) => assert.equal(await keyedWrite(`${id}`, id), await keyedWrite(`${id}`, id)),
  scan: () => stock.total(),
};

/** The median of three rounds, because a heartbeat may fall into one. All IDs differ, and lie from `start` to `end`. */
const countRounds = async (name: string, count: number, start: number, end: number): Promise<Figure> => {
  const rounds: Figure[] = [];
  for (const round of [0, 1, 2]) {
    const idAt = (i: number): number => start + Math.floor(((end - start) * (3 * i + round)) / (3 * count));
    await repeat(count, async (i) => requests[name]?.(idAt(i)));
    rounds.push(figureOf(`${name} at ${end}`, 'calls', takeCalls()));
  }
  return rounds.sort((a, b) => a.value - b.value)[1] as Figure;
};

const workloads: Readonly<Record<string, () => Promise<void>>> = {
  growth: async () => {
    const { sizes = [], requestCount = 1 } = order;
    for (const [i, size] of sizes.entries()) {
      const filled = sizes[i - 1] ?? 0;
      await fill(filled, size);
      await whileCounting(async () => {
        for (const name of Object.keys(requests))
          report(await countRounds(name, name === 'scan' ? 1 : requestCount, filled, size));
      });
    }
  },
  requests: async () => {
    await repeat(1, () => stock.write({ id: 0 }));
    await whileCounting(async () => {
      await repeat(50, (id) => stock.write({ id }));
      reportCalls(`${order.name}: 50 lone writes`);
    });
  },
};

await workloads[order.workload ?? '']?.();
process.stdout.write('finished\n', () => process.kill(process.pid, 'SIGKILL'));
