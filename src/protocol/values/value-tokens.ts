/**
 * Protocol values as a flat sequence of MessagePack tokens (src/FORMATS.md), which can be cut into blocks anywhere.
 * msgpackr sees only scalars and short lists of numbers. It would change a field named `__proto__` or a lone surrogate,
 * and it recurses.
 */

import { BytesMap } from '../maps/bytes-map.js';
import { MapValue } from '../maps/map-value.js';
import { OrderedMap } from '../maps/ordered-map.js';
import { PersistentMap } from '../maps/persistent-map.js';
import { hasHoles, hole, isStoredBare, isStoredSparse, itemsWithHoles, madeBare, withHoles } from './exact-forms.js';
import { isPlainObject, unsupported } from './kind.js';

/** Provides the memory for a byte string. */
export type Allocate = (length: number) => Uint8Array;

/** The token `[kind, count]` starts a value that is no MessagePack scalar. Unless noted, `count` values follow it. */
const kinds = {
  array: 0,
  /** The names of its fields, and then their values. */
  object: 1,
  /** The values of an object. `count` is the slot of an earlier object's names. */
  sameFields: 2,
  /** Keys and values in turn. */
  map: 3,
  ordered: 4,
  /** The parts of a long string. */
  text: 5,
  /** The parts of a long byte string, whose length is `count`. */
  bytes: 6,
  /** One byte string, for text that UTF-8 would change. */
  utf16: 7,
  /** One string of digits. */
  bigint: 8,
  undefined: 9,
  /** The names and values, in turn, of an object without a prototype. */
  bare: 10,
  /** An `array` that has holes. */
  sparse: 11,
  hole: 12,
  negativeZero: 13,
} as const;

/** The longest string or byte string in one token. */
const partLengthMax = 1 << 16;

/** An upper bound on the size of any other token. */
const tokenBytesMax = 12;

/** Each `object` with at most `rememberedFieldsMax` fields stores its names in the next of these slots, in a ring. */
const slotCount = 64;
const rememberedFieldsMax = 64;

/** A UTF-8 decoder drops this at the start of a string. */
const byteOrderMark = '\uFEFF';

const areSame = (known: readonly string[] | undefined, names: readonly string[]): boolean => {
  if (known?.length !== names.length) return false;
  for (let i = 0; i < names.length; i++) if (known[i] !== names[i]) return false;
  return true;
};

/** The field names of recent objects. The writer and the reader fill theirs alike. */
class Slots {
  readonly names: (readonly string[])[] = [];
  #next = 0;
  #found = 0;

  remember(names: readonly string[]): void {
    if (names.length <= rememberedFieldsMax) this.names[this.#next++ % slotCount] = names;
  }

  /** -1 if no slot has these names. */
  find(names: readonly string[]): number {
    // Most records of a map have the fields of the previous one.
    if (areSame(this.names[this.#found], names)) return this.#found;
    const slot = this.names.findIndex((known) => areSame(known, names));
    if (slot >= 0) this.#found = slot;
    return slot;
  }
}

function* partsOf(whole: string | Uint8Array): Generator<readonly unknown[]> {
  for (let at = 0; at < whole.length; at += partLengthMax)
    yield [typeof whole === 'string' ? whole.slice(at, at + partLengthMax) : whole.subarray(at, at + partLengthMax)];
}

/** The values that remain in a container: those of `items` from `at` on, and then those of each list in `more`. */
interface Remaining {
  items: readonly unknown[];
  at: number;
  readonly more: Iterator<readonly unknown[]> | undefined;
  readonly outer: Remaining | undefined;
}

const none: readonly unknown[] = [];

export interface TokenOptions {
  /** Keeps -0, all holes and all missing prototypes. By default, only the forms that exact-forms.ts has registered. */
  readonly isExact?: boolean;
  /** Wraps a byte string for the encoder. */
  readonly bytesToken?: (bytes: Uint8Array) => unknown;
}

/** Turns values into tokens. Equal values give equal tokens, if their objects list their fields in the same order. */
export class TokenWriter {
  #tokens: unknown[] = [];
  /** About the encoded size of the tokens. A character counts as one byte, and may take three. */
  #bytes = 0;
  #remaining: Remaining | undefined;
  readonly #slots = new Slots();
  readonly #isExact: boolean;
  readonly #bytesToken: TokenOptions['bytesToken'];

  /** Writes the values of each of `lists`, which must not change until then. */
  constructor(lists: Iterator<readonly unknown[]>, { isExact = false, bytesToken }: TokenOptions = {}) {
    this.#isExact = isExact;
    this.#bytesToken = bytesToken;
    this.#remaining = { items: none, at: 0, more: lists, outer: undefined };
  }

  get isDone(): boolean {
    return this.#remaining === undefined;
  }

  /** The next tokens, which exceed `bytes` by at most one token. Throws for a value of an unsupported type. */
  take(bytes: number): readonly unknown[] {
    this.#tokens = [];
    this.#bytes = 0;
    for (let open = this.#remaining; open !== undefined && this.#bytes < bytes; open = this.#remaining) {
      if (open.at < open.items.length) {
        this.#add(open.items[open.at++]);
        continue;
      }
      const items: readonly unknown[] | undefined = open.more?.next().value;
      if (items === undefined) this.#remaining = open.outer;
      else {
        open.items = items;
        open.at = 0;
      }
    }
    return this.#tokens;
  }

  #push(token: unknown, length = 0): void {
    this.#tokens.push(token);
    this.#bytes += tokenBytesMax + length;
  }

  #start(kind: number, count: number, items: readonly unknown[], more?: Iterator<readonly unknown[]>): void {
    this.#push([kind, count]);
    this.#remaining = { items, at: 0, more, outer: this.#remaining };
  }

  #add(value: unknown): void {
    if (typeof value === 'string') this.#addText(value);
    else if (this.#isExact && Object.is(value, -0)) this.#push([kinds.negativeZero, 0]);
    // The sign of zero and the bits of a NaN do not count in a comparison of states.
    else if (typeof value === 'number') this.#push(Number.isNaN(value) ? Number.NaN : value + 0);
    else if (typeof value === 'boolean' || value === null) this.#push(value);
    else if (typeof value === 'object') this.#addObject(value);
    else if (typeof value === 'bigint') this.#start(kinds.bigint, 1, [String(value)]);
    else if (value === undefined) this.#push([kinds.undefined, 0]);
    else if (value === hole) this.#push([kinds.hole, 0]);
    else throw unsupported(value);
  }

  #addText(text: string): void {
    if (text.length > partLengthMax)
      this.#start(kinds.text, Math.ceil(text.length / partLengthMax), none, partsOf(text));
    else if (text.startsWith(byteOrderMark) || !text.isWellFormed())
      this.#start(kinds.utf16, 1, [Buffer.from(text, 'utf16le')]);
    else this.#push(text, text.length);
  }

  #addObject(value: object): void {
    if (value instanceof Uint8Array) {
      if (value.length > partLengthMax) this.#start(kinds.bytes, value.length, none, partsOf(value));
      else this.#push(this.#bytesToken?.(value) ?? value, value.length);
    } else if (Array.isArray(value)) {
      const isSparse = this.#isExact ? hasHoles(value) : isStoredSparse(value);
      this.#start(isSparse ? kinds.sparse : kinds.array, value.length, isSparse ? itemsWithHoles(value) : value);
    } else if (value instanceof MapValue)
      this.#start(
        value instanceof OrderedMap ? kinds.ordered : kinds.map,
        2 * value.size,
        none,
        BytesMap.borrowed(value)[Symbol.iterator](),
      );
    else if (this.#isExact ? Object.getPrototypeOf(value) === null : isStoredBare(value)) {
      const items = Object.entries(value).flat();
      this.#start(kinds.bare, items.length, items);
    } else if (isPlainObject(value)) {
      const names = Object.keys(value);
      const values = Object.values(value);
      const slot = this.#slots.find(names);
      if (slot >= 0) this.#start(kinds.sameFields, slot, values);
      else {
        this.#slots.remember(names);
        this.#start(kinds.object, 2 * names.length, [...names, ...values]);
      }
    } else throw unsupported(value);
  }
}

const invalid = (what: string): never => {
  throw new SyntaxError(`invalid ${what}`);
};

const objectOf = (names: readonly string[], values: readonly unknown[]): object => {
  // An assignment would set the prototype.
  if (names.includes('__proto__')) return Object.fromEntries(names.map((name, i) => [name, values[i]]));
  const object: Record<string, unknown> = {};
  for (let i = 0; i < names.length; i++) object[names[i] as string] = values[i];
  return object;
};

function* pairsIn(items: readonly unknown[]): Generator<readonly [string, unknown]> {
  for (let i = 0; i < items.length; i += 2) yield [items[i] as string, items[i + 1]];
}

/** A container whose items are being read. */
interface Frame {
  readonly kind: number;
  readonly length: number;
  readonly items: unknown[];
  /** The names of an object's fields, once they are known. */
  readonly names: readonly string[] | undefined;
  readonly outer: Frame | undefined;
}

const closed = ({ kind, items, names, outer }: Frame): unknown => {
  if (names !== undefined) return objectOf(names, items);
  switch (kind) {
    case kinds.array:
      // The copy has no spare capacity.
      return items.slice();
    case kinds.sparse:
      return withHoles(items.slice());
    case kinds.hole:
      return outer?.kind === kinds.sparse ? hole : invalid('hole');
    case kinds.bare:
      return madeBare(Object.fromEntries(pairsIn(items)));
    case kinds.map:
      return PersistentMap.of(pairsIn(items));
    case kinds.ordered:
      return OrderedMap.of(pairsIn(items));
    case kinds.text:
      return items.join('');
    case kinds.utf16:
      return Buffer.from(items[0] as Uint8Array).toString('utf16le');
    case kinds.bigint:
      return BigInt(items[0] as string);
    case kinds.negativeZero:
      return -0;
    case kinds.undefined:
      return undefined;
    default:
      return invalid('kind of token');
  }
};

/** Turns tokens into values. Its methods throw if the tokens are invalid. */
export class TokenReader {
  /** The tokens of the next block. Their byte strings are valid until the next call. Throws if there is none. */
  readonly #nextBlock: () => readonly unknown[];
  /** No count may exceed this. */
  readonly #countMax: number;
  readonly #slots = new Slots();
  #tokens: readonly unknown[] = [];
  #at = 0;

  constructor(nextBlock: () => readonly unknown[], countMax: number) {
    this.#nextBlock = nextBlock;
    this.#countMax = countMax;
  }

  /** Whether the current block has no more tokens. */
  get isAtBlockEnd(): boolean {
    return this.#at === this.#tokens.length;
  }

  /** Reads a value. It uses no recursion, so that any state that could be written can be read. */
  value(allocate: Allocate): unknown {
    let frame: Frame | undefined;
    for (;;) {
      let value: unknown;
      if (frame !== undefined && frame.items.length >= frame.length) {
        value = closed(frame);
        frame = frame.outer;
      } else {
        value = this.#next();
        if (value instanceof Uint8Array) {
          const bytes = allocate(value.length);
          bytes.set(value);
          value = bytes;
        } else if (Array.isArray(value)) {
          if (value[0] !== kinds.bytes) {
            frame = this.#frame(value[0], this.#checked(value[1]), frame);
            continue;
          }
          value = this.#longBytes(this.#checked(value[1]));
        } else if (typeof value === 'object' && value !== null) invalid('token');
      }
      if (frame === undefined) return value;
      frame.items.push(value);
    }
  }

  #next(): unknown {
    while (this.isAtBlockEnd) {
      this.#tokens = this.#nextBlock();
      this.#at = 0;
    }
    return this.#tokens[this.#at++];
  }

  #checked(count: unknown): number {
    const isValid = typeof count === 'number' && Number.isInteger(count) && count >= 0 && count <= this.#countMax;
    return isValid ? count : invalid('count');
  }

  #frame(kind: number, count: number, outer: Frame | undefined): Frame {
    let names: readonly string[] | undefined;
    if (kind === kinds.sameFields) names = this.#slots.names[count] ?? invalid('slot');
    else if (kind === kinds.object) names = this.#names(count / 2);
    return { kind, length: names?.length ?? count, items: [], names, outer };
  }

  #names(count: number): readonly string[] {
    const names: string[] = [];
    while (names.length < count) {
      const name = this.value((length) => new Uint8Array(length));
      names.push(typeof name === 'string' ? name : invalid('name of a field'));
    }
    this.#slots.remember(names);
    return names;
  }

  #longBytes(length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    for (let at = 0; at < length;) {
      const part = this.#next();
      if (!(part instanceof Uint8Array)) return invalid('part of a byte string');
      bytes.set(part, at);
      at += part.length;
    }
    return bytes;
  }
}
