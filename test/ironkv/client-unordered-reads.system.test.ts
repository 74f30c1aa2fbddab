/** An ordered session that sends reads as unordered where it can, as the gateway of a replicated group does. */
import { expect, it } from 'vitest';
import type { Command } from '../../systems/ironkv/shared/commands.js';
import { bad, good, increment, World } from './client-world.js';
import { bytes } from './host-cluster.js';

const get = (key: string): Command => ({ tag: 'get', key: bytes(key) });

it('sends a read as unordered only once all earlier requests are settled', () => {
  const world = new World(1, good, 1);
  const client = world.client({ ordered: true, unorderedReads: true });
  client.ask(increment('k'));
  world.run();
  client.sent.length = 0;
  const ids = [get('k'), increment('k'), get('k'), get('k')].map((command) => client.ask(command));
  world.run();
  expect(ids.map((id) => client.told(id))).toEqual(['1', '2', '2', '2']);
  const ordered = client.sent.flatMap(({ message }) => (message.tag === 'request' ? [message.ordered] : []));
  expect(ordered).toEqual([false, true, true, false]);
});

it.each([1, 2, 3, 4, 5])('keeps the order of reads and writes under loss, duplication and moves (seed %i)', (seed) => {
  const world = new World(seed, bad);
  const client = world.client({ ordered: true, unorderedReads: true });
  const counts = new Map<string, number>();
  const asked = Array.from({ length: 80 }, () => {
    const key = world.random.pick(['a', 'z']);
    const isWrite = world.random.chance(0.5);
    if (isWrite) counts.set(key, (counts.get(key) ?? 0) + 1);
    return { id: client.ask(isWrite ? increment(key) : get(key)), expected: String(counts.get(key) ?? null) };
  });
  world.run(() => {
    if (world.nowMs % 150 === 0) world.shard('m', null, world.random.int(0, 2), world.random.int(0, 2));
  });
  expect(asked.map(({ id }) => client.told(id))).toEqual(asked.map(({ expected }) => expected));
});
