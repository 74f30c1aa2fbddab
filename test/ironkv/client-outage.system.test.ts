/** Once the network is good again, clients are soon done, whatever they did while it was not. */
import { describe, expect, test } from 'vitest';
import { RangeCache } from '../../systems/ironkv/client/range-cache.js';
import { Repeats } from '../../systems/ironkv/client/repeats.js';
import { good, World } from './client-world.js';
import { get, hostAt } from './host-cluster.js';

const reads = 200;
const retryMsMax = 200;
const keyOf = (n: number): string => `k${String(n).padStart(3, '0')}`;

/** What happens to a cluster whose first host owns all; reads are under way, and none is heard. */
type Outage = (world: World) => void;

/** Each read is heard for the first time after so many silences, of which every third makes it ask another host. */
const losing = (world: World, copies: number, isDown: (target: string) => boolean): void => {
  const seen = new Map<string, number>();
  world.isLost = ({ source, target, message }) => {
    if (message.tag !== 'request') return false;
    const name = `${source}/${message.seqno}`;
    seen.set(name, (seen.get(name) ?? 0) + 1);
    return isDown(target) || (seen.get(name) as number) <= copies;
  };
};

const outages: Readonly<Record<string, Outage>> = {
  'while the other hosts answer': (world) => losing(world, 4, () => false),
  'while the other hosts are down': (world) => losing(world, 3, (target) => target !== hostAt(0)),
  'while all keys moved away one by one': (world) => {
    for (let n = 0; n < reads; n++) {
      world.shard(keyOf(n), keyOf(n + 1), 0, 1 + (n % 2));
      world.pass(12);
    }
    losing(world, 1, () => false);
  },
};

describe.for([false, true])('ordered: %s', (ordered) => {
  test.for(Object.entries(outages))('reads that were lost %s are answered soon after', ([, outage]) => {
    const world = new World(1, good);
    const options = { ordered, window: 256, retryMsMax, repeats: new Repeats(), random: () => 0 };
    // Ordered ones as the connections of a gateway.
    const clients = Array.from({ length: ordered ? reads : 1 }, () => world.client(options));
    outage(world);
    for (let n = 0; n < reads; n++) clients[n % clients.length]?.ask(get(keyOf(n)));
    let firstAnswerMs = Infinity;
    world.run(() => {
      if (clients.some(({ settled }) => settled.length > 0)) firstAnswerMs = Math.min(firstAnswerMs, world.nowMs);
    });
    expect(world.nowMs - firstAnswerMs).toBeLessThan(6 * retryMsMax);
  });
});

test('a read that another host did not answer goes to its owner next, even if it was postponed', () => {
  const ways = Array.from({ length: 20 }, (_, i) => 100 * (i + 1)).flatMap((outageMs) => {
    const world = new World(1, good);
    const client = world.client({ window: 256, retryMsMax, random: () => 0 });
    const endMs = world.nowMs + outageMs;
    world.isLost = ({ target, message }) => message.tag === 'request' && (world.nowMs < endMs || target !== hostAt(0));
    const asked = Array.from({ length: 20 }, () => '');
    for (const n of asked.keys()) client.ask(get(keyOf(n)));
    world.run();
    for (const { host, message } of client.sent) if (message.tag === 'request') asked[message.seqno] += String(host);
    return asked;
  });
  expect(ways.filter((way) => way.includes('1')).length).toBeGreaterThan(0);
  expect(ways.filter((way) => /[12]{2}/.test(way))).toEqual([]);
});

test("reads are all retried at once if their keys turn out to be on the gateway's local host", () => {
  const world = new World(1, good);
  const ranges = new RangeCache();
  ranges.learn('', null, 1);
  const options = { ordered: true, retryMsMax, reliableHost: 0, ranges, repeats: new Repeats() };
  world.isLost = ({ target }) => target === hostAt(1);
  for (let n = 0; n < reads; n++) world.client(options).ask(get(keyOf(n)));
  world.pass(5);
  ranges.learn('', null, 0);
  world.pass(retryMsMax);
  expect(world.clients.filter(({ core }) => core.busy).length).toBe(0);
});
