/** Deep freezing. */

const isPlain = (value: object): boolean => {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || Array.isArray(value);
};

/**
 * Deeply freezes the plain objects and arrays in `value`, and returns it. Skips byte arrays, class instances and parts
 * that are already frozen. In strict mode, writing to a frozen value throws a `TypeError`.
 */
export const frozen = <A>(value: A): A => {
  const left: unknown[] = [value];
  while (left.length > 0) {
    const part = left.pop();
    if (typeof part !== 'object' || part === null || !isPlain(part) || Object.isFrozen(part)) continue;
    left.push(...Object.values(Object.freeze(part)));
  }
  return value;
};
