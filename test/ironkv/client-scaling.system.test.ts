/** A library client pipelines its ordered reads, and keeps using healthy hosts while another is silent. */
import { expect, it } from 'vitest';
import { bad, increment, World } from './client-world.js';
import { bytes, hostAt } from './host-cluster.js';

const get = (key: string) => ({ tag: 'get', key: bytes(key) }) as const;

/** A round trip takes 2 ms. */
const steady = { lost: 0, repeated: 0, delayMsMax: 1 };

it.each([false, true])('200 ordered reads take a few round trips (unordered reads: %s)', (unorderedReads) => {
  const world = new World(1, steady, 1);
  const client = world.client({ ordered: true, unorderedReads, window: 256 });
  client.ask(increment('k'));
  world.run();
  const sinceMs = world.nowMs;
  const ids = Array.from({ length: 200 }, () => client.ask(get('k')));
  world.run();
  expect(ids.map((id) => client.told(id))).toEqual(ids.map(() => '1'));
  expect((world.nowMs - sinceMs) / 2).toBeLessThanOrEqual(4);
});

it.each([1, 2, 3, 4, 5, 6])('pipelined reads never go back in time under loss and moves (seed %i)', (seed) => {
  const world = new World(seed, { ...bad, delayMsMax: seed % 2 === 0 ? 1 : 5 });
  const writer = world.client({ ordered: true });
  const reader = world.client({ ordered: true, unorderedReads: seed > 3 });
  // The writer counts a and z up in turn, so the nth write is visible only together with all earlier ones.
  for (let i = 0; i < 600; i++) writer.ask(increment('az'[i % 2]));
  const keys = Array.from({ length: 600 }, (_, i) => 'az'[(i >> 2) % 2]);
  const ids = keys.map((key) => reader.ask(get(key)));
  world.run(() => {
    if (world.nowMs % 300 === 0) world.shard('m', null, world.random.int(0, 1), world.random.int(0, 1));
  });
  let writesSeen = 0;
  for (const [i, id] of ids.entries()) {
    const count = Number(JSON.parse(reader.told(id)));
    const least = 2 * count - Number(keys[i] === 'a');
    expect(least + 1).toBeGreaterThanOrEqual(writesSeen);
    writesSeen = Math.max(writesSeen, least);
  }
  expect(writesSeen).toBeGreaterThan(50);
});

it('requests for a silent host neither execute nor delay those for keys that have left it', () => {
  const world = new World(1, steady, 3);
  const client = world.client({ paced: true, firstHost: 0 });
  client.ask(increment('z'));
  world.run();
  world.shard('m', null, 0, 2);
  world.pass(200);
  world.isLost = ({ target }) => target === hostAt(0);
  client.ask(get('a'), 400);
  world.run();
  const held = [];
  for (let i = 0; i < 300; i++) {
    held.push(client.ask(increment('a'), 3000));
    const healthy = client.ask(increment('z'), 3000);
    world.pass(6);
    expect(client.told(healthy)).toBe(`${i + 2}`);
  }
  world.run();
  for (const id of held)
    expect(client.settled.find((one) => one.id === id).settlement.error).toMatchObject({
      known: 'not executed',
      message: expect.stringMatching(/^CLUSTERDOWN host /),
    });
  world.pass(5000);
  world.isLost = () => false;
  const after = client.ask(increment('a'), 1000);
  world.run();
  expect(client.told(after)).toBe('1');
});

it('writes are held back for a silent host whose range has moved twice', () => {
  const world = new World(1, steady, 3);
  for (const from of [0, 1]) {
    world.shard('m', null, from, from + 1);
    world.pass(200);
  }
  world.isLost = ({ target }) => target === hostAt(2);
  const client = world.client({ paced: true, firstHost: 0 });
  for (let i = 0; i < 12; i++) {
    client.ask(increment(`z${i}`), 4000);
    world.pass(400);
  }
  world.run();
  expect(client.settled.map(({ settlement }) => settlement.error.known)).toEqual([
    'unknown',
    ...Array(11).fill('not executed'),
  ]);
});
