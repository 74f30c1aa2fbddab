/**
 * Selects the part of a state that replicas compare in one round, or "turn". Its size is bounded, and successive turns
 * cover the whole state.
 */
import { MapValue } from '../maps/map-value.js';
import { OrderedMap } from '../maps/ordered-map.js';
import { PersistentMap } from '../maps/persistent-map.js';
import type { PlainObject } from './kind.js';

/** About how many values a sample holds. */
const valuesPerTurn = 2048;

/** The target budget per sampled entry, so that a typical record is compared whole. Nested containers may get less. */
const valuesPerEntry = 8;

const charactersPerValue = 32;

/** Selects the window of `length` positions for `turn`. `innerTurn` counts how often it was selected before. */
const windowOf = (size: number, length: number, turn: number): readonly [from: number, innerTurn: number] => {
  const windows = Math.max(1, Math.ceil(size / length));
  return [(turn % windows) * length, Math.floor(turn / windows)];
};

type Chosen = readonly [size: number, entries: readonly (readonly [string | number, unknown])[], innerTurn: number];

const chosenIn = (container: object, length: number, turn: number): Chosen => {
  if (container instanceof PersistentMap) {
    // `part` selects entries by the low bits of `turn`, so an entry is always sampled with the same low bits. Hash the
    // turn for its contents, or a nested map could be sampled at the same part every time.
    const innerTurn = container.size <= length ? turn : Math.imul(turn, 0x9e3779b1) >>> 8;
    return [container.size, [...container.part(turn, length)], innerTurn];
  }
  if (container instanceof OrderedMap) {
    const [from, innerTurn] = windowOf(container.size, length, turn);
    const entries: (readonly [string, unknown])[] = [];
    for (const entry of container.entriesFrom(container.keyAt(from) ?? '')) if (entries.push(entry) === length) break;
    return [container.size, entries, innerTurn];
  }
  if (container instanceof MapValue) return chosenIn(PersistentMap.of(container), length, turn);
  if (Array.isArray(container)) {
    const [from, innerTurn] = windowOf(container.length, length, turn);
    return [container.length, [...container.slice(from, from + length).entries()], innerTurn];
  }
  const fields = container as PlainObject;
  const names = Object.keys(fields).filter((name) => fields[name] !== undefined);
  const [from, innerTurn] = windowOf(names.length, length, turn);
  const chosen = names.sort().slice(from, from + length);
  return [names.length, chosen.map((name) => [name, fields[name]]), innerTurn];
};

const isContainer = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !(value instanceof Uint8Array);

/** Appends the sample of `value` to `into`. */
const collect = (into: unknown[], value: unknown, budget: number, turn: number): void => {
  if (isContainer(value)) {
    const length = Math.max(Math.min(budget, valuesPerEntry), Math.floor(budget / valuesPerEntry));
    const [size, entries, innerTurn] = chosenIn(value, length, turn);
    const share = Math.floor(budget / Math.max(1, entries.filter(([, item]) => isContainer(item)).length));
    into.push(size);
    for (const [key, item] of entries) {
      collect(into, key, valuesPerEntry, innerTurn);
      collect(into, item, isContainer(item) ? Math.max(1, share) : valuesPerEntry, innerTurn);
    }
  } else if (typeof value === 'string' || value instanceof Uint8Array) {
    const length = valuesPerEntry * charactersPerValue;
    const [from] = windowOf(value.length, length, turn);
    if (value.length <= length) into.push(value);
    else into.push(value.length, value.slice(from, from + length));
  } else into.push(value);
};

/**
 * The sample of `value` for `turn`. Equal values have equal samples, unless only one of two equal maps is an
 * `OrderedMap`. Replicas compare digests of samples, so changing the selection needs a new protocol version.
 */
export const sampleOf = (value: unknown, turn: number): readonly unknown[] => {
  const sample: unknown[] = [];
  collect(sample, value, valuesPerTurn, turn);
  return sample;
};
