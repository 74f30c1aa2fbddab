import { describe, expect, it } from 'vitest';
import { CongestionControl } from '../../src/client/congestion-control.js';

/** How many requests the client may have under way. */
const roomOf = (pace: CongestionControl, nowMs: number): number => {
  let room = 0;
  while (room < 1000 && pace.allows(room, nowMs)) room++;
  return room;
};

/** Sends all that it may, and has it answered after `ms`, so many times; how many it sent each time. */
const rounds = (pace: CongestionControl, count: number, ms: number): readonly number[] =>
  Array.from({ length: count }, () => {
    const room = roomOf(pace, 0);
    for (let i = 0; i < room; i++) pace.answeredAfter(ms, ms);
    return room;
  });

describe("a client's congestion window", () => {
  it('doubles with each round of fast replies, and halves once for a group of slow replies', () => {
    const pace = new CongestionControl(100, 1000);
    expect(rounds(pace, 5, 5)).toEqual([1, 2, 4, 8, 16]);
    expect(roomOf(pace, 10)).toBe(32);
    for (let i = 0; i < 32; i++) pace.answeredAfter(200, 210);
    expect(roomOf(pace, 210)).toBe(16);
    expect(pace.holdsBack).toBe(true);
    // From there on it rises by one a round.
    for (let i = 0; i < 16; i++) pace.answeredAfter(5, 300);
    expect(roomOf(pace, 300)).toBe(17);
  });

  it('always allows one request in flight', () => {
    const pace = new CongestionControl(100, 1000);
    rounds(pace, 5, 5);
    for (let nowMs = 100; nowMs < 10_000; nowMs += 100) pace.silentFor(100, nowMs);
    expect(roomOf(pace, 10_000)).toBe(1);
  });

  it('does not treat the usual latency of a distant server as slow', () => {
    const pace = new CongestionControl(100, 1000);
    pace.silentFor(100, 100);
    rounds(pace, 5, 250);
    expect(roomOf(pace, 250)).toBe(32);
  });

  it('does not grow with one request at a time', () => {
    const pace = new CongestionControl(100, 1000);
    for (let nowMs = 0; nowMs < 1000; nowMs++) if (pace.allows(0, nowMs)) pace.answeredAfter(1, nowMs);
    expect(roomOf(pace, 1000)).toBe(2);
  });

  it('shrinks even if the first replies were already slow', () => {
    const pace = new CongestionControl(100, 1000);
    rounds(pace, 3, 400);
    pace.answeredAfter(650, 900);
    expect(roomOf(pace, 900)).toBe(4);
  });

  it('uses an unanswered wait as its latency estimate until the next reply', () => {
    const pace = new CongestionControl(100, 1000);
    pace.silentFor(300, 300);
    expect(pace.expectedMs).toBe(300);
    pace.answeredAfter(4, 310);
    expect(pace.expectedMs).toBeLessThan(5);
  });

  it('assumes that latency exceeds every timeout only after two cases in a row', () => {
    const pace = new CongestionControl(100, 1000);
    for (let i = 0; i < 20; i++) pace.answeredAfter(8000, 8000 + i);
    expect(pace.expectedMs).toBeLessThanOrEqual(1000);
    pace.answeredAfter(5, 8030);
    pace.answeredAfter(8000, 20_000);
    expect(pace.expectedMs).toBeLessThanOrEqual(1000);
    // After a long time without a request.
    pace.answeredAfter(8000, 100_000);
    expect(pace.expectedMs).toBeLessThanOrEqual(1000);
    pace.answeredAfter(8000, 108_000);
    expect(pace.expectedMs).toBeGreaterThan(4000);
  });

  it('counts abandoned requests until the service has had time to process them', () => {
    const pace = new CongestionControl(100, 1000);
    pace.gaveUp(16, 50);
    expect(pace.allows(0, 50)).toBe(false);
    expect(pace.roomAtMs).toBe(150);
    expect(pace.allows(0, 150)).toBe(true);
    expect(pace.roomAtMs).toBe(Infinity);
  });
});

it.each([
  [300, 450, true],
  [300, 550, false],
  [2, 110, false],
])('after a reply in %d ms, one in %d ms lets the window grow: %s', (quickestMs, ms, grows) => {
  const pace = new CongestionControl(100, 1000);
  pace.answeredAfter(quickestMs, 1000);
  pace.allows(2, 1000);
  pace.answeredAfter(ms, 2000);
  expect(pace.allows(2, 2000)).toBe(grows);
});
