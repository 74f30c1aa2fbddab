/**
 * Digests of values, by which copies of one state are compared while it is in use. They tell apart what differs by
 * accident, and are not made to withstand an adversary. Of a large `PersistentMap` or byte string a digest takes in one
 * part, another each turn, so that it costs the same however much there is. Arrays and ordered maps are taken whole.
 */
import { MapValue } from './map-value.js';
import { PersistentMap } from './persistent-map.js';

/** Digests are whole numbers below this; two of them have a safe sum. */
const range = 2 ** 52;

/** The digest of two things together, in any order. */
export const bothDigests = (a: number, b: number): number => (a + b < range ? a + b : a + b - range);

const number = new Float64Array(1);
const halves = new Uint32Array(number.buffer);

/** Two lanes of 32 bits, mixed as in MurmurHash3: what a leaf is fed into. */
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

  /** As `feed` for each four bytes from `from` up to `to`, the first one lowest; the lanes stay in registers. */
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

  /** Of the path to an entry. */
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
  // There is one zero: a state that was written and read again may have lost the other.
  number[0] = value + 0;
  lanes.feed(halves[0] as number);
  lanes.feed(halves[1] as number);
};

/** In place of a turn: takes in all of a value, however large it is. */
export const everyTurn = -1;

/** Bytes of a byte string that one turn takes in. */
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

const saltOf = (salt: number, key: string | number): number => {
  lanes.start(salt, typeof key === 'string' ? 1 : 2);
  if (typeof key === 'string') feedText(key);
  else feedNumber(key);
  return lanes.salt;
};

const leafDigest = (value: unknown, salt: number, turn: number): number => {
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

/** Entries of a map that one turn takes in, about. */
const entriesPerTurn = 1024;

/** All maps with equal contents give the same entries at one turn. */
const entriesAt = (map: MapValue<string | number, unknown>, turn: number) =>
  map instanceof PersistentMap && turn !== everyTurn ? map.part(turn, entriesPerTurn) : map;

/**
 * The digest, a natural below 2^52, of that part of `value` whose turn it is: of primitives, byte strings, plain
 * objects, arrays and maps of such values. Maps and byte strings that are small are always taken in as a whole.
 */
export const valueDigest = (value: unknown, turn: number, salt = 0): number => {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return leafDigest(value, salt, turn);
  if (value instanceof MapValue) {
    let sum = leafDigest(`map of ${value.size}`, salt, turn);
    for (const [key, item] of entriesAt(value, turn))
      sum = bothDigests(sum, valueDigest(item, turn, saltOf(salt, key)));
    return sum;
  }
  let sum = leafDigest(Array.isArray(value) ? 'list' : 'fields', salt, turn);
  for (const [name, item] of Object.entries(value)) {
    // A field without a value is none, as in most forms in which a state travels.
    if (item !== undefined) sum = bothDigests(sum, valueDigest(item, turn, saltOf(salt, name)));
  }
  return sum;
};
