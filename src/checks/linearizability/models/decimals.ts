/** Sums of decimals for the table's model: exact to 17 places, below 10^40. Written apart from what stores add with. */

const one = 10n ** 17n;

/** A text in units of 10^-17, cut off towards zero; `undefined` where it is no number. */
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
