/**
 * Compares two states, and lists the instructions of their patch. It uses each object of the earlier state at most
 * once, and only within its own container, so the result is a tree.
 */
import { MapValue } from '../../maps/map-value.js';
import { OrderedMap } from '../../maps/ordered-map.js';
import { type MapKey, PersistentMap } from '../../maps/persistent-map.js';
import { withHoles } from '../exact-forms.js';
import { isRecord, type PlainObject } from '../kind.js';
import { codes, isLarge, isObject, itemsOf, sharedLengthMin, steps } from './instructions.js';
import { ItemMatcher } from './item-matcher.js';
import { withOriginals } from './originals.js';
import { byteStrings, strings, textSteps } from './text-steps.js';

type AnyMap = MapValue<MapKey, unknown>;
type Out = unknown[];

/** A field or an entry whose value is not identical in both states. */
interface Change {
  /** What the patch calls it: the key of an entry, or the index of a field. */
  readonly label: MapKey;
  readonly key: MapKey;
  readonly old: unknown;
  readonly value: unknown;
}

/** Takes back what was written from `start` on, unless there is a difference. */
const keptIf = (differs: boolean, out: Out, start: number): boolean => {
  if (!differs) out.length = start;
  return differs;
};

/** The earlier key of each change whose value has moved within its container, and the keys of the objects that left. */
const movesIn = (changes: readonly Change[], removed: readonly Change[]) => {
  if (changes.length + removed.length < 2 || !changes.some(({ value }) => isLarge(value))) return undefined;
  const released = new Map<unknown, MapKey>();
  for (const list of [changes, removed]) for (const { key, old } of list) if (isLarge(old)) released.set(old, key);
  const origins = new Map<Change, MapKey>();
  const vacated = new Set<MapKey>();
  for (const change of changes) {
    const origin = released.get(change.value);
    if (origin === undefined) continue;
    origins.set(change, origin);
    if (!isObject(change.value)) continue;
    released.delete(change.value);
    vacated.add(origin);
  }
  return { origins, vacated };
};

/** Writes the label and instruction of each change that makes a difference, and returns their number. */
const writeChanges = (out: Out, changes: readonly Change[], removed: readonly Change[] = []): number => {
  const moves = movesIn(changes, removed);
  let count = 0;
  for (const change of changes) {
    const { label, key, old, value } = change;
    const start = out.push(label) - 1;
    const origin = moves?.origins.get(change);
    if (origin !== undefined) out.push(codes.moved, origin);
    else if (moves?.vacated.has(key)) out.push(codes.value, value);
    else if (!keptIf(write(out, old, value), out, start)) continue;
    count++;
  }
  return count;
};

const areSameNames = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((name, i) => name === b[i]);

const writeFields = (out: Out, source: PlainObject, wanted: PlainObject): boolean => {
  const oldNames = Object.keys(source);
  const names = Object.keys(wanted);
  const hasSameNames = areSameNames(oldNames, names);
  const prototype: unknown = Object.getPrototypeOf(wanted);
  const start = out.push(prototype === null ? codes.bare : codes.object) - 1;
  if (hasSameNames) out.push(codes.same);
  else writeArray(out, oldNames, names);
  const changes: Change[] = [];
  for (let label = 0; label < names.length; label++) {
    const key = names[label] as string;
    const old = hasSameNames || Object.hasOwn(source, key) ? source[key] : undefined;
    const value = wanted[key];
    if (!Object.is(old, value)) changes.push({ label, key, old, value });
  }
  const removed = (hasSameNames ? [] : oldNames)
    .filter((key) => !Object.hasOwn(wanted, key))
    .map((key) => ({ label: key, key, old: source[key], value: undefined }));
  const count = writeChanges(out, changes, removed);
  out.push(steps.end);
  return keptIf(count > 0 || !hasSameNames || prototype !== Object.getPrototypeOf(source), out, start);
};

/** Lists the entries that remain, for a map that has lost most of its keys or has become another kind of map. */
const writeNewMap = (out: Out, source: AnyMap, wanted: AnyMap): boolean => {
  out.push(wanted instanceof OrderedMap ? codes.newOrdered : codes.newMap, wanted.size);
  for (const [key, value] of wanted) {
    out.push(key);
    const old = typeof key === 'number' && source instanceof OrderedMap ? undefined : source.get(key);
    if (!write(out, old, value)) out.push(codes.same);
  }
  return true;
};

const writeMap = (out: Out, source: AnyMap, wanted: AnyMap): boolean => {
  const isEditable = source instanceof PersistentMap || source instanceof OrderedMap;
  // A built-in store's map is always edited, because only then does it keep its class.
  const isPlain = source.constructor === PersistentMap || source.constructor === OrderedMap;
  if (!isEditable || source.constructor !== wanted.constructor || (isPlain && source.size > 2 * wanted.size))
    return writeNewMap(out, source, wanted);
  const differing = wanted.diff(source, true);
  // Ascending keys are faster to insert, and do not depend on the tree's history.
  const keys = wanted instanceof OrderedMap ? differing.toSorted() : differing;
  const start = out.push(codes.map, 0) - 2;
  const changes = keys.map((key) => ({ label: key, key, old: (source as AnyMap).get(key), value: wanted.get(key) }));
  const count = writeChanges(out, changes);
  out[start + 1] = count;
  return keptIf(count > 0, out, start);
};

/** Collects the steps of an array, and joins those that continue each other. */
class ArraySteps {
  readonly #out: Out;
  readonly #wanted: readonly unknown[];
  /** The items before this index are written. */
  #written = 0;
  /** Where the last run is in the output, while nothing follows it. */
  #openRun = -1;

  constructor(out: Out, wanted: readonly unknown[]) {
    this.#out = out;
    this.#wanted = wanted;
  }

  isWrittenUpTo(at: number): boolean {
    return at === this.#written;
  }

  /** Writes the items that were skipped before `at` as new ones. */
  insertUpTo(at: number): void {
    if (at === this.#written) return;
    this.#out.push(steps.insert, withHoles(this.#wanted.slice(this.#written, at)));
    this.#written = at;
    this.#openRun = -1;
  }

  copy(at: number, from: number, length: number): void {
    this.insertUpTo(at);
    const out = this.#out as number[];
    const open = this.#openRun;
    if (open >= 0 && (out[open] as number) + (out[open + 1] as number) === from)
      out[open] = (out[open] as number) + length;
    else this.#openRun = out.push(length, from) - 2;
    this.#written += length;
  }

  change(at: number, from: number, old: unknown): void {
    this.insertUpTo(at);
    const start = this.#out.push(steps.change, from) - 2;
    if (keptIf(write(this.#out, old, this.#wanted[at]), this.#out, start)) {
      this.#written++;
      this.#openRun = -1;
    } else this.copy(at, from, 1);
  }
}

/** The runs that `source` shares with `guide`, which is `wanted` but for copies of earlier items. */
const matched = (source: readonly unknown[], wanted: readonly unknown[]) => {
  const match = (guide: readonly unknown[]) => {
    const matcher = new ItemMatcher(source, guide);
    return { matcher, runs: matcher.takeRuns(), guide };
  };
  const identical = match(wanted);
  const guide = withOriginals(source, wanted, identical.runs);
  return guide === wanted ? identical : match(guide);
};

const writeArray = (out: Out, sourceArray: readonly unknown[], wantedArray: readonly unknown[]): boolean => {
  const source = itemsOf(sourceArray);
  const wanted = itemsOf(wantedArray);
  const { matcher, runs, guide } = matched(source, wanted);
  const start = out.push(codes.array) - 1;
  const list = new ArraySteps(out, wanted);
  let at = 0;
  let shift = 0;
  // An item that was not found has probably replaced the one in its place.
  const changeUpTo = (end: number): void => {
    for (; at < end; at++) {
      const old = source[at + shift];
      const from = at + shift;
      // An equal primitive continues a run. Otherwise an unchanged array with copied objects would count as changed.
      const isKept = from < source.length && list.isWrittenUpTo(at) && !isObject(old) && Object.is(old, wanted[at]);
      if (isKept) list.copy(at, from, 1);
      else if (isLarge(old) && isLarge(wanted[at]) && matcher.take(from)) list.change(at, from, old);
    }
  };
  for (const run of runs) {
    changeUpTo(run.at);
    if (guide === wanted) list.copy(run.at, run.from, run.length);
    // A copy may still differ from its original in a hole, a prototype or the sign of a zero.
    else for (let i = 0; i < run.length; i++) list.change(run.at + i, run.from + i, source[run.from + i]);
    at = run.at + run.length;
    shift = run.from - run.at;
  }
  changeUpTo(wanted.length);
  list.insertUpTo(wanted.length);
  const isOneRun = out.length === start + 3 && out[start + 1] === source.length;
  out.push(steps.end);
  return keptIf(source.length !== wanted.length || (wanted.length > 0 && !isOneRun), out, start);
};

const writeText = (out: Out, source: string | Uint8Array, wanted: string | Uint8Array): boolean => {
  if (Math.min(source.length, wanted.length) < sharedLengthMin) return writeValue(out, wanted);
  const isText = typeof source === 'string';
  const found = isText
    ? textSteps(strings, source, wanted as string)
    : textSteps(byteStrings, source, wanted as Uint8Array);
  if (found.length === 0) return writeValue(out, wanted);
  out.push(isText ? codes.text : codes.bytes);
  for (const step of found) out.push(step);
  out.push(steps.end);
  return true;
};

const writeValue = (out: Out, wanted: unknown): boolean => {
  out.push(codes.value, wanted);
  return true;
};

/** Writes the instruction that makes `wanted` from `source`. If they are equal, it writes nothing and returns false. */
const write = (out: Out, source: unknown, wanted: unknown): boolean => {
  if (Object.is(source, wanted)) return false;
  if (typeof source === 'string' && typeof wanted === 'string') return writeText(out, source, wanted);
  if (!isObject(source) || !isObject(wanted)) return writeValue(out, wanted);
  if (isRecord(source) && isRecord(wanted)) return writeFields(out, source, wanted);
  if (source instanceof MapValue && wanted instanceof MapValue) return writeMap(out, source, wanted);
  if (Array.isArray(source) && Array.isArray(wanted)) return writeArray(out, source, wanted);
  if (source instanceof Uint8Array && wanted instanceof Uint8Array)
    return !byteStrings.areEqual(source, wanted) && writeText(out, source, wanted);
  return writeValue(out, wanted);
};

/** The instructions that make `after` from `before`, and none if the two are equal. They refer to parts of `after`. */
export const instructionsFor = (before: unknown, after: unknown): readonly unknown[] => {
  const out: Out = [];
  write(out, before, after);
  return out;
};
