/** The integers of the protocols: `number`, with a checked safe range (docs/adr/0002-integers.md). */

/** The largest integer that any ballot, operation number, sequence number or time may take. */
export const natMax = Number.MAX_SAFE_INTEGER;

/** Thrown when a sum exceeds the safe integer range. */
export class UnsafeInteger extends RangeError {
  override readonly name = 'UnsafeInteger';
}

/** Returns `n + 1`. Throws beyond the safe integer range, so that a counter never silently stops growing. */
export const successor = (n: number): number => add(n, 1);

/** Adds two natural numbers. Throws `UnsafeInteger` if the sum exceeds the safe integer range. */
export const add = (a: number, b: number): number => {
  const sum = a + b;
  if (!Number.isSafeInteger(sum)) throw new UnsafeInteger(`the sum of ${a} and ${b} exceeds the safe integer range`);
  return sum;
};
