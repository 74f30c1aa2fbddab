/** The application's time across gaps in the log, and the removal of expired keys by ticks. */
import { describe, expect, it } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { initMachine, type Machine, ran } from '../../src/replication/protocol/machine.js';
import type { AnyApplication } from '../../src/replication/shared/application.js';
import { type KvState, kv } from '../../src/replication/shared/applications/kv.js';
import { nothingWatched, withVersion } from '../../src/replication/shared/applications/kv-versions.js';
import { E } from '../../src/spec/prelude.js';
import { encodeSessions } from '../../systems/ironrsm/protocol/protocol.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import { applicationTime, batchGapMsMax, type Request, sessionsCodec } from '../../systems/ironrsm/shared/messages.js';
import { replicaAt } from './recorder.js';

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
    const { watched } = withVersion(withVersion(nothingWatched, 'key0').watched, 'key1');
    const swept = sweep({ ...stateWith(2, (i) => 10 + i), watched }, 10);
    expect([...(swept.watched?.versions.keys() ?? [])]).toEqual(['key1']);
  });
});
