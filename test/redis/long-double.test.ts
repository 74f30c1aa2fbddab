/** INCRBYFLOAT's arithmetic. random-commands.integration.test.ts compares many more sums with redis-server. */
import { expect, it } from 'vitest';
import { longDoubleSum, parseLongDouble } from '../../src/redis/long-double.js';

const sum = (a: string, b: string): string => {
  const [x, y] = [parseLongDouble(a), parseLongDouble(b)];
  return x === undefined || y === undefined ? 'invalid' : (longDoubleSum(x, y) ?? 'not finite');
};

it.each([
  ['10.5', '0.1', '10.6'],
  ['1000', '0.1', '1000.09999999999999998'],
  ['5.0e3', '2.0E2', '5200'],
  ['0x1p-1', '-.5', '0'],
  ['0', '-4e-18', '0'],
  ['18446744073709551616', '1', '18446744073709551616'],
  ['18446744073709551618', '1', '18446744073709551620'],
  ['1', '0x1p-16445', '1'],
  ['1', '0x1p-16446', 'invalid'],
  ['1', '0x1p-99999999999', 'invalid'],
  ['1', '1e99999999999', 'invalid'],
  ['1', '0e99999999999', '1'],
  ['1', '1.2e4932', 'invalid'],
  ['1.1e4932', '1.1e4932', 'not finite'],
  ['1', '-Infinity', 'not finite'],
  ['1', 'nan', 'invalid'],
  ['1', ' 1', 'invalid'],
  ['', '1', 'invalid'],
])('%j plus %j is %s', (a, b, expected) => {
  expect(sum(a, b)).toBe(expected);
});
