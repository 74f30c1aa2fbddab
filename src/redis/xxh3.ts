/** The 64-bit XXH3 hash with the default secret and no seed, from which Redis makes the digest of a value. */

const secret = Buffer.from(
  'b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221' +
    'b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8' +
    'a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb' +
    '170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e',
  'hex',
);

const secretView = new DataView(secret.buffer, secret.byteOffset, secret.length);

const prime1 = 0x9e3779b185ebca87n;
const prime2 = 0xc2b2ae3d27d4eb4fn;
const prime3 = 0x165667b19e3779f9n;
const prime4 = 0x85ebca77c2b2ae63n;
const prime5 = 0x27d4eb2f165667c5n;
const shortPrime1 = 0x9e3779b1n;
const shortPrime2 = 0x85ebca77n;
const shortPrime3 = 0xc2b2ae3dn;

const wrap = (n: bigint): bigint => BigInt.asUintN(64, n);
const xorShift = (n: bigint, bits: bigint): bigint => wrap(n) ^ (wrap(n) >> bits);
const rotate = (n: bigint, bits: bigint): bigint => wrap(n << bits) | (n >> (64n - bits));
const fold = (product: bigint): bigint => wrap(product) ^ (product >> 64n);
const secretAt = (at: number): bigint => secretView.getBigUint64(at, true);

const avalanche = (n: bigint): bigint => xorShift(xorShift(n, 37n) * 0x165667919e3779f9n, 32n);
const tinyAvalanche = (n: bigint): bigint => xorShift(xorShift(xorShift(n, 33n) * prime2, 29n) * prime3, 32n);

const upTo3 = (input: DataView, length: number): bigint => {
  if (length === 0) return tinyAvalanche(secretAt(56) ^ secretAt(64));
  const mixed =
    (input.getUint8(0) << 16) | (input.getUint8(length >> 1) << 24) | input.getUint8(length - 1) | (length << 8);
  return tinyAvalanche(BigInt((mixed ^ secretView.getUint32(0, true) ^ secretView.getUint32(4, true)) >>> 0));
};

const upTo8 = (input: DataView, length: number): bigint => {
  const multiplier = 0x9fb21c651e98df25n;
  const joined = (BigInt(input.getUint32(0, true)) << 32n) + BigInt(input.getUint32(length - 4, true));
  const keyed = joined ^ secretAt(8) ^ secretAt(16);
  const mixed = wrap((keyed ^ rotate(keyed, 49n) ^ rotate(keyed, 24n)) * multiplier);
  return xorShift((mixed ^ ((mixed >> 35n) + BigInt(length))) * multiplier, 28n);
};

const upTo16 = (input: DataView, length: number): bigint => {
  const low = input.getBigUint64(0, true) ^ secretAt(24) ^ secretAt(32);
  const high = input.getBigUint64(length - 8, true) ^ secretAt(40) ^ secretAt(48);
  const swapped = input.getBigUint64(0) ^ secretView.getBigUint64(24) ^ secretView.getBigUint64(32);
  return avalanche(BigInt(length) + swapped + high + fold(low * high));
};

const mix16 = (input: DataView, at: number, keyAt: number): bigint =>
  fold((input.getBigUint64(at, true) ^ secretAt(keyAt)) * (input.getBigUint64(at + 8, true) ^ secretAt(keyAt + 8)));

const upTo128 = (input: DataView, length: number): bigint => {
  let sum = BigInt(length) * prime1;
  for (let i = 0; 32 * i < length; i++)
    sum += mix16(input, 16 * i, 32 * i) + mix16(input, length - 16 * (i + 1), 32 * i + 16);
  return avalanche(sum);
};

const upTo240 = (input: DataView, length: number): bigint => {
  let sum = BigInt(length) * prime1;
  for (let i = 0; i < 8; i++) sum += mix16(input, 16 * i, 16 * i);
  sum = avalanche(sum);
  for (let i = 8; i < length >> 4; i++) sum += mix16(input, 16 * i, 16 * (i - 8) + 3);
  return avalanche(sum + mix16(input, length - 16, 119));
};

const stripeBytes = 64;
const blockBytes = 16 * stripeBytes;

/** With `asUintN` around each sum and product, V8 computes these in registers and allocates no BigInt. */
const addStripe = (lanes: BigUint64Array, input: DataView, at: number, keyAt: number): void => {
  for (let i = 0; i < 8; i++) {
    const low = (input.getUint32(at + 8 * i, true) ^ secretView.getUint32(keyAt + 8 * i, true)) >>> 0;
    const high = (input.getUint32(at + 8 * i + 4, true) ^ secretView.getUint32(keyAt + 8 * i + 4, true)) >>> 0;
    lanes[i ^ 1] = BigInt.asUintN(64, (lanes[i ^ 1] as bigint) + input.getBigUint64(at + 8 * i, true));
    lanes[i] = BigInt.asUintN(64, (lanes[i] as bigint) + BigInt(low) * BigInt(high));
  }
};

const long = (input: DataView, length: number): bigint => {
  const lanes = BigUint64Array.of(shortPrime3, prime1, prime2, prime3, prime4, shortPrime2, prime5, shortPrime1);
  const keyed = (lane: number, keyAt: number): bigint => (lanes[lane] as bigint) ^ secretAt(keyAt + 8 * lane);
  for (let at = 0; at + stripeBytes < length; at += stripeBytes) {
    addStripe(lanes, input, at, (at % blockBytes) / 8);
    if ((at + stripeBytes) % blockBytes === 0)
      for (let i = 0; i < 8; i++) lanes[i] = (keyed(i, 128) ^ ((lanes[i] as bigint) >> 47n)) * shortPrime1;
  }
  addStripe(lanes, input, length - stripeBytes, 121);
  let sum = BigInt(length) * prime1;
  for (let i = 0; i < 8; i += 2) sum += fold(keyed(i, 11) * keyed(i + 1, 11));
  return avalanche(sum);
};

/** The hash, as an unsigned number. */
export const xxh3 = (bytes: Uint8Array): bigint => {
  const { length } = bytes;
  const input = new DataView(bytes.buffer, bytes.byteOffset, length);
  if (length <= 3) return upTo3(input, length);
  if (length <= 8) return upTo8(input, length);
  if (length <= 16) return upTo16(input, length);
  if (length <= 128) return upTo128(input, length);
  return length <= 240 ? upTo240(input, length) : long(input, length);
};
