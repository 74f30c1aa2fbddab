/**
 * Digests for comparing replicas of a live state. They detect accidental differences, and are not cryptographic. To
 * bound the cost, a digest covers only a part of a large `PersistentMap` or byte string. The `turn`, which numbers the
 * rounds of comparison, selects that part. Every entry of an array or an ordered map is visited in each turn.
 */
import { BytesMap } from './bytes-map.js';
import { MapValue } from './map-value.js';
import { PersistentMap } from './persistent-map.js';

/** Digests are integers below this, so the sum of two is a safe integer. */
export const digestRange = 2 ** 52;

/** Combines two digests. The order does not matter. */
export const bothDigests = (a: number, b: number): number => (a + b < digestRange ? a + b : a + b - digestRange);

const number = new Float64Array(1);
const halves = new Uint32Array(number.buffer);

/** The hash state of a leaf value: two 32-bit lanes, mixed as in MurmurHash3. */
class Lanes {
  #a = 0;
  #b = 0;

  start(salt: number, kind: number): void {
    this.#a = salt ^ Math.imul(kind, 0x9e3779b1);
    this.#b = Math.imul(salt, 0xc2b2ae35) ^ kind;
  }

  feed(word: number): void {
    this.#a = Math.imul(this.#a ^ word, 0x85ebca6b);
    this.#a ^= this.#a >>> 15;
    this.#b = Math.imul(this.#b ^ word, 0xc2b2ae35);
    this.#b ^= this.#b >>> 13;
  }

  /** Like `feed` on each little-endian word from `from` up to `to`, but keeps the lanes in registers. */
  feedWords(bytes: Uint8Array, from: number, to: number): void {
    let a = this.#a;
    let b = this.#b;
    for (let i = from; i < to; i += 4) {
      const word = bytes[i]! | (bytes[i + 1]! << 8) | (bytes[i + 2]! << 16) | (bytes[i + 3]! << 24);
      a = Math.imul(a ^ word, 0x85ebca6b);
      a ^= a >>> 15;
      b = Math.imul(b ^ word, 0xc2b2ae35);
      b ^= b >>> 13;
    }
    this.#a = a;
    this.#b = b;
  }

  /** As `feedWords` from 0 on, for bytes in the form of a latin1 string. */
  feedTextWords(text: string, to: number): void {
    let a = this.#a;
    let b = this.#b;
    for (let i = 0; i < to; i += 4) {
      const low = text.charCodeAt(i) | (text.charCodeAt(i + 1) << 8);
      const word = low | (text.charCodeAt(i + 2) << 16) | (text.charCodeAt(i + 3) << 24);
      a = Math.imul(a ^ word, 0x85ebca6b);
      a ^= a >>> 15;
      b = Math.imul(b ^ word, 0xc2b2ae35);
      b ^= b >>> 13;
    }
    this.#a = a;
    this.#b = b;
  }

  /** The hash of the path to an entry. */
  get salt(): number {
    return Math.imul(this.#a ^ (this.#a >>> 16), 0xc2b2ae35) ^ this.#b;
  }

  get digest(): number {
    const a = Math.imul(this.#a ^ (this.#a >>> 16), 0x85ebca6b) ^ this.#b;
    const b = Math.imul(this.#b ^ (this.#b >>> 16), 0xc2b2ae35) ^ this.#a;
    return (b & 0xf_ffff) * 2 ** 32 + (a >>> 0);
  }
}

const lanes = new Lanes();

const feedText = (text: string): void => {
  lanes.feed(text.length);
  for (let i = 0; i < text.length; i++) lanes.feed(text.charCodeAt(i));
};

const feedNumber = (value: number): void => {
  // Normalize -0 to 0, because serializing a state may lose the sign.
  number[0] = value + 0;
  lanes.feed(halves[0] as number);
  lanes.feed(halves[1] as number);
};

/** Pass this as the turn to hash a whole value, however large. */
export const everyTurn = -1;

/** The number of bytes of a byte string that one turn covers. */
const windowBytes = 256;

const feedBytes = (bytes: Uint8Array, turn: number): void => {
  lanes.feed(bytes.length);
  const isWhole = turn === everyTurn || bytes.length <= windowBytes;
  const from = isWhole ? 0 : (turn % Math.ceil(bytes.length / windowBytes)) * windowBytes;
  const to = isWhole ? bytes.length : Math.min(from + windowBytes, bytes.length);
  const wordsEnd = to - ((to - from) % 4);
  lanes.feedWords(bytes, from, wordsEnd);
  for (let i = wordsEnd; i < to; i++) lanes.feed(bytes[i] as number);
};

/** The hash of the path to the entry `key` of a container whose own path has the hash `salt`. */
export const saltOf = (salt: number, key: string | number): number => {
  lanes.start(salt, typeof key === 'string' ? 1 : 2);
  if (typeof key === 'string') feedText(key);
  else feedNumber(key);
  return lanes.salt;
};

/**
 * The digest of a primitive or a byte string at the path `salt`. Services' states store it, so it must never change.
 */
export const leafDigest = (value: unknown, salt: number, turn: number): number => {
  if (value instanceof Uint8Array) {
    lanes.start(salt, 3);
    feedBytes(value, turn);
  } else if (typeof value === 'string') {
    lanes.start(salt, 4);
    feedText(value);
  } else if (typeof value === 'number') {
    lanes.start(salt, 5);
    feedNumber(value);
  } else {
    lanes.start(salt, 6);
    feedText(String(value));
  }
  return lanes.digest;
};

/** The `leafDigest` of the bytes that a `BytesMap` stores as `text`. They always fit in one window. */
export const storedTextDigest = (text: string, salt: number): number => {
  lanes.start(salt, 3);
  lanes.feed(text.length);
  const wordsEnd = text.length - (text.length % 4);
  lanes.feedTextWords(text, wordsEnd);
  for (let i = wordsEnd; i < text.length; i++) lanes.feed(text.charCodeAt(i));
  return lanes.digest;
};

/** The approximate limit on the entries of each `PersistentMap` that one turn covers. */
const entriesPerTurn = 1024;

/** Equal maps of the same class return the same entries for a given turn. */
const entriesAt = (map: MapValue<string | number, unknown>, turn: number) =>
  map instanceof PersistentMap && turn !== everyTurn ? map.part(turn, entriesPerTurn) : map;

const isLeaf = (value: unknown): boolean => typeof value !== 'object' || value === null || value instanceof Uint8Array;

/** A partly hashed map, array or object. */
interface Begun {
  readonly entries: Iterator<readonly [string | number, unknown]>;
  readonly salt: number;
  readonly kind: 'fields' | 'map' | 'storedBytes';
}

/** An incremental `valueDigest`, for callers that must not block. The value must not change in the meantime. */
export class Digestion {
  readonly #turn: number;
  /** A stack, with the innermost container on top. */
  readonly #begun: Begun[] = [];
  #sum = 0;

  constructor(value: unknown, turn: number) {
    this.#turn = turn;
    this.#takeIn(value, 0);
  }

  /** Hashes up to `entriesMax` more entries, at any depth. Returns the digest once none are left. */
  advance(entriesMax: number): number | undefined {
    for (let left = entriesMax; ; left--) {
      const begun = this.#begun.at(-1);
      if (begun === undefined) return this.#sum;
      if (left <= 0) return undefined;
      const { done, value: entry } = begun.entries.next();
      if (done === true) this.#begun.pop();
      else if (begun.kind === 'storedBytes' && typeof entry[1] === 'string')
        this.#sum = bothDigests(this.#sum, storedTextDigest(entry[1], saltOf(begun.salt, entry[0])));
      // An `undefined` field counts as absent, as it does in most serialized forms of a state.
      else if (begun.kind !== 'fields' || entry[1] !== undefined) this.#takeIn(entry[1], saltOf(begun.salt, entry[0]));
    }
  }

  #takeIn(value: unknown, salt: number): void {
    this.#sum = bothDigests(this.#sum, leafDigest(isLeaf(value) ? value : this.#begin(value, salt), salt, this.#turn));
  }

  /** Pushes a container, and returns the label that is hashed in addition to its entries. */
  #begin(value: unknown, salt: number): string {
    if (value instanceof MapValue) {
      const map = value instanceof BytesMap ? value.asStored() : value;
      const kind = map === value ? 'map' : 'storedBytes';
      this.#begun.push({ entries: entriesAt(map, this.#turn)[Symbol.iterator](), salt, kind });
      return `map of ${value.size}`;
    }
    this.#begun.push({ entries: Object.entries(value as object).values(), salt, kind: 'fields' });
    return Array.isArray(value) ? 'list' : 'fields';
  }
}

/**
 * The digest, a natural number below 2^52, of the part of `value` that `turn` selects. Supports primitives, byte
 * strings, plain objects, arrays and maps. Small maps and byte strings are always hashed in full.
 */
export const valueDigest = (value: unknown, turn: number): number =>
  isLeaf(value) ? leafDigest(value, 0, turn) : (new Digestion(value, turn).advance(Infinity) as number);
