/** INCRBYFLOAT's arithmetic on x86-64, for the moderate numbers that simulated clients use. */
import { refuse } from './expected.js';

/** Numbers are multiples of 2^-400. */
const one = 1n << 400n;

const abs = (n: bigint): bigint => (n < 0n ? -n : n);

/** Divides, and rounds half to even. */
const divided = (n: bigint, by: bigint): bigint => {
  const [quotient, twiceRest] = [abs(n) / by, 2n * (abs(n) % by)];
  const rounded = quotient + (twiceRest > by ? 1n : twiceRest === by ? quotient % 2n : 0n);
  return n < 0n ? -rounded : rounded;
};

const to64Bits = (n: bigint): bigint => {
  const unit = 1n << BigInt(Math.max(0, abs(n).toString(2).length - 64));
  return divided(n, unit) * unit;
};

const parsed = (text: string): bigint | 'infinite' => {
  if (/^[+-]?inf$/.test(text)) return 'infinite';
  if (/^0x[0-9a-f]+$/.test(text)) return BigInt(text) * one;
  if (!/^[+-]?(\d+\.?\d*|\.\d+)(e-?\d+)?$/.test(text)) refuse('value is not a valid float');
  const [digits = '', exponent = '0'] = text.split('e');
  const power = BigInt(exponent) - BigInt(digits.split('.')[1]?.length ?? 0);
  const scaled = BigInt(digits.replace('.', '')) * one;
  return to64Bits(power < 0n ? scaled / 10n ** -power : scaled * 10n ** power);
};

/** The sum with up to 17 decimal places. Refuses the command if there is none. */
export const floatSum = (value: string, by: string): string => {
  const [a, b] = [parsed(value), parsed(by)];
  if (a === 'infinite' || b === 'infinite') refuse('increment would produce NaN or Infinity');
  const sum = divided(to64Bits(a + b) * 10n ** 17n, one);
  const digits = String(abs(sum)).padStart(18, '0');
  return (sum < 0n ? '-' : '') + digits.slice(0, -17) + `.${digits.slice(-17)}`.replace(/\.?0*$/, '');
};
