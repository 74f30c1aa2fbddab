/** A time limit reports that work has ended only if it ran. */
import { Script } from 'node:vm';
import { expect, it, onTestFinished, vi } from 'vitest';
import { endsWithin } from '../../src/refinement/ends-within.js';

it('throws if Node skips the script, as it does in a terminated worker', () => {
  const work = vi.fn();
  expect(endsWithin(60_000, work)).toBe(true);
  const skipped = vi.spyOn(Script.prototype, 'runInContext').mockReturnValue(undefined);
  onTestFinished(() => skipped.mockRestore());
  expect(() => endsWithin(60_000, work)).toThrow('its thread is being terminated');
  expect(work).toHaveBeenCalledOnce();
});
