/** Generates states of every storable form, and later versions that share parts with them. */
import type { Random } from '../../src/platform/random.js';
import { MapValue } from '../../src/protocol/maps/map-value.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';

const names = ['__proto__', 'constructor', 'length', '', '0', '7', '-1', 'b', 'a', '\uD800', '\uFEFFx'];
const keys = [...names, 0, 1, 31, 32, 2 ** 32, 2 ** 53 - 1];
const numbers = [0, -0, 0, -0, 1, 2, -1, -2, -3, Number.NaN, Infinity, -Infinity, 0.1, 5e-324, 2 ** 32, -(2 ** 53)];
const scalars = [...numbers, null, undefined, true, false, 0n, -(2n ** 64n), ...names];
const characters = ['a', 'b', 'é', '€', '😀', '\uD800', '\uDC00', '\uFEFF', '\0'];

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

export class ChangingStates {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.int(0, items.length - 1)] as T;
  }

  #list<T>(lengthMax: number, item: () => T): T[] {
    return Array.from({ length: this.#random.int(0, lengthMax) }, item);
  }

  #text(): string {
    const text = this.#list(this.#pick([3, 40, 200]), () => this.#pick(characters)).join('');
    return this.#random.chance(0.01) ? text.padEnd(70_000, `${text}.`) : text;
  }

  #bytes(): Uint8Array {
    return new Uint8Array(Buffer.from(this.#text(), 'utf16le'));
  }

  #object(entries: readonly (readonly [string, unknown])[], isBare: boolean): object {
    return Object.setPrototypeOf(Object.fromEntries(entries), isBare ? null : Object.prototype);
  }

  #map(entries: readonly (readonly [string | number, unknown])[]): unknown {
    return this.#random.chance(0.5)
      ? PersistentMap.of(entries.map(([key, value]) => [key, value ?? null]))
      : OrderedMap.of(entries.map(([key, value]) => [String(key), value ?? null]));
  }

  /** A value that nests at most `depth` levels. */
  value(depth = 3): unknown {
    const inner = (): unknown => this.value(depth - 1);
    const leaves = [() => this.#pick(scalars), () => this.#pick(scalars), () => this.#text(), () => this.#bytes()];
    const containers = [
      () => this.#list(6, inner),
      () => this.#list(300, () => (this.#random.chance(0.2) ? { n: this.#pick(numbers) } : this.#pick([0, 1, -0]))),
      () => this.#list(60, () => this.#pick([true, false, undefined])),
      () => this.#list(40, () => ({ id: this.#random.int(0, 50), tags: [this.#pick(scalars)] })),
      () => this.#withHoles(this.#list(6, inner)),
      () =>
        this.#object(
          this.#list(6, () => [this.#pick(names), inner()]),
          this.#random.chance(0.3),
        ),
      () => this.#map(this.#list(6, () => [this.#pick(keys), inner()])),
      () => this.#map(this.#list(100, () => [this.#random.int(0, 2000), this.#pick(numbers)])),
    ];
    return this.#pick(depth > 0 && this.#random.chance(0.8) ? containers : leaves)();
  }

  #withHoles(items: unknown[]): unknown[] {
    items.length += this.#random.int(0, 2);
    for (const i of items.keys()) if (this.#random.chance(0.3)) delete items[i];
    return items;
  }

  /** Removes, inserts, repeats, reorders or changes some of `items`. */
  #edited<T>(items: readonly T[], fresh: () => T, changed: (item: T) => T): T[] {
    const at = this.#random.int(0, items.length);
    const other = this.#random.int(0, items.length);
    const share = this.#pick([0.05, 0.5, 1]);
    const edited = this.#pick([
      () => items.slice(0, at).concat(this.#list(3, fresh), items.slice(at + this.#random.int(0, 2))),
      () => items.slice(0, at).concat(items.slice(other)),
      () => items.slice(at).concat(items.slice(0, at)),
      () => items.slice(1).concat([fresh()]),
      () => items.filter(() => !this.#random.chance(share * 0.8)),
      () => items.slice().reverse(),
      () => items.map((item) => (this.#random.chance(share) ? changed(item) : item)),
      () => items.map((item, i) => (i === at % items.length ? changed(item) : item)),
    ])();
    return this.#random.chance(0.3) ? this.#edited(edited, fresh, changed) : edited;
  }

  #editedEntries<K>(entries: readonly (readonly [K, unknown])[], choices: readonly K[]): (readonly [K, unknown])[] {
    return this.#edited(
      entries,
      () => [this.#pick(choices), this.value(1)],
      ([key, value]) =>
        this.#pick<() => readonly [K, unknown]>([
          () => [key, this.changed(value)],
          () => [key, this.changed(value)],
          () => [this.#pick(choices), value],
          () => [key, this.#pick(entries)[1]],
        ])(),
    );
  }

  #changedMap(map: PersistentMap<string | number, unknown>): unknown {
    const entries = new Map(
      map.size === 0 ? [] : this.#editedEntries([...map], map instanceof OrderedMap ? names : keys),
    );
    if (this.#random.chance(0.1)) return this.#map([...entries]);
    return map.withMutations((draft) => {
      for (const key of map.keys()) if (!entries.has(key)) draft.delete(key);
      for (const [key, value] of entries) draft.set(key, value ?? null);
    });
  }

  #changedText(text: string): string {
    // Long replacements for the pieces of a long text would make it grow exponentially.
    const fresh = (): string => this.#text().slice(0, 50);
    return this.#edited(text.match(/.{1,37}/gs) ?? [], fresh, fresh).join('');
  }

  /** A later version of `value`. It may have one object in several places. */
  changed(value: unknown): unknown {
    if (this.#random.chance(0.05)) return this.value(2);
    if (value === 0) return -value;
    if (typeof value === 'string') return this.#changedText(value);
    if (!isObject(value)) return this.#pick(scalars);
    if (value instanceof Uint8Array)
      return new Uint8Array(Buffer.from(this.#changedText(Buffer.from(value).toString('latin1')), 'latin1'));
    if (value instanceof MapValue) return this.#changedMap(value as PersistentMap<string | number, unknown>);
    if (this.#random.chance(0.1)) return treeOf(value);
    if (Array.isArray(value)) {
      const items = this.#edited<unknown>(
        this.#random.chance(0.2) ? value.map(treeOf) : value,
        () => this.value(1),
        (item) => this.changed(item),
      );
      return this.#random.chance(0.1) ? this.#withHoles(items) : items;
    }
    const entries = Object.entries(value);
    const isBare = (Object.getPrototypeOf(value) === null) !== this.#random.chance(0.1);
    return this.#object(entries.length === 0 ? [['a', undefined]] : this.#editedEntries(entries, names), isBare);
  }
}

/** An exact copy, in which an object that had several places has become several objects. */
export const treeOf = (value: unknown): unknown => {
  if (!isObject(value)) return value;
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (Array.isArray(value)) return value.map(treeOf);
  const entries = (value instanceof MapValue ? [...value] : Object.entries(value)).map(
    ([key, part]) => [key, treeOf(part)] as [string, unknown],
  );
  if (value instanceof MapValue)
    return value instanceof OrderedMap ? OrderedMap.of(entries) : PersistentMap.of(entries);
  return Object.setPrototypeOf(Object.fromEntries(entries), Object.getPrototypeOf(value));
};
