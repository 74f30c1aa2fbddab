/** Leases and gateways through outages, and the operator's settings, step by step. */
import { expect, test } from 'vitest';
import { checkEtcdFlags, type EtcdFlags } from '../../src/cluster/server/etcd-port.js';
import { retentionOf } from '../../src/cluster/server/etcd-settings.js';
import { errors } from '../../src/etcd/api/errors.js';
import { grantRequest, leaseRequest } from '../../src/etcd/api/messages.js';
import { AutoCompaction } from '../../src/etcd/gateway/auto-compaction.js';
import { etcd } from '../../src/etcd/store/application.js';
import { equalValues } from '../../src/refinement/values/index.js';
import { E } from '../../src/spec/prelude.js';
import { LocalStore } from './local-store.js';

const withLeases = (count: number, version = 4): LocalStore => {
  const store = new LocalStore();
  store.install(etcd.upgraded(store.state, version));
  store.timeMs = 500_000;
  for (let id = 1; id <= count; id++) store.run('grant', grantRequest.encode({ id: String(id), ttl: 10 }));
  store.tick(0);
  return store;
};

/** Ticks at this interval, and returns the seconds until the last lease has ended. */
const secondsLeft = (store: LocalStore, gapMs = 1000): number => {
  const { timeMs } = store;
  for (let i = 0; i < 100 && store.state.leases.size > 0; i++) store.tick(gapMs);
  return (store.timeMs - timeMs) / 1000;
};

test.each([
  ['no outage', 4, 1000, 0, 2],
  ['a short outage', 4, 2000, 0, 5],
  ['a long outage', 4, 60_000, 0, 13],
  ['a reboot of all machines', 4, 0, 2 ** 31, 13],
  ['a long outage under the protocol of release 0.3.0', 3, 60_000, 0, 0],
])('the time that a lease has left after %s', (_, version, gapMs, pausedMs, seconds) => {
  const store = withLeases(1, version);
  for (let i = 0; i < 8; i++) store.tick(1000);
  store.pausedMs = pausedMs;
  store.tick(gapMs);
  expect(secondsLeft(store)).toBe(seconds);
});

test('a renewed lease survives any number of outages, and an abandoned one survives three', () => {
  const store = withLeases(2);
  const sizes = Array.from({ length: 6 }, () => {
    store.tick(20_000);
    store.tick(1000);
    store.run('renew', leaseRequest.encode({ id: '1' }));
    return store.state.leases.size;
  });
  expect([sizes, secondsLeft(store)]).toEqual([[2, 2, 2, 1, 1, 1], 11]);
  expect(secondsLeft(withLeases(1), 2000)).toBe(30);
});

test('many leases are extended in bounded steps, and a state transfer between those loses nothing', () => {
  const store = withLeases(1500);
  store.tick(60_000);
  expect([...store.state.leases.values()].filter(({ extensions }) => extensions).length).toBe(1024);
  const copy = etcd.join(etcd.initial, etcd.piece(store.state, null, 2 ** 20)?.bytes ?? new Uint8Array());
  expect(E.isRight(copy) && equalValues(copy.right, store.state)).toBe(true);
  store.wait(0);
  expect(store.state.leases.size).toBe(1500);
});

test('a replica that misses changes reports no leader until it advances, and an idle one does not', () => {
  const [store, leader] = [new LocalStore(), new LocalStore()];
  const { replica } = store.gateway;
  const hasLeaderLater = (): boolean => {
    for (let i = 0; i < 12; i++) {
      replica.checkLeader();
      store.settle();
    }
    return replica.hasLeader;
  };
  store.leader = leader;
  expect(hasLeaderLater()).toBe(true);
  leader.put('k');
  expect(hasLeaderLater()).toBe(false);
  store.install(leader.state);
  store.settle();
  expect(replica.whyUnready).toBeUndefined();
});

test('local reads need a leader only until the replica has caught up', () => {
  const [store, leader] = [new LocalStore(), new LocalStore()];
  const results: unknown[] = [];
  const read = (isCutOff: boolean): void => {
    store.gateway.replica.setCutOff(isCutOff);
    store.gateway.replica.local((result) => results.push('revision' in result ? result.revision : result));
    store.settle();
  };
  store.leader = leader;
  leader.put('k');
  read(true);
  read(false);
  expect(results).toEqual([errors.noLeader]);
  store.install(leader.state);
  store.settle();
  read(true);
  expect(results).toEqual([errors.noLeader, 2, 2]);
});

test.each([
  ['periodic', '10s', 12],
  ['revision', '3', -1],
  ['periodic', '1', -1],
])('automatic compaction in the mode %s keeps %s', (mode, amount, compacted) => {
  const store = new LocalStore();
  const compaction = new AutoCompaction(store.gateway.replica, retentionOf(mode, amount) ?? { ms: 0 });
  for (let second = 0; second <= 20; second++) {
    store.put('k');
    store.gateway.replica.tick();
    store.settle();
    compaction.tick(1000 * second);
    store.settle();
  }
  expect(store.state).toMatchObject({ revision: 22, compacted });
});

test.each([
  [2 ** 20, 300_000],
  [8000, 5000],
])('under a quota of %d bytes, a retention in revisions applies after %d ms', (limitBytes, periodMs) => {
  const store = new LocalStore();
  store.install(etcd.quota.set(store.state, limitBytes));
  for (let i = 0; i < 10; i++) store.put('k');
  store.gateway.replica.tick();
  store.settle();
  const compaction = new AutoCompaction(store.gateway.replica, { revisions: 3 });
  const compactedAt = (nowMs: number): number => {
    compaction.tick(nowMs);
    store.settle();
    return store.state.compacted;
  };
  expect([0, periodMs - 1, periodMs].map(compactedAt)).toEqual([-1, -1, 8]);
});

test('automatic compaction is off by default and at 0, and its durations add up', () => {
  const retentions = [retentionOf(), retentionOf('revision', '0'), retentionOf('periodic', '1h30m')];
  expect(retentions).toEqual([undefined, undefined, { ms: 5_400_000 }]);
});

test.each<[EtcdFlags, string]>([
  [{ etcdAutoCompactionRetention: '1d' }, 'a duration such as 30m'],
  [{ etcdAutoCompactionRetention: '-1' }, 'a duration such as 30m'],
  [{ etcdAutoCompactionMode: 'revision', etcdAutoCompactionRetention: '1h' }, 'a number of revisions'],
  [{ etcdAutoCompactionMode: 'revision' }, 'requires --etcd-auto-compaction-retention'],
  [{ etcdAutoCompactionMode: 'daily' }, 'periodic or revision'],
  [{ etcdAdvertiseClientUrls: 'http://a:1,b:2' }, 'not "b:2"'],
  [{ etcdAdvertiseClientUrls: 'http://a:70000' }, 'http://HOST:PORT'],
])('the flags %j are refused', (flags, advice) => {
  expect(() => checkEtcdFlags({ etcd: '2379', ...flags })).toThrow(advice);
});
