/**
 * The structure that both encodings of a state file share. A file has the state's shape first, and then the entries of
 * each map, so that it can be streamed.
 */

import { BytePool } from '../../network/codec/byte-pool.js';
import { latin1Of } from '../../platform/byte-text.js';
import { BytesMap, stringBytesMax } from '../../protocol/maps/bytes-map.js';
import { MapValue } from '../../protocol/maps/map-value.js';
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { type MapKey, PersistentMap } from '../../protocol/maps/persistent-map.js';
import { SharedOrderedMap } from '../../protocol/maps/shared-ordered-map.js';
import { isStoredBare } from '../../protocol/values/exact-forms.js';
import { isPlainObject, type PlainObject } from '../../protocol/values/kind.js';
import type { Allocate } from '../../protocol/values/value-tokens.js';
import { withStoreCopies } from './store-models.js';

/** A state's structure. Each map that is not inside an array or another map is replaced by a number. */
export type Shape =
  | { readonly fields: Readonly<Record<string, Shape>> }
  | { readonly map: number; readonly ordered: boolean }
  | { readonly plain: unknown };

/** What precedes the entries. `content` is the `contentDigest` of the state, in a file that `writeVerifiable` wrote. */
export interface Front {
  readonly head: unknown;
  readonly content?: number | undefined;
  readonly shape: Shape;
}

export type AnyMap = MapValue<MapKey, unknown>;

/** Appends the maps of `value` to `maps`. */
export const shapeOf = (value: unknown, maps: AnyMap[]): Shape => {
  if (value instanceof MapValue) return { map: maps.push(value) - 1, ordered: value instanceof OrderedMap };
  if (typeof value !== 'object' || value === null || !isPlainObject(value) || isStoredBare(value))
    return { plain: value };
  return { fields: Object.fromEntries(Object.entries(value).map(([name, field]) => [name, shapeOf(field, maps)])) };
};

const shapeAt = (shape: Shape | undefined, path: readonly string[]): Shape | undefined =>
  path.reduce((at, name) => (at !== undefined && 'fields' in at ? at.fields[name] : undefined), shape);

const mapsIn = (shape: Shape | undefined): readonly number[] => {
  if (shape === undefined || 'plain' in shape) return [];
  return 'map' in shape ? [shape.map] : Object.values(shape.fields).flatMap(mapsIn);
};

/** The numbers in the fields of a state, down to `depth`. */
export const numbersIn = (shape: Shape, depth: number): unknown => {
  if ('plain' in shape) return typeof shape.plain === 'number' ? shape.plain : undefined;
  if ('map' in shape || depth === 0) return undefined;
  return Object.fromEntries(Object.entries(shape.fields).map(([name, part]) => [name, numbersIn(part, depth - 1)]));
};

/** A longer byte string gets its own memory. */
const sharedBytesMax = 512;

/** Entries enter a trie in batches, so that a full store needs no second list of them while it loads. */
const waitingMax = 1024;

/** Collects the entries of a map. A store's small values are packed into strings at once, so that they die young. */
export class MapBuilder {
  readonly #isOrdered: boolean;
  /** A map of the class to build, which the file does not record. */
  readonly #model: unknown;
  readonly #packer: SharedOrderedMap<unknown> | undefined;
  /** The entries of an unordered map, without those that wait in `#keys` and `#values`. */
  #map = PersistentMap.empty<MapKey, unknown>();
  #keys: MapKey[] = [];
  #values: unknown[] = [];
  #holdsBytes: boolean;
  /** Provides the memory for the byte strings of a value that is passed to `add`. */
  readonly allocate: Allocate;

  constructor(isOrdered: boolean, model: unknown, allocate: Allocate) {
    this.#isOrdered = isOrdered;
    this.#model = model;
    this.#packer = isOrdered && model instanceof SharedOrderedMap && model.packing !== undefined ? model : undefined;
    this.#holdsBytes = !isOrdered && model instanceof BytesMap;
    // Bytes that are packed become garbage, so they must not share a block with bytes that stay.
    const garbage = new BytePool();
    this.allocate = (length) => {
      if (length <= stringBytesMax && (this.#holdsBytes || this.#packer !== undefined)) return garbage.take(length);
      return length <= sharedBytesMax ? allocate(length) : new Uint8Array(length);
    };
  }

  add(key: MapKey, value: unknown): void {
    let stored = value;
    if (this.#packer !== undefined) {
      if (typeof value === 'string') throw new TypeError('a packed map holds records');
      stored = this.#packer.toStored(key as string, value);
    } else if (this.#holdsBytes) {
      if (typeof key !== 'string' || !(value instanceof Uint8Array)) this.#unpackBytes();
      else if (value.length <= stringBytesMax) stored = latin1Of(value);
    }
    this.#push(key, stored);
  }

  /** Adds a copy of `bytes` from `start` up to `end`. */
  addBytes(key: string, bytes: Uint8Array, start: number, end: number): void {
    if (this.#holdsBytes && end - start <= stringBytesMax) this.#push(key, latin1Of(bytes, start, end));
    else {
      const copy = this.allocate(end - start);
      copy.set(bytes.subarray(start, end));
      this.add(key, copy);
    }
  }

  #push(key: MapKey, stored: unknown): void {
    this.#keys.push(key);
    this.#values.push(stored);
    if (!this.#isOrdered && this.#keys.length === waitingMax) this.#insertWaiting();
  }

  #insertWaiting(): void {
    this.#map = this.#map.withMutations((draft) => {
      for (let i = 0; i < this.#keys.length; i++) draft.set(this.#keys[i] as MapKey, this.#values[i]);
    });
    this.#keys = [];
    this.#values = [];
  }

  /** An earlier version of the system kept something other than byte strings in this field. */
  #unpackBytes(): void {
    this.#holdsBytes = false;
    this.#insertWaiting();
    this.#map = PersistentMap.mapValues(this.#map, (value) =>
      typeof value === 'string' ? new Uint8Array(Buffer.from(value, 'latin1')) : value,
    );
  }

  *#entries(): Generator<readonly [string, unknown]> {
    for (let i = 0; i < this.#keys.length; i++) yield [this.#keys[i] as string, this.#values[i]];
  }

  build(): unknown {
    if (!this.#isOrdered) {
      this.#insertWaiting();
      return this.#holdsBytes ? new BytesMap(this.#map as PersistentMap<string, string | Uint8Array>) : this.#map;
    }
    const map = OrderedMap.of(this.#entries());
    if (this.#packer !== undefined) return this.#packer.withStored(map);
    return this.#model instanceof SharedOrderedMap ? new SharedOrderedMap(map) : map;
  }
}

/** Assembles the state of a file. See `readSnapshot` for `allocate`, `model` and `omitted`. */
export class StateBuilder {
  readonly front: Front;
  /** By their numbers. */
  readonly maps: MapBuilder[] = [];
  /** The numbers of the maps that stay empty. */
  readonly skipped: ReadonlySet<number>;

  constructor(front: Front, allocate: Allocate, model: unknown, omitted: readonly (readonly string[])[]) {
    this.front = front;
    this.skipped = new Set(omitted.flatMap((fields) => mapsIn(shapeAt(front.shape, fields))));
    this.#startMaps(front.shape, withStoreCopies(front.shape, model), allocate);
  }

  #startMaps(shape: Shape, model: unknown, allocate: Allocate): void {
    if ('map' in shape) this.maps[shape.map] = new MapBuilder(shape.ordered, model, allocate);
    if (!('fields' in shape)) return;
    const models = model as PlainObject | null | undefined;
    for (const [name, part] of Object.entries(shape.fields)) this.#startMaps(part, models?.[name], allocate);
  }

  /** `decode` converts the `plain` parts of the shape. */
  build(decode: (plain: unknown) => unknown, shape = this.front.shape): unknown {
    if ('plain' in shape) return decode(shape.plain);
    if ('map' in shape) return (this.maps[shape.map] as MapBuilder).build();
    return Object.fromEntries(Object.entries(shape.fields).map(([name, part]) => [name, this.build(decode, part)]));
  }
}
