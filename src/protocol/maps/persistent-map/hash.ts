/**
 * Hashes of the keys of a `PersistentMap`: 32 bits, which a trie reads from the top, five at a level. Numbers are
 * hashed so that neighbours share a node: the lowest five bits decide at level 2, and blocks of 32 numbers are spread
 * by Fibonacci hashing (Knuth, The Art of Computer Programming 3, section 6.4), which keeps dense runs even.
 */

/** A key of a `PersistentMap`: a string, or a natural number up to 2^53 - 1. */
export type MapKey = string | number;

const two32 = 0x1_0000_0000;

/** The 32-bit hash of `key`. Throws for a number that is not a safe natural, including -0, which would duplicate 0. */
export const hashOf = (key: MapKey): number => {
  if (typeof key === 'string') return hashOfText(key);
  const low = key >>> 0 === key && !Object.is(key, -0) ? key : folded(key);
  // A 32-bit permutation: 10 bits of the hashed block number, 5 for the offset in the block, then the other 17. The
  // factor is 2^27 divided by the golden ratio. It is odd, so multiplying by it permutes the 27-bit block numbers.
  const block = Math.imul(low >>> 5, 0x4f1bbcd);
  return ((block >>> 17) << 22) | ((low & 31) << 17) | (block & 0x1ffff);
};

/** Reduces a number of more than 32 bits to 32. */
const folded = (key: number): number => {
  if (!Number.isSafeInteger(key) || key < two32) throw new RangeError(`${key} is not a natural number up to 2^53 - 1`);
  return key ^ Math.imul(Math.floor(key / two32), 0x85ebca60);
};

/** FNV-1a over UTF-16 code units, then MurmurHash3's finalizer, because FNV mixes short strings' top bits poorly. */
const hashOfText = (text: string): number => {
  let h = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) h = Math.imul(h ^ text.charCodeAt(i), 0x01000193);
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
};

/** Orders keys whose hashes collide: numbers first, then strings by UTF-16 code units. */
export const compareKeys = (a: MapKey, b: MapKey): number => {
  if (typeof a !== typeof b) return typeof a === 'number' ? -1 : 1;
  return a < b ? -1 : a > b ? 1 : 0;
};
