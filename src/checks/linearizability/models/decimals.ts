/** Decimal addition for the table model, exact to 17 places and below 10^40. It is independent of the stores' code. */

const one = 10n ** 17n;

/** Parses a decimal in units of 10^-17, truncated towards zero; `undefined` if it is invalid. */
const read = (text: string): bigint | undefined => {
  if (text.length > 128 || !/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d\d?)?$/i.test(text)) return undefined;
  const [mantissa = '', exponent = '0'] = text.split(/e/i);
  const power = BigInt(exponent) - BigInt(mantissa.split('.')[1]?.length ?? 0);
  const units = BigInt(mantissa.replace('.', '')) * one;
  return power < 0n ? units / 10n ** -power : units * 10n ** power;
};

/** The sum in its shortest form without an exponent, or why there is none. */
export const sumOfDecimals = (first: string, second: string): string | { readonly error: string } => {
  const [a, b] = [read(first), read(second)];
  if (a === undefined || b === undefined) return { error: 'NOT_A_NUMBER' };
  const [sign, size] = a + b < 0n ? ['-', -(a + b)] : ['', a + b];
  if (size / one >= 10n ** 40n) return { error: 'OUT_OF_RANGE' };
  const fraction = `.${String(one + (size % one)).slice(1)}`.replace(/\.?0*$/, '');
  return `${sign}${size / one}${fraction}`;
};
