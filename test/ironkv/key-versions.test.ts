/** Key versions at the hosts of IronKV, and the switch to protocol version 2 (README.md, "Key versions"). */

import { describe, expect, it } from 'vitest';
import { versionsKept } from '../../src/key-value/versions.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { versionSource } from '../../src/spec/version-source.js';
import { Cluster } from '../../systems/ironkv/host/cluster.js';
import { KeyVersions } from '../../systems/ironkv/host/key-versions.js';
import { StepScope } from '../../systems/ironkv/host/step-scope.js';
import { initHost } from '../../systems/ironkv/protocol/state.js';
import { oldVersions, versionsDropped } from '../../systems/ironkv/protocol/versions.js';
import type { Command } from '../../systems/ironkv/shared/commands.js';
import { hostsMax } from '../../systems/ironkv/shared/messages.js';
import { bytes, get, HostCluster, hostAt, set, short } from './host-cluster.js';

const version = (key: string): Command => ({ tag: 'version', key: bytes(key) });

const setIf = (key: string, current: number, watched = key): Command => ({
  tag: 'togetherIf',
  key: bytes(key),
  versions: [{ key: bytes(watched), version: current }],
  expected: [],
  commands: [{ tag: 'set', key: bytes(key), value: bytes('new'), when: 'always' }],
});

const lend = (key: string, ttlMs: number): Command => ({
  tag: 'setWithTtl',
  key: bytes(key),
  value: bytes('v'),
  when: 'always',
  ttlMs,
});

const upgrade = { tag: 'upgrade', version: 2 } as const;

/** Hosts of which those in `switched` are at protocol version 2. */
const started = (size: number, switched: readonly number[]) => {
  const cluster = new HostCluster(size);
  for (const host of switched) cluster.ask(upgrade, { host, source: versionSource });
  let seqno = 0;
  const ask = (command: Command, host = 0): string => short(cluster.request(command, { seqno: seqno++, host }));
  const versionOf = (key: string, host = 0): number => Number(/^number (\d+)$/.exec(ask(version(key), host))?.[1]);
  const move = (lo: string, hi: string | null, from: number, to: number): void => {
    expect(cluster.shard(seqno++, lo, hi, to, { host: from })).toBe('moving');
    cluster.settle();
  };
  return { cluster, ask, versionOf, move };
};

it('a host keeps fewer versions of long keys', () => {
  const scope = new StepScope();
  scope.begin({ send: () => undefined, record: () => undefined, touch: () => undefined }, 0);
  const versions = new KeyVersions(new Cluster(new HostCluster().configuration, hostAt(0)), scope);
  const keyAt = (i: number): string => `${i}`.padEnd(4096);
  for (let i = 0; i < 2100; i++) versions.of(keyAt(i));
  versions.dropOldest();
  expect([versions.entries.size, versions.entries.has(keyAt(0)), versions.excess]).toEqual([2048, false, 0]);
});

describe('a host that has not switched', () => {
  it('ignores commands on versions, and an upgrade from anyone but its own node', () => {
    const { cluster, ask } = started(2, []);
    cluster.ask(upgrade);
    cluster.ask(upgrade, { source: hostAt(1) });
    expect([ask(version('k')), ask(setIf('k', 0)), ask(get('k'))]).toEqual(['nothing', 'nothing', 'value null']);
    cluster.ask(upgrade, { source: versionSource });
    expect(ask(version('k'))).toBe('number 0');
  });

  it('exchanges ranges with one that has, and no change goes unnoticed', () => {
    const { ask, versionOf, move } = started(2, [0]);
    ask(set('k', 'v'));
    const before = versionOf('k');
    move('', null, 0, 1);
    expect(ask(set('k', 'v'), 1)).toBe('done true');
    move('', null, 1, 0);
    expect([ask(setIf('k', before)), ask(get('k'))]).toEqual(['done false', 'value v']);
  });
});

describe('a key version', () => {
  it('lasts until the key is written, even with the same value', () => {
    const { ask, versionOf } = started(1, [0]);
    ask(set('k', 'v'));
    const first = versionOf('k');
    expect([versionOf('k'), ask(setIf('other', first, 'k'))]).toEqual([first, 'done true']);
    ask(set('k', 'v'));
    expect(versionOf('k')).toBeGreaterThan(first);
    expect([ask(setIf('k', first)), ask(get('k'))]).toEqual(['done false', 'value v']);
  });

  it('ends when the key expires, but not if it had expired before', () => {
    const { cluster, ask, versionOf } = started(1, [0]);
    ask(lend('live', 10));
    ask(lend('expired', 5));
    cluster.nowMs += 5;
    const [expired, live] = [versionOf('expired'), versionOf('live')];
    cluster.nowMs += 5;
    expect([ask(setIf('live', live)), ask(setIf('expired', expired))]).toEqual(['done false', 'done true']);
  });

  it('ends for exactly the keys of a range that moves, present or absent', () => {
    const { cluster, ask, versionOf, move } = started(2, [0, 1]);
    ask(set('c', 'v'));
    const before = ['a', 'b', 'c', 'd'].map((key) => versionOf(key));
    move('b', 'd', 0, 1);
    expect([...cluster.host().versions.entries.keys()]).toEqual(['a', 'd']);
    expect(before).not.toContain(versionOf('b', 1));
    expect(ask(setIf('a', before[1] as number, 'b'))).toBe('failed KEYS_APART');
  });

  it('counts against the limit on keys', () => {
    const { ask } = started(1, [0]);
    expect(ask(setIf('k', 0, 'x'.repeat(4097)))).toBe('refused KEY_TOO_LONG');
  });
});

describe('a protocol without host code', () => {
  const stateWith = (count: number) => {
    const entries = Array.from({ length: count }, (_, i): [string, number] => [`k${i}`, i * hostsMax]);
    const watched = { versions: OrderedMap.of(entries), issued: count };
    return { ...initHost(new HostCluster().configuration, hostAt(0)), protocolVersion: 2, watched };
  };

  it('drops the oldest versions of a table that overflows, and none otherwise', () => {
    expect(oldVersions(stateWith(versionsKept))).toEqual([]);
    const full = stateWith(1.25 * versionsKept);
    const [keys = []] = oldVersions(full);
    const kept = versionsDropped(full, keys)?.state.watched?.versions;
    expect([kept?.size, kept?.has('k0'), kept?.has(`k${versionsKept}`)]).toEqual([versionsKept, false, true]);
  });

  it('drops only versions that exist', () => {
    for (const keys of [[], ['k0', 'other']]) expect(versionsDropped(stateWith(2), keys)).toBeUndefined();
  });
});
