/**
 * The arithmetic of INCRBYFLOAT. Redis parses, adds and prints C `long double` values, whose rounding shows in the
 * result. This file reproduces the x86-64 format (64-bit significand, round half to even) with big integers.
 */

/** The number `significand * 2 ** exponent`. */
interface Finite {
  readonly significand: bigint;
  readonly exponent: number;
}

/** The sign of an infinity never matters, because any sum with one is an error. */
export type LongDouble = Finite | 'infinite';

const significandBits = 64;

/** The exponent of the smallest subnormal number, and the power of two at which numbers overflow. */
const exponentMin = -16_445;
const overflowExponent = 16_384;

/** Redis refuses a longer number. */
export const floatBytesMax = 5119;

/** Redis prints this many decimal places. */
const places = 17;

export const zero: LongDouble = { significand: 0n, exponent: 0 };

const abs = (n: bigint): bigint => (n < 0n ? -n : n);

const bitLength = (n: bigint): number => n.toString(2).length;

/** `numerator * 2 ** shift / denominator`, rounded half to even. Neither may be negative. */
const scaled = (numerator: bigint, denominator: bigint, shift: number): bigint => {
  const dividend = shift > 0 ? numerator << BigInt(shift) : numerator;
  const divisor = shift < 0 ? denominator << BigInt(-shift) : denominator;
  const quotient = dividend / divisor;
  const twiceRemainder = 2n * (dividend % divisor);
  const roundsUp = twiceRemainder > divisor || (twiceRemainder === divisor && quotient % 2n === 1n);
  return roundsUp ? quotient + 1n : quotient;
};

/** The long double nearest to `numerator / denominator * 2 ** power`. */
const nearest = (numerator: bigint, denominator: bigint, power: number): LongDouble => {
  if (numerator === 0n) return zero;
  const magnitude = abs(numerator);
  const excess = bitLength(magnitude) - bitLength(denominator);
  const reaches =
    excess >= 0 ? magnitude >= denominator << BigInt(excess) : magnitude << BigInt(-excess) >= denominator;
  const bits = power + excess + (reaches ? 1 : 0);
  // Checked before shifting, so that an exponent such as 0x1p-999999999 allocates nothing.
  if (bits < exponentMin) return zero;
  if (bits > overflowExponent) return 'infinite';
  const exponent = Math.max(bits - significandBits, exponentMin);
  const significand = scaled(magnitude, denominator, power - exponent);
  if (bitLength(significand) + exponent > overflowExponent) return 'infinite';
  return { significand: numerator < 0n ? -significand : significand, exponent };
};

const decimal = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;
const hexadecimal = /^([+-]?)0x(?=\.?[\da-f])([\da-f]*)(?:\.([\da-f]*))?(?:p([+-]?\d+))?$/i;

/** No number of `floatBytesMax` digits is in range with a larger power of ten. */
const powerOfTenMax = 11_000;

const ofDecimal = (digits: bigint, power: number): LongDouble => {
  if (Math.abs(power) > powerOfTenMax) return power < 0 ? zero : 'infinite';
  return power < 0 ? nearest(digits, 10n ** BigInt(-power), 0) : nearest(digits * 10n ** BigInt(power), 1n, 0);
};

/** The arithmetic on numbers of up to so many digits takes microseconds, and is free. */
const freeDigits = 64;

/** The charge in bytes for parsing `text` and computing with it. An exponent counts as that many digits. */
export const floatCharge = (text: string): number => {
  // Such a text is refused by its length alone.
  if (text.length > floatBytesMax) return 0;
  const power = Math.min(Number(/[ep][+-]?(\d+)$/i.exec(text)?.[1] ?? 0), powerOfTenMax);
  return 8 * Math.max(0, text.length + power - freeDigits);
};

/** Parses as Redis does. `undefined`: not a number, or one that overflows or underflows to zero. */
export const parseLongDouble = (text: string): LongDouble | undefined => {
  if (text.length > floatBytesMax) return undefined;
  if (/^[+-]?inf(?:inity)?$/i.test(text)) return 'infinite';
  const hex = hexadecimal.exec(text);
  const [, sign, whole = '', fraction = '', power = '0'] = hex ?? decimal.exec(text) ?? [];
  if (sign === undefined) return undefined;
  const magnitude = BigInt(`${hex === null ? '' : '0x'}${whole}${fraction}`);
  if (magnitude === 0n) return zero;
  const digits = sign === '-' ? -magnitude : magnitude;
  const value =
    hex === null
      ? ofDecimal(digits, Number(power) - fraction.length)
      : nearest(digits, 1n, Number(power) - 4 * fraction.length);
  return value === 'infinite' || value.significand === 0n ? undefined : value;
};

const format = ({ significand, exponent }: Finite): string => {
  const units = scaled(abs(significand) * 10n ** BigInt(places), 1n, exponent);
  const digits = String(units).padStart(places + 1, '0');
  const fraction = digits.slice(-places).replace(/0+$/, '');
  const sign = significand < 0n && units !== 0n ? '-' : '';
  return `${sign}${digits.slice(0, -places)}${fraction === '' ? '' : `.${fraction}`}`;
};

/** The sum as Redis prints it, or `undefined` if it is not finite. */
export const longDoubleSum = (a: LongDouble, b: LongDouble): string | undefined => {
  if (a === 'infinite' || b === 'infinite') return undefined;
  const exponent = Math.min(a.exponent, b.exponent);
  const exact = (a.significand << BigInt(a.exponent - exponent)) + (b.significand << BigInt(b.exponent - exponent));
  const sum = nearest(exact, 1n, exponent);
  return sum === 'infinite' ? undefined : format(sum);
};
