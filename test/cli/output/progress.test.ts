/** The progress line, on a clock that the test sets. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { durationText, ProgressLine } from '../../../src/cli/output/progress.js';

afterEach(() => vi.unstubAllEnvs());

const lineOn = (isTTY: boolean, logSeconds?: number) => {
  const written: string[] = [];
  let nowMs = 0;
  const output = { isTTY, write: (text: string) => written.push(text) };
  const line = new ProgressLine({ output, nowMs: () => nowMs, ...(logSeconds !== undefined && { logSeconds }) });
  const at = (seconds: number, done: number, total = 1000): void => {
    nowMs = seconds * 1000;
    line.show(() => `${done} done`, { done, total });
  };
  return { written, line, at };
};

describe('the progress line', () => {
  it('rewrites itself on a terminal at a limited rate, and erases only what it wrote', () => {
    const { written, line, at } = lineOn(true);
    line.clear();
    at(0, 0);
    at(1, 10);
    at(1.1, 11);
    line.clear();
    line.clear();
    expect(written).toEqual(['\r\x1b[K10 done, about 1 min 39 s left', '\r\x1b[K']);
  });

  it('leaves the time before the first result out of the estimate', () => {
    const { written, at } = lineOn(false, 1);
    at(60, 500);
    at(70, 600);
    expect(written).toEqual(['500 done\n', '600 done, about 40 s left\n']);
  });

  it('follows the recent rate after workers have joined', () => {
    const { written, at } = lineOn(false, 1);
    for (let seconds = 0; seconds <= 600; seconds += 10) at(seconds, seconds, 10_000);
    for (let seconds = 10; seconds <= 130; seconds += 10) at(600 + seconds, 600 + 10 * seconds, 10_000);
    expect(written.at(-1)).toBe('1900 done, about 13 min 30 s left\n');
  });

  it('keeps an estimate while one unit of work takes many minutes', () => {
    const { written, at } = lineOn(false, 1);
    for (let seconds = 0; seconds <= 590; seconds += 10) at(seconds, Math.floor(seconds / 300), 3);
    expect(written.at(-1)).toBe('1 done, about 10 min 0 s left\n');
  });

  it('writes to a log only if IRONKEEL_PROGRESS or the command asks for it', () => {
    const linesWith = (variable: string | undefined, logSeconds?: number): number => {
      vi.stubEnv('IRONKEEL_PROGRESS', variable);
      const { written, at } = lineOn(false, logSeconds);
      for (let seconds = 0; seconds <= 60; seconds++) at(seconds, seconds);
      return written.length;
    };
    expect([linesWith(undefined), linesWith('20'), linesWith(undefined, 30), linesWith('0', 30)]).toEqual([0, 3, 2, 0]);
  });

  it('shows durations with at most two units', () => {
    expect([10, 59_400, 59_600, 7_500_000].map(durationText)).toEqual(['1 s', '59 s', '1 min 0 s', '2 h 5 min']);
  });
});
