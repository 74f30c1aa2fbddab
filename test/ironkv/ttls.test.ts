/** Keys that end, several keys at one moment, and searches, at hosts of IronKV (README.md, "Commands"). */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { arbitraryOf } from '../../src/checks/simulator/arbitrary.js';
import { applied, type Held } from '../../src/key-value/applied.js';
import { commandSchemaOf, isRead } from '../../src/key-value/commands.js';
import { resultOf } from '../../systems/ironkv/protocol/contents.js';
import { initHost } from '../../systems/ironkv/protocol/state.js';
import type { Command, KeyCommand } from '../../systems/ironkv/shared/commands.js';
import { sized } from '../campaign-size.js';
import { bytes, get, HostCluster, hostAt, set, short } from './host-cluster.js';

const lend = (key: string, ttlMs: number | null, value = 'v'): Command => ({
  ...{ tag: 'setWithTtl', key: bytes(key), value: bytes(value), when: 'always', ttlMs },
});
const ttl = (key: string): Command => ({ tag: 'ttl', key: bytes(key) });

/** Asks one thing after the other, each under a seqno of its own. */
const asker = (cluster: HostCluster) => {
  let seqno = 0;
  return (command: Command, host = 0): string => short(cluster.request(command, { seqno: seqno++, host }));
};

describe('a key with a TTL', () => {
  test("exists until it expires by its host's clock, and is then invisible to all clients", () => {
    const cluster = new HostCluster();
    const ask = asker(cluster);
    ask(lend('k', 100));
    cluster.nowMs += 99;
    expect([ask(get('k')), ask(ttl('k'))]).toEqual(['value v', 'life true 1']);
    cluster.nowMs += 1;
    expect([ask(get('k')), ask(ttl('k'))]).toEqual(['value null', 'life false null']);
    expect([cluster.host().table.size, cluster.host().ends.size]).toEqual([0, 0]);
    expect(ask({ tag: 'increment', key: bytes('k'), by: 1 })).toBe('number 1');
  });

  test.each([
    ['longer', 200, 200],
    ['longer', 50, 100],
    ['shorter', 200, 100],
    ['shorter', 50, 50],
  ] as const)('with 100 ms left, takes a TTL of the kind "%s" and %i ms only if it fits', (when, ttlMs, leftMs) => {
    const ask = asker(new HostCluster());
    ask(lend('k', 100));
    ask({ tag: 'expire', key: bytes('k'), ttlMs, when });
    expect(ask(ttl('k'))).toBe(`life true ${leftMs}`);
  });

  test('is removed even if it is never read', () => {
    const cluster = new HostCluster();
    const ask = asker(cluster);
    for (let n = 0; n < 100; n++) ask(lend(`k${n}`, 50));
    ask(set('stays', 'v'));
    cluster.nowMs += 1000;
    for (let n = 0; n < 20; n++) ask(get('stays'));
    expect([...cluster.host().table.keys()]).toEqual(['stays']);
  });

  test('keeps its remaining TTL when it moves, and the time in transit does not count', () => {
    const cluster = new HostCluster(2);
    const ask = asker(cluster);
    ask(lend('a', 500));
    ask(set('b', 'v'));
    cluster.nowMs += 100;
    expect(cluster.shard(1, '', null, 1)).toBe('moving');
    cluster.step();
    cluster.nowMs += 10_000;
    cluster.settle();
    expect([ask(ttl('a'), 1), ask(ttl('b'), 1)]).toEqual(['life true 400', 'life true null']);
    cluster.nowMs += 400;
    expect(ask(get('a'), 1)).toBe('value null');
  });

  test('expires at once with a TTL of zero', () => {
    const ask = asker(new HostCluster());
    expect([ask(lend('k', 0)), ask(get('k'))]).toEqual(['done true', 'value null']);
    ask(set('k', 'v'));
    expect(ask({ tag: 'expire', key: bytes('k'), ttlMs: 0, when: 'always' })).toBe('done true');
    expect(ask(get('k'))).toBe('value null');
  });
});

describe('the commands of a transaction', () => {
  const together = (expected: Record<string, string | null>, ...commands: readonly KeyCommand[]): Command => ({
    tag: 'together',
    key: bytes('a'),
    expected: Object.entries(expected).map(([key, value]) => ({
      key: bytes(key),
      value: value === null ? null : bytes(value),
    })),
    commands: commands.filter((one) => !isRead(one)),
  });

  test.each([
    [99, 'v', true, 1],
    [99, null, false, 1],
    [100, 'v', false, 0],
    [100, null, true, 0],
  ])(
    'on a key with a 100 ms TTL, after %i ms, expecting %s: %s, in host and protocol',
    (afterMs, value, done, keysLeft) => {
      const cluster = new HostCluster();
      const ask = asker(cluster);
      ask(lend('a', 100));
      cluster.nowMs += afterMs;
      expect([ask(together({ a: value })), cluster.host().table.size]).toEqual([`done ${done}`, keysLeft]);

      const [first, all] = [initHost(cluster.configuration, hostAt(0)), { lo: '', hi: null }];
      const lent = { ...first, ...resultOf(first, lend('a', 100), all, 0).contents };
      const { outcome, contents } = resultOf(lent, together({ a: value }), all, afterMs);
      expect([outcome, contents.table.size, contents.ends.size]).toEqual([{ tag: 'done', done }, keysLeft, keysLeft]);
    },
  );

  test('all execute if every expectation holds, and otherwise none does', () => {
    const ask = asker(new HostCluster());
    const both = [set('a', '1'), set('b', '2')] as KeyCommand[];
    expect(ask(together({ a: null, b: null }, ...both))).toBe('done true');
    expect(ask(together({ a: '1', b: null }, set('a', '3') as KeyCommand, set('b', '3') as KeyCommand))).toBe(
      'done false',
    );
    expect([ask(get('a')), ask(get('b'))]).toEqual(['value 1', 'value 2']);
  });

  test('are all refused if another host owns one of their keys, and are not executed later', () => {
    const cluster = new HostCluster(2);
    const ask = asker(cluster);
    cluster.shard(1, 'b', null, 1);
    cluster.settle();
    const command = together({}, set('a', '1') as KeyCommand, set('b', '2') as KeyCommand);
    const options = { seqno: 50, floor: 0 };
    expect(short(cluster.request(command, options))).toBe('failed KEYS_APART');
    cluster.shard(1, 'b', null, 0, { host: 1 });
    cluster.settle();
    expect(short(cluster.request(command, options))).toBe('failed KEYS_APART');
    expect([ask(get('a')), ask(get('b'))]).toEqual(['value null', 'value null']);
  });
});

test('a scan returns all live keys, host by host', () => {
  const cluster = new HostCluster(2);
  const ask = asker(cluster);
  for (const key of ['a', 'b', 'c', 'x', 'y']) ask(set(key, 'v'));
  ask(lend('bb', 10));
  cluster.nowMs += 10;
  cluster.shard(1, 'm', null, 1);
  cluster.settle();
  const from = (key: string, count: number, host = 0) => ask({ tag: 'keys', key: bytes(key), count }, host);
  expect([from('', 2), from('c', 2), from('m', 5, 1)]).toEqual(['keys a b c', 'keys c m', 'keys x y null']);
  expect(from('x', 1)).toMatch(/^redirect m null 1/);
});

test('a host follows the command semantics for any command on any key', async () => {
  const commands = arbitraryOf(commandSchemaOf({ keyBytes: 1, valueBytes: 3 }));
  await fc.assert(
    fc.property(fc.array(fc.tuple(commands, fc.nat(30)), { maxLength: 30 }), (asked) => {
      const cluster = new HostCluster(1, { valueBytesMax: 32 });
      const ask = asker(cluster);
      const held = new Map<string, Held>();
      for (const [drawn, later] of asked) {
        cluster.nowMs += later;
        // One key, so that they meet.
        const command = { ...drawn, key: bytes('k') };
        const bounds = { timeMs: cluster.nowMs, valueBytesMax: 32 };
        const made = applied(held.get('k') ?? { value: undefined, endsAtMs: Infinity }, command, bounds);
        held.set('k', made);
        const answer = {
          tag: 'reply',
          session: { number: 0, nonce: 0 },
          seqno: 0,
          time: 0,
          outcome: made.outcome,
        } as const;
        expect(ask(command)).toBe(short(answer));
      }
    }),
    { numRuns: sized(150, 500) },
  );
});
