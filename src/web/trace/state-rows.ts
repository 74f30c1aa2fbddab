/** A state before and after a step, as rows: what changed in detail, and each unchanged part in one row. */
import { MapValue } from '../../protocol/maps/map-value.js';
import { compareKeys } from '../../protocol/maps/persistent-map/hash.js';
import { kindIfAny } from '../../protocol/values/kind.js';
import { equalValues, showValue } from '../../refinement/values/index.js';
import { briefLengthMax } from '../excerpts.js';
import type { StateRow } from '../viewer-model.js';

/** How the values of one format are compared, shown and taken apart. */
export interface ValueReader {
  equal(a: unknown, b: unknown): boolean;
  /** The text ends in `...` if it is cut after `lengthMax` characters. */
  show(value: unknown, lengthMax: number): string;
  /** `undefined` for a value that has no parts. */
  parts(value: unknown): Parts | undefined;
}

/** The parts of a value, by name or by index. */
export interface Parts {
  /**
   * Every changed field of a `record` is listed, but only so many of a `map`. A short `list` or `set` is shown whole.
   * The names in a `set` only identify its elements.
   */
  readonly kind: 'record' | 'map' | 'list' | 'set';
  readonly entries: ReadonlyMap<string | number, unknown>;
}

/** A longer list is compared item by item, so that a change cannot hide in the part that is cut off. */
const wholeListLengthMax = 60;

/** More unchanged entries beside a changed one are counted instead of listed. */
const unchangedMax = 12;

/** The same, among the variables of a state. */
const unchangedVariablesMax = 150;

/** The changes that are listed within one field. Its entries share them, but each may list `nestedChangesMin`. */
const changesMax = 1_000;
const nestedChangesMin = 10;

/** A larger map is compared with `diff`. */
const visitedEntriesMax = 300;

/** The characters or bytes that are shown before the first difference of two long values. */
const contextLength = 20;

const protocolValues: ValueReader = {
  equal: (a, b) => {
    try {
      return equalValues(a, b);
    } catch {
      // A spec's state, and that of a faulty host, can hold values that a protocol may not have.
      return false;
    }
  },
  show: (value, lengthMax) => showValue(value, lengthMax, lengthMax),
  parts: (value) => {
    const v = kindIfAny(value);
    if (v?.kind === 'object') return { kind: 'record', entries: new Map(Object.entries(v.value)) };
    if (v?.kind === 'map') return { kind: 'map', entries: new Map([...v.value].sort(([x], [y]) => compareKeys(x, y))) };
    return v?.kind === 'array' ? { kind: 'list', entries: new Map(v.value.entries()) } : undefined;
  },
};

const summary = (path: string, text: string): StateRow => ({ path, change: 'same', before: text, after: text });

const within = (path: string, key: string | number): string => (path === '' ? String(key) : `${path}.${key}`);

/** The parts of two versions of a value. */
interface Versions {
  readonly old: Parts;
  readonly now: Parts;
  /** The number of equal entries that both leave out. */
  readonly shared: number;
}

/** `undefined` if the versions are shown whole. */
const partsOfBoth = (old: unknown, now: unknown, reader: ValueReader, isTop: boolean): Versions | undefined => {
  if (old instanceof MapValue && now instanceof MapValue && Math.min(old.size, now.size) > visitedEntriesMax) {
    // A large map lists only its changed entries, and `diff` finds those without visiting the others.
    const keys = now.diff(old).toSorted(compareKeys);
    const changedIn = (map: MapValue<string | number, unknown>): Parts => ({
      kind: 'map',
      entries: new Map(keys.filter((key) => map.has(key)).map((key) => [key, map.get(key)])),
    });
    const after = changedIn(now);
    return { old: changedIn(old), now: after, shared: now.size - after.entries.size };
  }
  const a = reader.parts(old);
  const b = reader.parts(now);
  if (a === undefined || b === undefined) return undefined;
  const isShort = (value: unknown): boolean => reader.show(value, wholeListLengthMax).length <= wholeListLengthMax;
  // The elements of a set cannot be paired with the named parts of another kind of value.
  if ((a.kind === 'set') !== (b.kind === 'set')) return undefined;
  const hasList = a.kind === 'list' || b.kind === 'list' || a.kind === 'set';
  return hasList && !isTop && isShort(old) && isShort(now) ? undefined : { old: a, now: b, shared: 0 };
};

const isSliceable = (value: unknown): value is string | Uint8Array =>
  typeof value === 'string' || value instanceof Uint8Array;

/** Two different values as text. Long strings and bytes start near their first difference, or the cut would hide it. */
const contrasted = (
  old: unknown,
  now: unknown,
  show: (value: unknown) => string,
  lengthMax: number,
): Pick<StateRow, 'before' | 'after'> => {
  const whole = { before: show(old), after: show(now) };
  if (!isSliceable(old) || !isSliceable(now)) return whole;
  let common = 0;
  while (common < old.length && old[common] === now[common]) common++;
  if (show(old.slice(0, common)).length < (2 * lengthMax) / 3) return whole;
  const from = common - contextLength;
  const skipped = `(${from} equal ${typeof old === 'string' ? 'characters' : 'bytes'}) `;
  return { before: skipped + show(old.slice(from)), after: skipped + show(now.slice(from)) };
};

/**
 * The rows of a state, with values of up to `lengthMax` characters. If a map or list has too many changes, a row at its
 * end says how many are left out.
 */
export const stateRows = (
  before: unknown,
  after: unknown,
  lengthMax = briefLengthMax,
  reader = protocolValues,
): readonly StateRow[] => {
  const rows: StateRow[] = [];
  const show = (value: unknown): string => reader.show(value, lengthMax);
  const add = (path: string, old: unknown, now: unknown, budget: number, isTop = false): void => {
    const same = reader.equal(old, now);
    const versions = same && !isTop ? undefined : partsOfBoth(old, now, reader, isTop);
    const a = versions?.old.entries ?? new Map();
    const b = versions?.now.entries ?? new Map();
    const keys = [...new Set([...a.keys(), ...b.keys()])];
    const changed = keys.filter((key) => !(a.has(key) && b.has(key) && reader.equal(a.get(key), b.get(key))));
    // Values of different kinds, such as a list and a map, can have equal parts.
    if (versions === undefined || (!same && changed.length === 0)) {
      rows.push(
        same ? summary(path, show(now)) : { path, change: 'changed', ...contrasted(old, now, show, lengthMax) },
      );
      return;
    }
    const isRecord = versions.now.kind === 'record';
    const listed = isRecord ? changed : changed.slice(0, budget);
    const share = isRecord ? budget : Math.max(nestedChangesMin, Math.floor(budget / listed.length));
    const omitted = changed.length - listed.length;
    const unchanged = versions.shared + keys.length - changed.length;
    const isCounted = versions.shared > 0 || omitted > 0 || unchanged > (isTop ? unchangedVariablesMax : unchangedMax);
    for (const key of isCounted ? listed : keys) {
      const place = versions.now.kind === 'set' ? { path, isElement: true as const } : { path: within(path, key) };
      if (!a.has(key)) rows.push({ ...place, change: 'added', before: '', after: show(b.get(key)) });
      else if (!b.has(key)) rows.push({ ...place, change: 'removed', before: show(a.get(key)), after: '' });
      else if ('isElement' in place) rows.push({ ...summary(path, show(b.get(key))), ...place });
      else add(place.path, a.get(key), b.get(key), share);
    }
    const rest = within(path, '…');
    if (omitted > 0)
      rows.push({ ...summary(rest, `${omitted} more changed entries are not listed`), change: 'omitted' });
    if (isCounted && unchanged > 0) rows.push(summary(rest, `${unchanged} more entries`));
  };
  add('', before, after, changesMax, true);
  return rows;
};

const overlaps = (a: string, b: string): boolean =>
  a === b || a === '' || b === '' || a.startsWith(`${b}.`) || b.startsWith(`${a}.`);

/** Marks the rows at which `host` and `protocol` disagree. */
export const withDifferences = (rows: readonly StateRow[], host: unknown, protocol: unknown): readonly StateRow[] => {
  const paths = stateRows(protocol, host).flatMap(({ path, change }) => (change === 'same' ? [] : [path]));
  return rows.map((row) => (paths.some((path) => overlaps(path, row.path)) ? { ...row, differs: true } : row));
};
