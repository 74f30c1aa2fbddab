/** Sums of numbers that are written as text: integers of 64 bits, and decimals. */
import type { CommandError } from './commands.js';

/** The sum, or why there is none. */
export type Sum = string | { readonly error: CommandError };

const integer = /^(?:0|-?[1-9][0-9]{0,18})$/;

const longMax = 2n ** 63n - 1n;

const isLong = (n: bigint): boolean => n <= longMax && n >= -longMax - 1n;

/** Adds 64-bit integers as Redis does. Only the canonical decimal form is accepted. */
export const integerSum = (value: string, by: string): Sum => {
  if (!integer.test(value) || !integer.test(by) || !isLong(BigInt(value))) return { error: 'NOT_AN_INTEGER' };
  const sum = BigInt(value) + BigInt(by);
  return isLong(sum) ? String(sum) : { error: 'OUT_OF_RANGE' };
};

/** Decimal places to keep. */
const places = 17;

const decimal = /^([+-]?)(?=\.?[0-9])([0-9]*)(?:\.([0-9]*))?(?:[eE]([+-]?[0-9]{1,2}))?$/;

/** Digits of the largest number, before the point. */
const digitsMax = 40;

/** Parses a number into units of 10^-17, truncating further digits. */
const unitsOf = (text: string): bigint | undefined => {
  const [, sign, whole = '', part = '', exponent = '0'] = decimal.exec(text) ?? [];
  if (sign === undefined) return undefined;
  const digits = `${whole}${part}`;
  const shift = places + Number(exponent) - part.length;
  const units = shift >= 0 ? BigInt(digits) * 10n ** BigInt(shift) : BigInt(digits.slice(0, shift) || '0');
  return sign === '-' ? -units : units;
};

/** Adds decimals, exact to 17 places. The result has no exponent and no trailing zeros in its fraction. */
export const decimalSum = (value: string, by: string): Sum => {
  const [a, b] = [unitsOf(value), unitsOf(by)];
  if (a === undefined || b === undefined) return { error: 'NOT_A_NUMBER' };
  const sum = a + b;
  const digits = String(sum < 0n ? -sum : sum).padStart(places + 1, '0');
  if (digits.length > digitsMax + places) return { error: 'OUT_OF_RANGE' };
  const part = digits.slice(-places).replace(/0+$/, '');
  return `${sum < 0n ? '-' : ''}${digits.slice(0, -places)}${part === '' ? '' : `.${part}`}`;
};
