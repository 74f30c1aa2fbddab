/** Once the network is good again, clients are soon done, whatever they did while it was not. */
import { describe, expect, test } from 'vitest';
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
