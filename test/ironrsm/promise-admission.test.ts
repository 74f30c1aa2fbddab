import { expect, it } from 'vitest';
import { promiseAdmission } from '../../systems/ironrsm/promise-admission.js';
import { ironrsm } from '../../systems/ironrsm/system.js';

/** The times at which a 1a passes, if one arrives every 100 ms for 11 s. */
const admitted = (
  voteBytes: number,
  seqnoAt = (_ms: number) => 1,
  sourceAt = (_ms: number) => 'proposer',
): number[] => {
  let nowMs = 0;
  const admits = promiseAdmission(
    () => voteBytes,
    () => nowMs,
  );
  return Array.from({ length: 110 }, (_, i) => 100 * i).filter((ms) => {
    nowMs = ms;
    return admits({ tag: '1a', ballot: { seqno: seqnoAt(ms), proposer: 0 }, sentMs: ms }, sourceAt(ms));
  });
};

it('answers every repeated 1a while the votes are small', () => {
  expect(admitted(100_000)).toHaveLength(110);
});

it('leaves a large 1b time to arrive, but repeats it eventually', () => {
  expect(admitted(8 * 2 ** 20)).toEqual([0, 4100, 8200]);
  expect(admitted(64 * 2 ** 20)).toEqual([0, 5000, 10_000]);
});

it("does not take the proposer's 1a for a repeat of another sender's", () => {
  expect(admitted(64 * 2 ** 20, undefined, (ms) => (ms === 0 ? 'client' : 'proposer'))).toContain(100);
});

it('answers a new ballot at once', () => {
  expect(admitted(64 * 2 ** 20, (ms) => (ms < 300 ? 1 : 2))).toEqual([0, 300, 5300, 10_300]);
});

it.each(['kv', 'counter'])("is part of an IronRSM node's admission with the application %s", (application) => {
  const node = { config: { application }, host: { acceptor: { voteBytes: 64 * 2 ** 20 } } };
  const admits = ironrsm.parts.gateway.admission(node, 8 * 2 ** 20);
  const message = { tag: '1a', ballot: { seqno: 1, proposer: 0 }, sentMs: 0 };
  expect([admits(message, 'proposer'), admits(message, 'proposer')]).toEqual([true, false]);
});
