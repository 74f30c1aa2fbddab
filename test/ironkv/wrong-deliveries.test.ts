/**
 * What no correct host sends to another is refused, by the host and by the protocol, which are written apart
 * (README.md, "deliver").
 */
import { describe, expect, test } from 'vitest';
import { O } from '../../src/spec/prelude.js';
import { type HostState, initHost, ironkvProtocol } from '../../systems/ironkv/protocol/protocol.js';
import { delegateOf } from '../../systems/ironkv/shared/delegate.js';
import type { Body, KvMessage, MembershipStatus, Pair } from '../../systems/ironkv/shared/messages.js';
import { bytes, HostCluster, hostAt, set, stateOf } from './host-cluster.js';

const limits = { keyBytesMax: 8, valueBytesMax: 32 };

const pairsOf = (...keys: readonly string[]): Pair[] => keys.map((key) => ({ key: bytes(key), value: bytes('v') }));

const parts = { lo: bytes('b'), hi: bytes('c'), pairs: pairsOf('b', 'bb'), horizons: [0, 0], sessions: [] };

/** As its sender made it. */
const piece = (changes: Partial<Parameters<typeof delegateOf>[0]>) => delegateOf({ ...parts, ...changes });

const delegate = piece({});

const listOf = (...entries: readonly (readonly [number, MembershipStatus])[]): Body => ({
  tag: 'introduce',
  roster: { version: 9, hosts: entries.map(([i, standing]) => ({ address: hostAt(i), key: '', standing })) },
  bounds: entries.map(() => 0),
});

const wrong: readonly (readonly [string, Body])[] = [
  ['a roster that shows its sender as left', listOf([0, 'member'], [1, 'left'])],
  ['a roster with a duplicate host', listOf([0, 'member'], [1, 'member'], [0, 'member'])],
  ['too few horizons', piece({ horizons: [9] })],
  ['too many horizons', piece({ horizons: [0, 0, 9] })],
  ['no horizons', { tag: 'inform', horizons: [], sessions: [] }],
  ['an empty range', piece({ hi: bytes('b'), pairs: [] })],
  ['bounds in the wrong order', piece({ hi: bytes('a'), pairs: [] })],
  ['a range that ends at the empty key', piece({ lo: bytes(''), hi: bytes(''), pairs: [] })],
  ['a pair below the range', piece({ pairs: pairsOf('a', 'bb') })],
  ['a pair at its end', piece({ pairs: pairsOf('bb', 'c') })],
  ['a pair above its end', piece({ pairs: pairsOf('d') })],
  ['pairs in the wrong order', piece({ pairs: pairsOf('b2', 'b1') })],
  ['one key twice', piece({ pairs: pairsOf('b', 'b') })],
  ['a lower bound too long', piece({ lo: bytes('b'.repeat(9)), pairs: [] })],
  ['an upper bound too long', piece({ hi: bytes('c'.repeat(9)) })],
  ['a key too long', piece({ pairs: pairsOf('b'.repeat(9)) })],
  ['a value too long', piece({ pairs: [{ key: bytes('b'), value: new Uint8Array(33) }] })],
  [
    'a value that is not what was sent',
    { ...delegate, pairs: [{ key: bytes('b'), value: bytes('w') }, ...pairsOf('bb')] },
  ],
  ['a key that is not what was sent', { ...delegate, pairs: pairsOf('b', 'b!') }],
  ['a missing pair', { ...delegate, pairs: pairsOf('b') }],
  ['a lower bound that is not what was sent', { ...delegate, lo: bytes('a') }],
  ['an upper bound that is not what was sent', { ...delegate, hi: bytes('d') }],
];

/** Such a piece may have been taken back, and its range have come another way. */
const owned: readonly (readonly [string, Body])[] = [
  ['a range that the recipient owns', piece({ lo: bytes('m'), hi: bytes('n'), pairs: pairsOf('mm') })],
  ['a range of which the recipient owns the end', piece({ hi: bytes('k0') })],
  ['a range of which the recipient owns the beginning', piece({ lo: bytes('mm'), hi: null, pairs: [] })],
  ['a range of which the recipient owns the middle', piece({ hi: null })],
];

const settle = (...takenBack: number[]): Body => ({ tag: 'settle', upTo: 1, takenBack });

const right: readonly (readonly [string, Body])[] = [
  ['a range between others', delegate],
  ['all keys below those of the recipient', piece({ lo: bytes(''), hi: bytes('k') })],
  ['all keys above them', piece({ lo: bytes('n'), hi: null, pairs: pairsOf('n') })],
  [
    'keys and values at the limits',
    piece({
      lo: bytes('a'.repeat(8)),
      hi: bytes('c'.repeat(8)),
      pairs: [{ key: bytes('b'.repeat(8)), value: new Uint8Array(32) }],
    }),
  ],
  ['horizons alone', { tag: 'inform', horizons: [9, 0], sessions: [] }],
];

const ack: KvMessage = { tag: 'ack', seqno: 1 };

describe('a host that owns k to n', () => {
  const recipient = (): HostCluster => {
    const cluster = new HostCluster(2, limits);
    cluster.shard(1, '', 'k', 1);
    cluster.shard(2, 'n', null, 1);
    cluster.settle();
    cluster.request(set('mm', 'mine'));
    return cluster;
  };
  const delivered = (cluster: HostCluster, body: Body, source = hostAt(1), seqno = 1): KvMessage[] =>
    cluster.ask({ tag: 'deliver', seqno, body }, { source });

  test.each(owned)('holds %s, but refuses to settle it, which would overwrite its data', (_, body) => {
    const cluster = recipient();
    expect(delivered(cluster, body)).toEqual([ack]);
    const before = stateOf(cluster.host());
    expect(delivered(cluster, settle(), hostAt(1), 2)).toEqual([]);
    expect(stateOf(cluster.host())).toEqual(before);
    expect(cluster.host().counters.delegatesRefused).toBe(1);
    expect(delivered(cluster, settle(1), hostAt(1), 2)).toEqual([{ tag: 'ack', seqno: 2 }]);
    expect([cluster.host().held.size, cluster.host().map.entries().length]).toEqual([0, 3]);
  });

  test.each(wrong)('neither accepts nor acks a delivery with %s, and counts it', (_, body) => {
    const cluster = recipient();
    const before = stateOf(cluster.host());
    expect(delivered(cluster, body)).toEqual([]);
    expect(stateOf(cluster.host())).toEqual(before);
    expect(cluster.host().counters.delegatesRefused).toBe(1);
    // Nothing is spoiled for what is right.
    expect(delivered(cluster, delegate)).toEqual([ack]);
    expect(cluster.host().counters.delegatesRefused).toBe(1);
  });

  test.each(right)('accepts a delivery with %s, and acks a duplicate although it now owns the range', (_, body) => {
    const cluster = recipient();
    expect(delivered(cluster, body)).toEqual([ack]);
    expect(cluster.host().peers.get(1)?.received).toBe(1);
    expect(delivered(cluster, body)).toEqual([ack]);
    expect(cluster.host().counters.delegatesRefused).toBe(0);
  });

  test('neither accepts nor acks a delivery that appears to come from itself, and counts it', () => {
    const cluster = recipient();
    const before = stateOf(cluster.host());
    expect(delivered(cluster, delegate, hostAt(0))).toEqual([]);
    expect(stateOf(cluster.host())).toEqual(before);
    expect(cluster.host().counters).toMatchObject({ delegatesRefused: 1, strangers: 0 });
  });
});

describe('the protocol of a host that owns k to n', () => {
  const cluster = new HostCluster(2, limits);
  const recipient: HostState = {
    ...initHost(cluster.configuration, hostAt(0)),
    map: [
      { lo: '', host: 1 },
      { lo: 'k', host: 0 },
      { lo: 'n', host: 1 },
    ],
  };
  const processed = (s: HostState, body: Body, source = hostAt(1), seqno = 1) => {
    const packet = { source, target: hostAt(0), message: { tag: 'deliver', seqno, body } as const };
    return O.toUndefined(ironkvProtocol.step(s, { tag: 'deliver', packet, timeMs: 0 }));
  };

  test.each(owned)('holds %s, but refuses to settle it, which would overwrite its data', (_, body) => {
    const holding = processed(recipient, body)?.state as HostState;
    expect(holding.held.size).toBe(1);
    expect(processed(holding, settle(), hostAt(1), 2)).toEqual({ state: holding, sends: [] });
    const after = processed(holding, settle(1), hostAt(1), 2)?.state;
    expect([after?.held.size, after?.map]).toEqual([0, recipient.map]);
  });

  test.each(wrong)('neither accepts nor acks a delivery with %s', (_, body) => {
    const { state, sends } = processed(recipient, body) ?? {};
    expect(sends).toEqual([]);
    expect(state).toBe(recipient);
  });

  test.each(right)('accepts a delivery with %s, and acks a duplicate although it now owns the range', (_, body) => {
    const first = processed(recipient, body);
    expect(first?.sends.map((p) => p.message)).toEqual([ack]);
    expect(first?.state.peers.get(1)?.received).toBe(1);
    const again = processed(first?.state as HostState, body);
    expect(again?.sends.map((p) => p.message)).toEqual([ack]);
    expect(again?.state).toBe(first?.state);
  });

  test('neither accepts nor acks a delivery that appears to come from itself', () => {
    expect(processed(recipient, delegate, hostAt(0))).toEqual({ state: recipient, sends: [] });
  });
});
