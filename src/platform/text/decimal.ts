/** Decimal numbers with all their digits, for input that a JavaScript number would round. */

/** The number `sign * 0.digits * 10^magnitude`. */
export class Decimal {
  readonly #sign: number;
  /** No leading or trailing zeros; empty for zero. */
  readonly #digits: string;
  readonly #magnitude: number;

  /** `text` is a number in decimal notation, such as `-12.50e3`. */
  constructor(text: string) {
    const [mantissa = '', exponent = '0'] = text.split(/e/i);
    const [whole = '', fraction = ''] = mantissa.replace(/^[+-]/, '').split('.');
    const digits = (whole + fraction).replace(/^0+/, '');
    this.#digits = digits.slice(0, digits.search(/[1-9]0*$/) + 1);
    this.#sign = digits === '' ? 0 : text.startsWith('-') ? -1 : 1;
    this.#magnitude = digits === '' ? 0 : digits.length - fraction.length + Number(exponent);
  }

  get isInteger(): boolean {
    return this.#magnitude >= this.#digits.length;
  }

  /** Negative if this number is less than `other`, zero if they are equal, and positive otherwise. */
  compare(other: Decimal): number {
    if (this.#sign !== other.#sign) return this.#sign - other.#sign;
    if (this.#magnitude !== other.#magnitude) return this.#sign * (this.#magnitude - other.#magnitude);
    return this.#digits === other.#digits ? 0 : this.#sign * (this.#digits < other.#digits ? -1 : 1);
  }

  /** The canonical text: equal numbers give equal texts. */
  toString(): string {
    const [sign, digits, magnitude] = [this.#sign < 0 ? '-' : '', this.#digits, this.#magnitude];
    if (digits === '') return '0';
    if (magnitude <= 0 || magnitude - digits.length > 100) return `${sign}0.${digits}e${magnitude}`;
    if (this.isInteger) return sign + digits.padEnd(magnitude, '0');
    return `${sign}${digits.slice(0, magnitude)}.${digits.slice(magnitude)}`;
  }
}

/** A double represents every decimal of up to 15 digits distinctly. */
const exactLengthMax = 15;

/** The number that `text` denotes: a JavaScript number if that loses no digit, and a `Decimal` otherwise. */
export const exactNumber = (text: string): number | Decimal => {
  // Adding 0 turns -0 into 0.
  const rounded = Number(text) + 0;
  if (text.length <= exactLengthMax && !/e/i.test(text)) return rounded;
  const exact = new Decimal(text);
  const isSafe = Math.abs(rounded) <= Number.MAX_SAFE_INTEGER;
  return isSafe && exact.compare(new Decimal(String(rounded))) === 0 ? rounded : exact;
};

const decimalOf = (value: number | Decimal): Decimal =>
  typeof value === 'number' ? new Decimal(String(value)) : value;

/** Orders numbers exactly. */
export const compareNumbers = (a: number | Decimal, b: number | Decimal): number =>
  typeof a === 'number' && typeof b === 'number' ? a - b : decimalOf(a).compare(decimalOf(b));
