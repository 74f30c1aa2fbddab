/**
 * Fingerprints of states: 64 bits in two words (after TLC's, but over values instead of text). Objects are hashed by
 * their own keys in any order, so that equal values have equal fingerprints however they were made.
 */
import { MapValue } from '../../protocol/maps/map-value.js';
import { isPlainObject, type PlainObject, unsupported } from '../../protocol/values/kind.js';

const mixA = (h: number): number => {
  let x = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35);
  return x ^ (x >>> 16);
};

const mixB = (h: number): number => {
  let x = Math.imul(h ^ (h >>> 15), 0x2c1b3c6d);
  x = Math.imul(x ^ (x >>> 12), 0x297a2d39);
  return x ^ (x >>> 15);
};

/** Mixes both words of a key into a hash table index. */
export const spread = (hi: number, lo: number): number => mixA(lo ^ Math.imul(hi, 0x9e3779b1));

interface Words {
  readonly hi: number;
  readonly lo: number;
}

/** The cached hash of an array or an object, and the number of words that went into it. */
interface Known extends Words {
  readonly value: object;
  readonly count: number;
  /** The cached hashes of its items, in order; `undefined` for primitives. */
  readonly items: readonly (Known | undefined)[];
  /** Empty unless the value is a plain object. */
  readonly entries: readonly KnownEntry[];
  /** Only for a map. */
  readonly sum: KnownSum | undefined;
}

type AnyMap = MapValue<string | number, unknown>;

/** The sum of the hashes of a map's entries. */
interface KnownSum extends Words {
  readonly map: AnyMap;
  readonly count: number;
}

/** The hash of an entry, and the intermediate hash after its key. */
interface KnownEntry extends Words {
  readonly key: string;
  readonly item: unknown;
  readonly keyHi: number;
  readonly keyLo: number;
  readonly count: number;
}

/** Each value's hash starts with a tag for its type, so that `1`, `'1'` and `[1]` differ. */
const kinds = {
  ...{ nothing: 1, no: 2, yes: 3, number: 4, text: 5, bigint: 6, bytes: 7, list: 8, map: 9, object: 10 },
  notANumber: 11,
};

/** The initial hash state for an entry. */
const entryHi = 0x3707344a;
const entryLo = 0x299f31d0;

const float = new Float64Array(1);
const floatWords = new Int32Array(float.buffer);

/** Deeper values are not memoized, because the parts that states share are near the top. */
const memoDepthMax = 3;

/** Smaller values are not memoized, because a lookup costs as much as hashing them. */
const memoWordsMin = 100;

/** Beyond this many entries, the memo stays in use only if it averages more than one hit per entry. */
const memoTrial = 1_000;

/** `nearTo` caches parts down to this depth. Deeper values are rehashed whole if they change. */
const learnedDepthMax = 3;

/** Field names and tags recur, so the hashes of short strings are cached, within these limits. */
const knownTextLength = 40;
const knownTextsMax = 10_000;

/**
 * Computes fingerprints into `hi` and `lo`. Values are immutable, so the hashes of shared parts, such as a host's
 * state, are memoized. `fresh` bypasses the memo without clearing it.
 */
export class Fingerprint {
  hi = 0;
  lo = 0;
  readonly #memo = new WeakMap<object, Words>();
  readonly #texts = new Map<string, Words>();
  /** The number of memoized values, and of memo hits. */
  #remembered = 0;
  #met = 0;
  #trusting = true;
  /** Words mixed in so far. */
  #count = 0;
  #near: Known | undefined;

  /** The fingerprint of `value`; throws `UnsupportedValue`. */
  of(value: unknown): void {
    this.hi = 0x243f6a88;
    this.lo = 0x13198a2e;
    this.#value(value, 0, this.#trusting ? this.#near : undefined);
    this.#finish();
  }

  /**
   * Caches the parts of `value`, so that hashing its successors skips identical objects at the same position. This does
   * not change any fingerprint. Throws `UnsupportedValue`.
   */
  nearTo(value: unknown): void {
    this.#near = typeof value === 'object' && value !== null ? this.#learn(value, 0) : undefined;
  }

  /** Fingerprints a list of words, as returned by a model's `key`. */
  ofWords(words: Int32Array): void {
    this.hi = 0x243f6a88;
    this.lo = 0x03707344;
    this.#word(words.length);
    for (let i = 0; i < words.length; i++) this.#word(words[i] as number);
    this.#finish();
  }

  /** Like `of`, but ignores cached hashes, so it detects a state that was mutated in place. */
  fresh(value: unknown): void {
    this.#trusting = false;
    try {
      this.of(value);
    } finally {
      this.#trusting = true;
    }
  }

  #finish(): void {
    const { hi, lo } = this;
    this.hi = mixA(hi ^ Math.imul(lo, 0x9e3779b1));
    this.lo = mixB(lo ^ Math.imul(hi, 0x85ebca77));
  }

  #word(w: number): void {
    this.#count++;
    // One lane is the body of MurmurHash3, the other a multiplication and a finalizer: they have no structure in
    // common.
    const k = Math.imul(w, 0xcc9e2d51);
    const h = this.hi ^ Math.imul((k << 15) | (k >>> 17), 0x1b873593);
    this.hi = (Math.imul((h << 13) | (h >>> 19), 5) + 0xe6546b64) | 0;
    this.lo = mixB(Math.imul(this.lo, 31) + w);
  }

  #value(value: unknown, depth: number, near?: Known): void {
    if (typeof value === 'number') this.#number(value);
    else if (typeof value === 'string') this.#text(kinds.text, value);
    else if (typeof value === 'boolean') this.#word(value ? kinds.yes : kinds.no);
    else if (value === undefined || value === null) this.#word(value === null ? kinds.nothing : -kinds.nothing);
    else if (typeof value === 'bigint') this.#text(kinds.bigint, value.toString(36));
    else if (typeof value !== 'object') throw unsupported(value);
    else this.#shared(value, depth, near);
  }

  /** Equal numbers have equal words (`equalValues`): 0 and -0, and NaN, whose bits depend on where it came from. */
  #number(n: number): void {
    if ((n | 0) === n) {
      this.#word(kinds.number);
      this.#word(n);
      return;
    }
    if (Number.isNaN(n)) {
      this.#word(kinds.notANumber);
      return;
    }
    float[0] = n;
    this.#word(-kinds.number);
    this.#word(floatWords[0] as number);
    this.#word(floatWords[1] as number);
  }

  #text(kind: number, text: string): void {
    const { hi, lo } = this.#texts.get(text) ?? this.#newText(text);
    this.#word(kind);
    this.#word(hi);
    this.#word(lo);
  }

  #newText(text: string): Words {
    const { hi, lo } = this;
    this.hi = 0x082efa98;
    this.lo = 0x4e6c89d1;
    this.#word(text.length);
    for (let i = 0; i < text.length; i++) this.#word(text.charCodeAt(i));
    this.#finish();
    const words = { hi: this.hi, lo: this.lo };
    this.hi = hi;
    this.lo = lo;
    if (text.length <= knownTextLength && this.#texts.size < knownTextsMax) this.#texts.set(text, words);
    return words;
  }

  #bytes(bytes: Uint8Array): void {
    this.#word(kinds.bytes);
    this.#word(bytes.length);
    for (const b of bytes) this.#word(b);
  }

  /** Hashes an object separately and then mixes the result in, so that its hash can be memoized. */
  #shared(value: object, depth: number, near: Known | undefined): void {
    const { hi: outerHi, lo: outerLo } = this;
    if (near !== undefined && near.value === value) {
      this.#count += near.count;
      this.hi = near.hi;
      this.lo = near.lo;
    } else this.#alone(value, depth, near);
    const { hi, lo } = this;
    this.hi = outerHi;
    this.lo = outerLo;
    this.#word(hi);
    this.#word(lo);
  }

  /** Leaves the object's own hash in `hi` and `lo`. */
  #alone(value: object, depth: number, near: Known | undefined): void {
    const isWorthIt = this.#remembered < memoTrial || this.#met > this.#remembered;
    const mayRemember = isWorthIt && depth > 0 && depth <= memoDepthMax && this.#trusting;
    const known = mayRemember && this.#remembered > 0 ? this.#memo.get(value) : undefined;
    if (known !== undefined) {
      this.#met++;
      this.hi = known.hi;
      this.lo = known.lo;
      return;
    }
    const before = this.#count;
    this.hi = 0x452821e6;
    this.lo = 0x38d01377;
    this.#contents(value, depth + 1, near);
    this.#finish();
    if (!mayRemember || this.#count - before < memoWordsMin) return;
    this.#remembered++;
    this.#memo.set(value, { hi: this.hi, lo: this.lo });
  }

  #contents(value: object, depth: number, near: Known | undefined): void {
    if (Array.isArray(value)) {
      this.#word(kinds.list);
      this.#word(value.length);
      for (let i = 0; i < value.length; i++) this.#value(value[i], depth, near?.items[i]);
    } else if (value instanceof Uint8Array) this.#bytes(value);
    else if (value instanceof MapValue) this.#map(value, depth, near?.sum);
    else if (isPlainObject(value)) this.#object(value, depth, near);
    else throw unsupported(value);
  }

  #learn(value: object, depth: number): Known {
    const items: (Known | undefined)[] = [];
    const entries: KnownEntry[] = [];
    const itemOf = (item: unknown): Known | undefined =>
      typeof item === 'object' && item !== null ? this.#learn(item, depth + 1) : undefined;
    const before = this.#count;
    if (depth < learnedDepthMax) {
      if (Array.isArray(value)) for (const item of value) items.push(itemOf(item));
      else if (isPlainObject(value)) {
        for (const key in value) {
          const known = itemOf(value[key]);
          items.push(known);
          entries.push(this.#learnEntry(key, value[key], depth + 1, known));
        }
      }
    }
    const sum = value instanceof MapValue ? this.#sumOf(value, depth + 1) : undefined;
    const near = { value: items, hi: 0, lo: 0, count: 0, items, entries, sum };
    this.#alone(value, depth, near);
    return { ...near, value, hi: this.hi, lo: this.lo, count: this.#count - before };
  }

  #learnEntry(key: string, item: unknown, depth: number, known: Known | undefined): KnownEntry {
    const before = this.#count;
    this.hi = entryHi;
    this.lo = entryLo;
    this.#value(key, depth);
    const { hi: keyHi, lo: keyLo } = this;
    this.#value(item, depth, known);
    this.#finish();
    return { key, item, keyHi, keyLo, hi: this.hi, lo: this.lo, count: this.#count - before };
  }

  #object(value: PlainObject, depth: number, near: Known | undefined): void {
    let size = 0;
    let sumHi = 0;
    let sumLo = 0;
    const { hi, lo } = this;
    for (const key in value) {
      const item = value[key];
      const known = near?.entries[size];
      if (known === undefined || known.key !== key) this.#entry(key, item, depth);
      else if (known.item === item) {
        this.#count += known.count;
        this.hi = known.hi;
        this.lo = known.lo;
      } else {
        this.hi = known.keyHi;
        this.lo = known.keyLo;
        this.#value(item, depth, near?.items[size]);
        this.#finish();
      }
      sumHi = (sumHi + this.hi) | 0;
      sumLo = (sumLo + this.lo) | 0;
      size++;
    }
    this.hi = hi;
    this.lo = lo;
    this.#sum(kinds.object, size, sumHi, sumLo);
  }

  #map(value: AnyMap, depth: number, near: KnownSum | undefined): void {
    const { hi, lo } = this;
    const sum = (near && this.#sumBeside(near, value, depth)) ?? this.#sumOf(value, depth);
    this.hi = hi;
    this.lo = lo;
    this.#sum(kinds.map, value.size, sum.hi, sum.lo);
  }

  #sumOf(map: AnyMap, depth: number): KnownSum {
    let hi = 0;
    let lo = 0;
    const before = this.#count;
    for (const [key, item] of map) {
      this.#entry(key, item, depth);
      hi = (hi + this.hi) | 0;
      lo = (lo + this.lo) | 0;
    }
    return { map, hi, lo, count: this.#count - before };
  }

  /** Corrects the sum of a similar map, such as the packets before a step. `undefined` if that would not be cheaper. */
  #sumBeside(near: KnownSum, map: AnyMap, depth: number): Words | undefined {
    const changed = map === near.map ? [] : map.diff(near.map);
    if (2 * changed.length > map.size) return undefined;
    let { hi, lo } = near;
    if (changed.length > 0) this.#count += near.count;
    const add = (sign: 1 | -1, key: string | number, item: unknown): void => {
      if (item === undefined) return;
      this.#entry(key, item, depth);
      hi = (hi + sign * this.hi) | 0;
      lo = (lo + sign * this.lo) | 0;
    };
    for (const key of changed) {
      add(-1, key, near.map.get(key));
      add(1, key, map.get(key));
    }
    return { hi, lo };
  }

  /** Hashes one entry. Callers sum the results, so the order of entries does not matter. */
  #entry(key: string | number, item: unknown, depth: number): void {
    this.hi = entryHi;
    this.lo = entryLo;
    this.#value(key, depth);
    this.#value(item, depth);
    this.#finish();
  }

  #sum(kind: number, size: number, sumHi: number, sumLo: number): void {
    this.#word(kind);
    this.#word(size);
    this.#word(sumHi);
    this.#word(sumLo);
  }
}

/**
 * The chance that two of `distinct` states share a fingerprint, so that one of them was missed: the birthday bound for
 * 64 bits that are taken as random. The result is capped at 1, and is 0 for exact keys.
 */
export const collisionProbability = (distinct: number, exact: boolean): number =>
  exact ? 0 : Math.min(1, (distinct * (distinct - 1)) / 2 ** 65);
