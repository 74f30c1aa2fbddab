/** The values of `--timeout`. */
import { expect, it } from 'vitest';
import { timeoutFlag } from '../../src/cli/duration-flag.js';

it('takes milliseconds or a unit, up to the longest timer', () => {
  expect(['250', '90s', '1.5m', '400d'].map(timeoutFlag)).toEqual([250, 90_000, 90_000, 2 ** 31 - 1]);
});

it.each(['0', '-1', '1.5', 'soon', '5 parsecs', ''])('refuses "%s"', (text) => {
  expect(() => timeoutFlag(text)).toThrow('such as 90s');
});
