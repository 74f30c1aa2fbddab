/** Hosts that join and leave, and moves that are taken back (README.md, "member", "farewell", "takeBack"). */
import { describe, expect, test } from 'vitest';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { processShard } from '../../systems/ironkv/protocol/shards.js';
import { initHost } from '../../systems/ironkv/protocol/state.js';
import type { KvMessage, Message } from '../../systems/ironkv/shared/messages.js';
import { administrator, bytes, clientAt, get, HostCluster, hostAt, set, short } from './host-cluster.js';

type Change = Message<'member'>['change'];

/** Orders a change of the host `at`, and gives its verdict. */
const order = (cluster: HostCluster, change: Change, host: EndPoint, at = 0, source = administrator): string => {
  const [answer] = cluster.ask({ tag: 'member', host, key: '', change }, { host: at, source });
  return answer?.tag === 'memberReply' ? answer.verdict : 'nothing';
};

/** Three hosts, of which the last one has not joined; the first has the keys. */
const withSpare = (): HostCluster => {
  const cluster = new HostCluster(3, {}, 1);
  for (const [seqno, key] of ['a', 'k', 'z'].entries()) cluster.request(set(key, key), { seqno });
  return cluster;
};

const standings = ({ hosts }: HostCluster, at: number): readonly string[] =>
  (hosts[at]?.roster.hosts ?? []).map(({ standing }) => standing);

describe('a host that joins', () => {
  test('becomes known to all hosts, then receives keys, and clients are redirected to it', () => {
    const cluster = withSpare();
    expect(short(cluster.request(get('a'), { host: 2 }))).toBe('redirect  null 0');
    expect(cluster.ask({ tag: 'open', nonce: 1 }, { host: 2 })).toEqual([]);
    expect(order(cluster, 'join', hostAt(2))).toBe('changing');
    cluster.settle();
    expect(order(cluster, 'join', hostAt(2))).toBe('done');
    expect([0, 1, 2].map((i) => standings(cluster, i))).toEqual(new Array(3).fill(['member', 'member', 'member']));
    expect(cluster.host(2).index).toBe(2);
    cluster.shard(1, 'k', null, 2);
    cluster.settle();
    expect(short(cluster.request(get('z'), { host: 2 }))).toBe('value z');
    expect(cluster.request(get('z'))).toMatchObject({ tag: 'redirect', host: 2, address: hostAt(2) });
    expect(cluster.ask({ tag: 'open', nonce: 1 }, { host: 2 })).toMatchObject([{ session: { number: 2, nonce: 1 } }]);
  });

  test.each([
    ['names the sender and itself', [0, 1, 2], 2],
    ['omits the sender', [0, 2], -1],
    ['omits the founder', [1, 2], -1],
  ])('receives from a previously joined host a list that %s', (_, indices, expectedIndex) => {
    const cluster = new HostCluster(3, {}, 2);
    const hosts = indices.map((i) => ({ address: hostAt(i), key: '', standing: 'member' as const }));
    const body = { tag: 'introduce' as const, roster: { version: 3, hosts }, bounds: hosts.map(() => 0) };
    cluster.ask({ tag: 'deliver', seqno: 1, body }, { host: 2, source: hostAt(1) });
    expect(cluster.host(2).index).toBe(expectedIndex);
  });

  test('ignores unknown senders', () => {
    const cluster = withSpare();
    const roster = { version: 1, hosts: [{ address: hostAt(2), key: '', standing: 'member' as const }] };
    const body = { tag: 'introduce' as const, roster, bounds: [1] };
    const forged: KvMessage = { tag: 'deliver', seqno: 1, body };
    expect(cluster.ask(forged, { host: 2 })).toEqual([]);
    // And of those it knows no list that contradicts its own.
    expect(cluster.ask(forged, { host: 2, source: hostAt(0) })).toEqual([]);
    expect(cluster.host(2).index).toBe(-1);
  });
});

describe('a host that leaves', () => {
  test('receives no more keys, transfers its own, and can stop once all hosts know', () => {
    const cluster = new HostCluster(3);
    for (const [seqno, key] of ['a', 'k', 'z'].entries()) cluster.request(set(key, key), { seqno });
    cluster.shard(1, 'k', null, 1);
    cluster.settle();
    expect(order(cluster, 'leave', hostAt(1))).toBe('changing');
    cluster.settle();
    expect(cluster.host(1).hasLeft).toBe(false);
    expect(cluster.shard(2, 'a', 'b', 1)).toBe('HAS_LEFT');
    cluster.shard(1, 'k', null, 2, { host: 1 });
    cluster.settle();
    expect(cluster.host(1).hasLeft).toBe(true);
    expect(order(cluster, 'leave', hostAt(1))).toBe('done');
    expect([0, 2].map((i) => [standings(cluster, i)[1], cluster.host(i).peers.has(1)])).toEqual([
      ['left', false],
      ['left', false],
    ]);
    // The first host had given the key to the one that left.
    expect(short(cluster.request(get('z')))).toBe('redirect k null 2');
    expect(short(cluster.request(get('z'), { host: 2 }))).toBe('value z');
  });

  test('ends a move to it whose last acknowledgement was lost', () => {
    const cluster = new HostCluster(3);
    cluster.request(set('z', 'z'));
    const isLost = ({ source, target, message }: (typeof cluster.underWay)[number]): boolean =>
      message.tag === 'ack' && source === hostAt(1) && target === hostAt(0) && cluster.host(1).held.size === 0;
    const run = (): void => {
      for (let round = 0; round < 20; round++) {
        for (const packet of cluster.underWay.splice(0)) if (!isLost(packet)) cluster.deliver(packet);
        for (const index of [0, 1, 2]) cluster.step(index);
      }
    };
    cluster.shard(1, 'k', null, 1);
    run();
    order(cluster, 'leave', hostAt(1));
    run();
    expect(cluster.host(0).moves).toHaveLength(1);
    cluster.shard(1, 'k', null, 2, { host: 1 });
    run();
    expect([standings(cluster, 0)[1], cluster.host(0).moves]).toEqual(['left', []]);
  });

  test('must be removed through the host that keeps the host list, which moves with the lowest key', () => {
    const cluster = new HostCluster(3, { delegateKeysMax: 1, deliveriesMax: 1 });
    for (const [seqno, key] of ['a', 'k', 'z'].entries()) cluster.request(set(key, key), { seqno });
    cluster.shard(1, '', null, 1);
    // The lowest key is on its way, and with it the list of hosts.
    expect(order(cluster, 'leave', hostAt(1))).toBe('NOT_KEEPER');
    cluster.settle();
    expect(order(cluster, 'leave', hostAt(0), 1)).toBe('changing');
  });
});

describe('a change of the hosts is refused', () => {
  const left = (): HostCluster => {
    const cluster = new HostCluster(3, {}, 1);
    order(cluster, 'leave', hostAt(1));
    cluster.settle();
    return cluster;
  };

  test.each<readonly [string, () => string]>([
    ['NOT_ADMINISTRATOR', () => order(withSpare(), 'join', hostAt(2), 0, clientAt())],
    ['NOT_KEEPER', () => order(withSpare(), 'join', hostAt(2), 1)],
    ['IS_ADMINISTRATOR', () => order(withSpare(), 'join', administrator)],
    ['UNKNOWN_HOST', () => order(withSpare(), 'leave', hostAt(2))],
    ['LAST_HOST', () => order(new HostCluster(1), 'leave', hostAt(0))],
    ['HAS_LEFT', () => order(left(), 'join', hostAt(1))],
    [
      'UNDER_WAY',
      () => {
        const cluster = withSpare();
        order(cluster, 'join', hostAt(2));
        return order(cluster, 'leave', hostAt(1));
      },
    ],
  ])('%s', (reason, verdict) => {
    expect(verdict()).toBe(reason);
  });
});

test.each([0, 1])('host and protocol accept an order to move a range from the member with index %i', (index) => {
  const cluster = new HostCluster(3);
  const message = { tag: 'shard', seqno: 1, lo: bytes('k'), hi: null, recipient: hostAt(2) } as const;
  const packet = { source: hostAt(index), target: hostAt(0), message };
  const { sends } = processShard(initHost(cluster.configuration, hostAt(0)), packet);
  expect(sends).toMatchObject([{ message: { verdict: 'moving' } }]);
  expect(cluster.shard(1, 'k', null, 2, { source: hostAt(index) })).toBe('moving');
});

describe('a cancelled move', () => {
  const takeBack = (cluster: HostCluster, seqno: number): readonly KvMessage[] =>
    cluster.ask({ tag: 'takeBack', seqno, recipient: hostAt(1) }, { source: administrator });

  test('leaves the keys in place, even if the recipient has exited', () => {
    const cluster = new HostCluster(2);
    cluster.request(set('k', 'v'));
    cluster.shard(1, '', null, 1);
    expect(short(cluster.request(get('k')))).toBe('redirect  null 1');
    expect(takeBack(cluster, 2)).toMatchObject([{ tag: 'shardReply', seqno: 2, verdict: 'done' }]);
    expect(short(cluster.request(get('k')))).toBe('value v');
    expect(cluster.host().moves).toEqual([]);
  });

  test('never gives the recipient ownership, even if the piece had arrived or arrives late', () => {
    const cluster = new HostCluster(2);
    cluster.request(set('k', 'v'));
    cluster.shard(1, '', null, 1);
    for (const packet of cluster.underWay.splice(0)) cluster.deliver(packet);
    cluster.step(1);
    expect(cluster.host(1).held.size).toBe(1);
    takeBack(cluster, 2);
    cluster.request(set('k', 'new'), { seqno: 1 });
    cluster.settle();
    expect([cluster.host(1).held.size, cluster.host(1).table.size]).toEqual([0, 0]);
    expect(short(cluster.request(get('k'), { host: 1 }))).toBe('redirect  null 0');
    expect(short(cluster.request(get('k')))).toBe('value new');
  });

  test('gives the recipient the pieces that it has acknowledged', () => {
    const cluster = new HostCluster(2);
    cluster.request(set('k', 'v'));
    cluster.shard(1, '', null, 1);
    cluster.settle();
    takeBack(cluster, 2);
    expect(bytes('v')).toEqual(cluster.host(1).table.get('k'));
    expect(short(cluster.request(get('k')))).toBe('redirect  null 1');
  });
});
