/** MGET on a sharded store, against writes at chosen moments. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { eventLoop } from '../../src/network/event-loop.js';
import { ReadBytes, type StoreAt } from '../../src/redis/backing.js';
import { KeyQueue } from '../../src/redis/key-queues.js';
import { planMget } from '../../src/redis/multi-key-commands.js';
import type { Plan } from '../../src/redis/plans.js';
import { array, bulk } from '../../src/redis/resp-reply.js';
import { readSnapshot } from '../../src/redis/sharded/snapshot-read.js';
import type { StoreSession } from '../../src/redis/store.js';

/** `afterRead` runs after each read of a value. A key's value is the number of its writes, and so is its version. */
const mget = (afterRead: (write: (key: string) => void, isHeld: boolean) => void, onVersions = () => undefined) => {
  const writes = new Map<string, number>();
  const write = (key: string): void => void writes.set(key, (writes.get(key) ?? 0) + 1);
  const holds = new KeyQueue(new Map());
  const session: Partial<StoreSession> = {
    request: ({ key }, settled) => {
      settled({ tag: 'outcome', outcome: { tag: 'value', value: Buffer.from(`${writes.get(`${key}`) ?? 0}`) } });
      afterRead(write, holds.isInUse);
    },
    versions: (keys, settled) => {
      onVersions();
      settled({ tag: 'versions', versions: keys.map((key) => writes.get(`${key}`) ?? 0) });
    },
  };
  const at = { session, store: {}, holds, reads: new ReadBytes(() => undefined) } as StoreAt;
  const plan = planMget([Buffer.from('a'), Buffer.from('z')]) as Plan;
  return readSnapshot(plan, at, { replyBytesMax: 99, inAnyOrder: (request) => request() });
};

const values = (...counts: number[]) => array(counts.map((count) => bulk(Buffer.from(`${count}`))));

it('reads again if both keys change between its two reads', async () => {
  let reads = 0;
  expect(await mget((write) => reads++ === 0 && [write('z'), write('a')])).toEqual(values(1, 1));
});

it.each(['a', 'z'])('ends although the key %s never stops changing', async (key) => {
  expect(await mget((write) => write(key))).toHaveProperty('tag', 'array');
});

it('ends if both keys keep changing, because the writes of its gateway wait', async () => {
  expect(await mget((write, isHeld) => isHeld || [write('a'), write('z')])).toEqual(values(4, 4));
});

it('gives up if other gateways keep changing both keys', async () => {
  let nowMs = 0;
  const clock = vi.spyOn(eventLoop, 'nowMs').mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const reply = await mget(
    (write) => [write('a'), write('z')],
    () => {
      nowMs += 100;
    },
  );
  expect(reply).toEqual({ tag: 'error', message: expect.stringMatching(/^ERR CONFLICT.*--resp-split/) });
});
