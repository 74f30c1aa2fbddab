/** Executes the instructions of a patch. */
import { MapValue } from '../../maps/map-value.js';
import { OrderedMap } from '../../maps/ordered-map.js';
import { type MapKey, PersistentMap } from '../../maps/persistent-map.js';
import { madeBare, withHoles } from '../exact-forms.js';
import { isRecord, type PlainObject } from '../kind.js';
import type { Allocate, TokenReader } from '../value-tokens.js';
import { codes, itemsOf, steps } from './instructions.js';

type AnyMap = MapValue<MapKey, unknown>;

/** A byte string in a user's state has a buffer of its own. */
const allocate: Allocate = (length) => new Uint8Array(length);

const expected = (what: string): never => {
  throw new SyntaxError(`expected ${what}`);
};

const isString = (value: unknown): value is string => typeof value === 'string';
const isBytes = (value: unknown): value is Uint8Array => value instanceof Uint8Array;

/** `value`, if it is a whole number below `end`. */
const below = (end: number, value: unknown): number =>
  typeof value === 'number' && Number.isInteger(value) && value >= 0 && value < end
    ? value
    : expected(`a whole number below ${end}`);

const ownField = (fields: PlainObject, name: string): unknown =>
  Object.hasOwn(fields, name) ? fields[name] : undefined;

/** A slice would keep all of the earlier string in memory, which no quota counts. */
const joinedText = (parts: readonly string[]): string =>
  parts.length === 1 ? structuredClone(parts[0] as string) : parts.join('');

const joinedBytes = (parts: readonly Uint8Array[]): Uint8Array => {
  const bytes = allocate(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
};

/** Its methods throw if an instruction is invalid, or does not fit its source. */
export class PatchReader {
  readonly #tokens: TokenReader;

  constructor(tokens: TokenReader) {
    this.#tokens = tokens;
  }

  /** Executes the next instruction on `source`. */
  read(source: unknown, code = this.#next()): unknown {
    switch (code) {
      case codes.same:
        return source;
      case codes.value:
        return this.#next();
      case codes.array:
        return this.#array(Array.isArray(source) ? itemsOf(source) : expected('an array'));
      case codes.text: {
        const text = isString(source) ? source : expected('a string');
        return joinedText(this.#parts(text.length, isString, (from, to) => text.slice(from, to)));
      }
      case codes.bytes: {
        const bytes = isBytes(source) ? source : expected('a byte string');
        return joinedBytes(this.#parts(bytes.length, isBytes, (from, to) => bytes.subarray(from, to)));
      }
      case codes.object:
      case codes.bare: {
        const fields = this.#fields(isRecord(source) ? source : expected('an object'));
        return code === codes.bare ? madeBare(fields) : fields;
      }
      case codes.map:
      case codes.newMap:
      case codes.newOrdered:
        return this.#map(source instanceof MapValue ? source : expected('a map'), code);
      default:
        return expected('an instruction');
    }
  }

  #next(): unknown {
    return this.#tokens.value(allocate);
  }

  /** The position of a run of `length` items in a source of `sourceLength`. */
  #runStart(length: unknown, sourceLength: number): number {
    return below(sourceLength - below(sourceLength + 1, length) + 1, this.#next());
  }

  #array(source: readonly unknown[]): readonly unknown[] {
    const items: unknown[] = [];
    for (let step = this.#next(); step !== steps.end; step = this.#next()) {
      if (step === steps.change) items.push(this.read(source[below(source.length, this.#next())]));
      else if (step === steps.insert) {
        const added = this.#next();
        for (const item of Array.isArray(added) ? itemsOf(added) : expected('new items')) items.push(item);
      } else {
        const from = this.#runStart(step, source.length);
        for (let at = from, end = from + (step as number); at < end; at++) items.push(source[at]);
      }
    }
    // The slice has no spare capacity.
    return withHoles(items.slice());
  }

  #parts<T>(length: number, isPart: (value: unknown) => value is T, slice: (from: number, to: number) => T): T[] {
    const parts: T[] = [];
    for (let step = this.#next(); step !== steps.end; step = this.#next()) {
      if (step === steps.insert) {
        const added = this.#next();
        parts.push(isPart(added) ? added : expected('new characters or bytes'));
      } else {
        const from = this.#runStart(step, length);
        parts.push(slice(from, from + (step as number)));
      }
    }
    return parts;
  }

  #fields(source: PlainObject): object {
    const oldNames = Object.keys(source);
    const names = this.read(oldNames);
    if (!Array.isArray(names) || (names !== oldNames && !names.every(isString))) return expected('names of fields');
    // Both define `__proto__` as an own field, so the assignment below never sets the prototype.
    const fields: Record<string, unknown> =
      names === oldNames ? { ...source } : Object.fromEntries(names.map((name) => [name, ownField(source, name)]));
    for (let index = this.#next(); index !== steps.end; index = this.#next()) {
      const name: string = names[below(names.length, index)];
      const code = this.#next();
      fields[name] = code === codes.moved ? ownField(source, String(this.#key())) : this.read(fields[name], code);
    }
    return fields;
  }

  #key(): MapKey {
    const key = this.#next();
    return typeof key === 'string' || typeof key === 'number' ? key : expected('a key');
  }

  #map(source: AnyMap, code: number): AnyMap {
    const base = code === codes.map ? source : code === codes.newMap ? PersistentMap.empty() : OrderedMap.empty();
    if (!(base instanceof PersistentMap || base instanceof OrderedMap)) return expected('a map that can be edited');
    const count = below(Number.MAX_SAFE_INTEGER, this.#next());
    return (base as PersistentMap<MapKey, unknown>).withMutations((draft) => {
      for (let i = 0; i < count; i++) {
        const key = this.#key();
        if (typeof key !== 'string' && base instanceof OrderedMap) expected('a string as the key of an OrderedMap');
        const inner = this.#next();
        // A new value needs no lookup.
        const old = inner === codes.value ? undefined : source.get(inner === codes.moved ? this.#key() : key);
        const value = inner === codes.moved ? old : this.read(old, inner);
        if (value === undefined) draft.delete(key);
        else draft.set(key, value);
      }
    });
  }
}
