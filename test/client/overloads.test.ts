/** When a client rests (src/client/overloads.ts). overload.system.test.ts shows that the rests end an overload. */
import { expect, test } from 'vitest';
import { Overloads } from '../../src/client/overloads.js';

/** Server 0 has let a request time out, and has then answered at these times. */
const after = (timeoutMs: number, lateAtMs: readonly number[], paced = true): Overloads => {
  const overloads = new Overloads({ retryMs: 100, retryMsMax: 1000, paced, random: () => 1 });
  overloads.timedOut(0, timeoutMs);
  for (const atMs of lateAtMs) overloads.answeredLate(0, atMs);
  return overloads;
};

const restMs = (overloads: Overloads, nowMs: number, server = 0): number => {
  overloads.sent(server, nowMs);
  return Math.max(0, overloads.restsUntilMs(server) - nowMs);
};

test.each([
  ['silence', 5000, [], 0],
  ['a burst of late answers', 5000, [9000, 9000, 9000], 0],
  ['late answers for half a second', 5000, [8500, 9000], 1500],
  ['late answers for long', 5000, [1000, 9000], 8000],
  ['late answers to requests with a short timeout', 20, [8400, 8700, 9000], 160],
  ['late answers in two outages', 5000, [-60_000, 9000], 0],
  ['late answers that ended long ago', 5000, [-30_000, -20_000], 0],
])('the rest after %s', (_, timeoutMs, lateAtMs, expectedMs) => {
  expect(restMs(after(timeoutMs, lateAtMs), 9000)).toBe(expectedMs);
});

test('other servers, and clients without congestion control, do not rest', () => {
  expect([restMs(after(5000, [0, 9000]), 9000, 1), restMs(after(5000, [0, 9000], false), 9000)]).toEqual([0, 0]);
});

test('an answer in time ends the rests, and later duplicates begin none', () => {
  const overloads = after(5000, [0, 9000]);
  overloads.sent(0, 9000);
  expect(overloads.answered(0, 9010)).toBe(true);
  for (const atMs of [9100, 9900]) overloads.answeredLate(0, atMs);
  expect(restMs(overloads, 9900)).toBe(0);
});
