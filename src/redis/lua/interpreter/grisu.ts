/**
 * Doubles as text, as Redis writes them since 7.2. Its digits come from Grisu2 (Loitsch, 2010), so a few
 * numbers have more digits than in JavaScript: 0.23314 becomes 0.23313999999999999.
 */

/** The number `significand * 2 ** exponent`. */
interface Binary {
  readonly significand: bigint;
  readonly exponent: number;
}

/** The number `digits * 10 ** exponent`. */
interface Decimal {
  readonly digits: bigint;
  readonly exponent: number;
}

const bitLength = (n: bigint): number => n.toString(2).length;

const powersOfTen = new Map<number, Binary>();

/** `10 ** power`, rounded to 64 bits. */
const powerOfTen = (power: number): Binary => {
  const known = powersOfTen.get(power);
  if (known !== undefined) return known;
  const scaleBits = 1300;
  const scaled = ((10n ** BigInt(Math.max(0, power))) << BigInt(scaleBits)) / 10n ** BigInt(Math.max(0, -power));
  const dropped = bitLength(scaled) - 64;
  const rounded = { significand: ((scaled >> BigInt(dropped - 1)) + 1n) >> 1n, exponent: dropped - scaleBits };
  powersOfTen.set(power, rounded);
  return rounded;
};

/** The power of ten that brings a binary exponent between -60 and -32. Like Redis, it tries every eighth power. */
const scalingPower = (exponent: number): number => {
  let power = 8 * Math.trunc((Math.trunc(-(exponent + 87) * Math.log10(2)) + 348) / 8) - 348;
  while (exponent + powerOfTen(power).exponent + 64 < -60) power += 8;
  return power;
};

const binaryOf = (number: number): Binary => {
  const bits = new BigUint64Array(Float64Array.of(number).buffer)[0] as bigint;
  const biased = Number(bits >> 52n);
  const fraction = BigInt.asUintN(52, bits);
  return { significand: biased === 0 ? fraction : fraction + 2n ** 52n, exponent: Math.max(1, biased) - 1075 };
};

/** Few digits that read back as this positive number. */
const decimalOf = (number: number): Decimal => {
  const { significand, exponent } = binaryOf(number);
  const shift = 64 - bitLength(significand);
  const power = scalingPower(exponent - shift);
  const scale = powerOfTen(power);
  const scaled = (quarters: bigint): bigint => ((quarters << BigInt(shift - 2)) * scale.significand + 2n ** 63n) >> 64n;
  const upper = scaled(4n * significand + 2n) - 1n;
  const lower = scaled(4n * significand - (significand === 2n ** 52n ? 1n : 2n)) + 1n;
  const exact = scaled(4n * significand);
  const one = 1n << BigInt(shift - exponent - scale.exponent - 64);
  for (let place = 9; ; place--) {
    const unit = one * 10n ** BigInt(Math.max(0, place));
    const zoom = 10n ** BigInt(Math.max(0, -place));
    const room = (upper - lower) * zoom;
    let rest = (upper * zoom) % unit;
    if (place >= 0 ? rest > room : rest >= room) continue;
    // These digits are the highest that fit, so step down toward the exact value.
    let digits = (upper * zoom) / unit;
    for (const distance = (upper - exact) * zoom; rest + unit <= room && 2n * rest + unit < 2n * distance; rest += unit)
      digits--;
    return { digits, exponent: place - power };
  }
};

const textOf = ({ digits, exponent }: Decimal): string => {
  const text = String(digits);
  const leading = exponent + text.length - 1;
  if (exponent >= 0 && exponent < 8) return text + '0'.repeat(exponent);
  if (exponent < 0 && (exponent > -7 || Math.abs(leading) < 4)) {
    const padded = text.padStart(1 - exponent, '0');
    return `${padded.slice(0, exponent)}.${padded.slice(exponent)}`;
  }
  return `${text[0]}${text.length > 1 ? '.' : ''}${text.slice(1)}e${leading < 0 ? '-' : '+'}${Math.abs(leading)}`;
};

/** A finite number as text. Negative zero becomes `0`. */
export const finiteText = (number: number): string => {
  if (Number.isSafeInteger(number)) return String(number);
  if (Number.isInteger(number) && Math.abs(number) <= 2 ** 62) return String(BigInt(number));
  return (number < 0 ? '-' : '') + textOf(decimalOf(Math.abs(number)));
};
