/** Writes protobuf's variable-length integers. Each writer returns the position after the number. */

/** The size of a number below 2^32. */
export const natSize = (n: number): number => (n < 128 ? 1 : Math.ceil((32 - Math.clz32(n)) / 7));

/** Writes a number below 2^32. */
export const writeNat = (into: Uint8Array, from: number, n: number): number => {
  let at = from;
  let left = n;
  for (; left > 127; left >>>= 7) into[at++] = 128 | (left & 127);
  into[at] = left;
  return at + 1;
};

const int64Max = 2n ** 63n - 1n;

/** The largest int64 decodes to the number 2^63, which must not wrap around. */
const bitsOf = (value: number | string): bigint => {
  if (typeof value === 'string') return BigInt.asUintN(64, BigInt(value));
  return value >= 2 ** 63 ? int64Max : BigInt.asUintN(64, BigInt(Math.trunc(value)));
};

/** The last large integer. It is measured before it is written, and neighboring keys often share a lease. */
const wide = { value: 0 as number | string, bytes: new Uint8Array(10), length: 1 };

const widen = (value: number | string): number => {
  if (value === wide.value) return wide.length;
  let at = 0;
  let low: number;
  if (typeof value === 'number' && value >= 0 && Number.isSafeInteger(value)) {
    // Every revision of a restored store is this large, and a BigInt would slow down each of its replies.
    for (low = value; low > 0xffffffff; low = Math.floor(low / 128)) wide.bytes[at++] = 128 | (low & 127);
  } else {
    let left = bitsOf(value);
    for (; left > 0xffffffffn; left >>= 7n) wide.bytes[at++] = 128 | Number(left & 127n);
    low = Number(left);
  }
  wide.value = value;
  wide.length = writeNat(wide.bytes, at, low);
  return wide.length;
};

const isNat = (value: number | string): value is number => typeof value === 'number' && value >>> 0 === value;

/** The size of a 64-bit integer, given as a number or as a decimal. */
export const intSize = (value: number | string): number => (isNat(value) ? natSize(value) : widen(value));

/** Writes such an integer. */
export const writeInt = (into: Uint8Array, at: number, value: number | string): number => {
  if (isNat(value)) return writeNat(into, at, value);
  const length = widen(value);
  for (let i = 0; i < length; i++) into[at + i] = wide.bytes[i] as number;
  return at + length;
};
