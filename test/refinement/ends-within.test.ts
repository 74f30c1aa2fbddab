/** A time limit reports that work has ended only if it ran. */
import { Script } from 'node:vm';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Probe, underProbe } from '../../src/protocol/purity/ambient.js';
import { seekingHiddenWrites } from '../../src/protocol/purity/hidden-writes.js';
import { runsOn, screeningWrites } from '../../src/protocol/purity/ignored-writes.js';
import { stepMode } from '../../src/protocol/purity/mode.js';
import { Views } from '../../src/protocol/purity/views.js';
import { endsWithin } from '../../src/refinement/ends-within.js';

it('throws if Node skips the script, as it does in a terminated worker', () => {
  const work = vi.fn();
  expect(endsWithin(60_000, work)).toBe(true);
  const skipped = vi.spyOn(Script.prototype, 'runInContext').mockReturnValue(undefined);
  onTestFinished(() => skipped.mockRestore());
  expect(() => endsWithin(60_000, work)).toThrow('its thread is being terminated');
  expect(work).toHaveBeenCalledOnce();
});

const hangInChecks = (): void => {
  const hang = (): never => {
    for (;;);
  };
  screeningWrites(() => underProbe(new Probe(1), () => runsOn(new Views(true), [], hang), []));
};

it('restores the mode and the globals that a terminated step had changed', () => {
  const changed = () => [stepMode(), Date, Math.random, performance.now, structuredClone, Object.isFrozen];
  const before = changed();
  expect(endsWithin(50, hangInChecks)).toBe(false);
  for (const [i, now] of changed().entries()) expect(now).toBe(before[i]);
});

it('keeps the mode and the probe of the step in which the timeout occurs', () => {
  const step = () => [endsWithin(50, hangInChecks), stepMode().seeksHiddenWrites, stepMode().writeRule, Date.now()];
  expect(seekingHiddenWrites(() => underProbe(new Probe(0), step, []))).toEqual([false, true, undefined, 0]);
});
