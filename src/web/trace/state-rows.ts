/** A state before and after a step, as rows: what changed in detail, and each unchanged part in one row. */
import { MapValue } from '../../protocol/maps/map-value.js';
import { compareKeys } from '../../protocol/maps/persistent-map/hash.js';
import { kindIfAny } from '../../protocol/values/kind.js';
import { equalValues, showValue } from '../../refinement/values/index.js';
import type { StateRow } from '../viewer-model.js';

/** How the values of one format are compared, shown and taken apart. */
export interface ValueReader {
  equal(a: unknown, b: unknown): boolean;
  show(value: unknown): string;
  /** The parts by name; `undefined` for a value that is shown whole. */
  parts(value: unknown): ReadonlyMap<string | number, unknown> | undefined;
}

/** The characters of one value. */
export const valueLengthMax = 240;

/** A longer list is compared item by item, so that a change cannot hide in the part that is cut off. */
const wholeListLengthMax = 60;

/** More unchanged entries beside a changed one are counted instead of listed. */
const unchangedMax = 12;

const rowsMax = 300;

const protocolValues: ValueReader = {
  equal: (a, b) => {
    try {
      return equalValues(a, b);
    } catch {
      // A spec's state, and that of a faulty host, can hold values that a protocol may not have.
      return false;
    }
  },
  show: (value) => showValue(value, valueLengthMax),
  parts: (value) => {
    const v = kindIfAny(value);
    if (v?.kind === 'object') return new Map(Object.entries(v.value));
    if (v?.kind === 'map') return new Map([...v.value].sort(([x], [y]) => compareKeys(x, y)));
    if (v?.kind !== 'array') return undefined;
    return showValue(value, wholeListLengthMax).length > wholeListLengthMax ? new Map(v.value.entries()) : undefined;
  },
};

const summary = (path: string, text: string): StateRow => ({ path, change: 'same', before: text, after: text });

const within = (path: string, key: string | number): string => (path === '' ? String(key) : `${path}.${key}`);

type Parts = ReturnType<ValueReader['parts']>;

/** The parts of two versions of a value, and the number of shared entries that both leave out. */
const partsOfBoth = (old: unknown, now: unknown, reader: ValueReader): readonly [Parts, Parts, number] => {
  if (!(old instanceof MapValue && now instanceof MapValue) || Math.min(old.size, now.size) <= rowsMax)
    return [reader.parts(old), reader.parts(now), 0];
  // A large map lists only its changed entries, and `diff` finds those without visiting the others.
  const keys = now.diff(old).toSorted(compareKeys);
  const changedIn = (map: MapValue<string | number, unknown>): ReadonlyMap<string | number, unknown> =>
    new Map(keys.filter((key) => map.has(key)).map((key) => [key, map.get(key)]));
  const after = changedIn(now);
  return [changedIn(old), after, now.size - after.size];
};

/** The rows of a state. A large one is cut, and its last row says so. */
export const stateRows = (before: unknown, after: unknown, reader = protocolValues): readonly StateRow[] => {
  const rows: StateRow[] = [];
  const add = (path: string, old: unknown, now: unknown, isTop: boolean): void => {
    const same = reader.equal(old, now);
    const [a, b, shared = 0] = same && !isTop ? [] : partsOfBoth(old, now, reader);
    if (a === undefined || b === undefined) {
      rows.push({ path, change: same ? 'same' : 'changed', before: reader.show(old), after: reader.show(now) });
      return;
    }
    const keys = [...new Set([...a.keys(), ...b.keys()])];
    const changed = keys.filter((key) => !(a.has(key) && b.has(key) && reader.equal(a.get(key), b.get(key))));
    const unchanged = shared + keys.length - changed.length;
    const isCounted = shared > 0 || unchanged > (isTop ? rowsMax / 2 : unchangedMax);
    for (const key of isCounted ? changed : keys) {
      const at = within(path, key);
      if (rows.length >= rowsMax) return;
      if (!a.has(key)) rows.push({ path: at, change: 'added', before: '', after: reader.show(b.get(key)) });
      else if (!b.has(key)) rows.push({ path: at, change: 'removed', before: reader.show(a.get(key)), after: '' });
      else add(at, a.get(key), b.get(key), false);
    }
    if (isCounted) rows.push(summary(within(path, '…'), `${unchanged} more entries`));
  };
  add('', before, after, true);
  return rows.length < rowsMax ? rows : [...rows, summary('…', `only the first ${rows.length} places are listed`)];
};

const overlaps = (a: string, b: string): boolean =>
  a === b || a === '' || b === '' || a.startsWith(`${b}.`) || b.startsWith(`${a}.`);

/** Marks the rows at which `host` and `protocol` disagree. */
export const withDifferences = (rows: readonly StateRow[], host: unknown, protocol: unknown): readonly StateRow[] => {
  const paths = stateRows(protocol, host).flatMap(({ path, change }) => (change === 'same' ? [] : [path]));
  return rows.map((row) => (paths.some((path) => overlaps(path, row.path)) ? { ...row, differs: true } : row));
};
