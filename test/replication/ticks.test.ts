/** The application's time across gaps in the log, and the removal of expired keys by ticks. */
import { describe, expect, it } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { initMachine, type Machine, ran } from '../../src/replication/protocol/machine.js';
import type { AnyApplication } from '../../src/replication/shared/application.js';
import { type KvState, kv } from '../../src/replication/shared/applications/kv.js';
import { nothingWatched, withVersion } from '../../src/replication/shared/applications/kv-versions.js';
import { measuredSince } from '../../src/replication/shared/measured-time.js';
import { E } from '../../src/spec/prelude.js';
import { encodeSessions } from '../../systems/ironrsm/protocol/protocol.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import {
  applicationTime,
  batchCodec,
  batchGapMsMax,
  type Request,
  sessionsCodec,
  stampOf,
} from '../../systems/ironrsm/shared/messages.js';
import { replicaAt } from '../ironrsm/recorder.js';

const configuration = { replicas: [replicaAt(0)], app: kv as AnyApplication, parameters: defaultParameters };

/** `count` keys that expire at `endOf` their number. */
const stateWith = (count: number, endOf: (i: number) => number): KvState => {
  const keys = Array.from({ length: count }, (_, i) => `key${i}`);
  return {
    values: PersistentMap.of(keys.map((key) => [key, new Uint8Array()])),
    ends: PersistentMap.of(keys.map((key, i) => [key, endOf(i)])),
    swept: 0,
  };
};

const executed = (machine: Machine, stamp: number, ...requests: readonly Request[]): Machine =>
  ran(configuration, machine, 0, { stamp, requests }).machine;

const first: Machine = { ...initMachine(configuration), app: stateWith(1, () => 100_000) };
const switched = executed(first, 1000, { tag: 'upgrade', version: 2 });
const tick: Request = { tag: 'tick', opn: 0 };
const sizeOf = ({ app }: Machine): number => (app as KvState).values.size;

describe("the application's time", () => {
  it('follows the log at version 1, and across ordinary gaps', () => {
    expect(applicationTime(executed(first, 2 ** 31))).toBe(2 ** 31);
    expect(applicationTime(executed(switched, 1000 + batchGapMsMax))).toBe(1000 + batchGapMsMax);
  });

  it('skips a leap, and runs on afterwards', () => {
    const leaped = executed(switched, 2 ** 31, tick);
    expect([leaped.time, applicationTime(leaped), sizeOf(leaped)]).toEqual([2 ** 31, 1000, 1]);
    const later = executed(leaped, 2 ** 31 + 50_000, tick);
    expect([sizeOf(later), sizeOf(executed(later, 2 ** 31 + 99_000, tick))]).toEqual([1, 0]);
  });

  it("travels with a state transfer, and is never before the log's beginning", () => {
    const leaped = executed(switched, 2 ** 40);
    const record = sessionsCodec.decode(encodeSessions(leaped, defaultParameters.sessionWindow));
    if (E.isLeft(record)) throw new Error(record.left);
    expect(applicationTime(record.right)).toBe(1000);
    expect(E.isLeft(sessionsCodec.decode(sessionsCodec.encode({ ...record.right, time: 5 })))).toBe(true);
  });
});

describe('a measured batch', () => {
  it.each([
    ['all of a gap that was measured, however long', 1000, 500_000, false, 500_000],
    ['only the measured part of a gap', 1000, 30, false, 30],
    ['no more than the gap', 1000, 900_000, false, 500_000],
    ['nothing if its proposer missed the previous batch', 900, 500_000, false, 0],
    ['the part after the batches of concurrent proposers', 900, 130, true, 30],
    ['nothing after a batch that is not in the log', 2000, 30, true, 0],
  ])('counts %s', (_, after, elapsedMs, concurrent, countedMs) => {
    const batch = { stamp: 501_000, measured: { after, elapsedMs, concurrent }, requests: [tick] };
    const bytes = batchCodec.encode(batch);
    expect([stampOf(bytes), batchCodec.decode(bytes)]).toEqual([501_000, E.right(batch)]);
    expect(E.isLeft(batchCodec.decode(bytes.subarray(0, 15)))).toBe(true);
    const { machine } = ran(configuration, switched, 0, batch);
    expect([machine.time, applicationTime(machine)]).toEqual([501_000, 1000 + countedMs]);
  });

  it('claims no time across a reboot', () => {
    const seen = { stamp: 1000, atMs: 70 };
    expect([100, 70 + 2 ** 31].map((nowMs) => measuredSince(seen, nowMs).elapsedMs)).toEqual([30, 0]);
  });
});

describe('ticks', () => {
  const { isPending, hasBacklog, sweep } = kv.expiry;

  it('clear a mass expiry as one backlog, about a thousand keys at a time', () => {
    let state = stateWith(20_000, () => 10);
    expect([isPending(state), hasBacklog(state, 9)]).toEqual([true, false]);
    let ticks = 0;
    for (; hasBacklog(state, 10); ticks++) {
      const swept = sweep(state, 10);
      expect(state.values.size - swept.values.size).toBeLessThanOrEqual(2048);
      state = swept;
    }
    expect([state.values.size, isPending(state)]).toEqual([0, false]);
    expect(ticks).toBeLessThanOrEqual(20);
  });

  it('reach the few expired keys among many, and leave the others', () => {
    let state = stateWith(5000, (i) => (i % 100 === 0 ? 10 : 11));
    for (let i = 0; i < 6; i++) state = sweep(state, 10);
    expect([state.values.size, state.ends.size]).toEqual([4950, 4950]);
  });

  it('drop the version of a key that they remove', () => {
    const { watched } = withVersion(withVersion(nothingWatched, 'key0', 1).watched, 'key1', 1);
    const swept = sweep({ ...stateWith(2, (i) => 10 + i), watched }, 10);
    expect([...(swept.watched?.versions.keys() ?? [])]).toEqual(['key1']);
  });
});
