/** The TTL probe against stores whose clock is right, early, set back or stopped. */
import { describe, expect, it } from 'vitest';
import { AcknowledgedKeys } from '../../../src/checks/simulator/checkers/acknowledged-keys.js';
import { abandonedKey, TtlProbe } from '../../../src/checks/simulator/checkers/ttl-probe.js';
import { Random } from '../../../src/platform/random.js';
import { holds } from '../../../src/spec/check.js';

/** Probes a store whose clock is `clockAt` the simulated time. The faults heal after 2 s, and the run ends after 30. */
const probed = (clockAt: (nowMs: number) => number, acknowledged?: AcknowledgedKeys) => {
  const probe = new TtlProbe(acknowledged);
  const random = new Random(1);
  const ends = new Map<string, number>();
  for (let nowMs = 0; nowMs < 30_000 && !probe.rests; nowMs += 20) {
    if (nowMs === 2000) probe.comeToRest();
    const request = probe.next(random);
    const leftMs = (ends.get(request.key) ?? -Infinity) - clockAt(nowMs);
    if (request.ttlMs !== undefined && leftMs <= 0) ends.set(request.key, clockAt(nowMs) + request.ttlMs);
    const reply = request.ttlMs === undefined ? { leftMs: leftMs > 0 ? leftMs : null } : 'set';
    probe.settled(request, reply, nowMs, nowMs);
  }
  return { probe, ends };
};

describe('the TTL probe', () => {
  it('accepts a right clock, and abandons a key at the end', () => {
    const { probe, ends } = probed((nowMs) => nowMs);
    expect([probe.rests, probe.judge(0), ends.has(abandonedKey)]).toEqual([true, holds, true]);
  });

  it('accepts a clock that pauses', () => {
    const { probe } = probed((nowMs) => nowMs - Math.min(Math.max(nowMs - 500, 0), 3000));
    expect([probe.rests, probe.judge(0)]).toEqual([true, holds]);
  });

  it.each([5000, 3_600_000, -5000])('reports a clock that moves by %i ms', (stepMs) => {
    const { probe } = probed((nowMs) => (nowMs < 1000 ? nowMs : nowMs + stepMs));
    expect(probe.judge(100)).toMatchObject({ left: { code: 'TTL_WRONG' } });
  });

  it.each([
    [5000, false, 'Right'],
    [5000, true, 'Left'],
    [7000, false, 'Left'],
    [-5000, false, 'Left'],
  ])('adds a bounded tolerance only before TTLs are exact (%i ms, exact: %s)', (stepMs, isExact, verdict) => {
    const acknowledged = new AcknowledgedKeys();
    acknowledged.setExact(isExact, 0);
    const { probe } = probed((nowMs) => (nowMs < 1000 ? nowMs : nowMs + stepMs), acknowledged);
    expect(probe.judge(100, 6000)._tag).toBe(verdict);
  });

  it('never rests if the clock stops', () => {
    const { probe } = probed((nowMs) => Math.min(nowMs, 1000));
    expect([probe.rests, String(probe)]).toEqual([false, 'a TTL of 300 ms to end']);
  });
});

it.each([
  ['runs with real time', true, 900, 'Right'],
  ['pauses', true, 1000, 'Right'],
  ['loses more than the tolerance', true, 870, 'Left'],
  ['ends early', true, null, 'Left'],
  ['ends early before the switch to version 3', false, null, 'Right'],
] as const)('a TTL that %s is judged by the earlier reply', (_, isExact, leftMs, verdict) => {
  const keys = new AcknowledgedKeys();
  keys.setExact(isExact, 0);
  keys.saw('lock', 1000, 10, 15);
  keys.saw('lock', leftMs, 105, 110);
  expect(keys.judge(20)._tag).toBe(verdict);
});
