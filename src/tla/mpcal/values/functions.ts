/** Functions, which include records and sequences. Reading or changing one entry of a large one is logarithmic. */
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { brief, elementsOf, entriesOf, mismatch } from './contents.js';
import {
  type Data,
  type DataRecord,
  type Entry,
  isFieldName,
  isLargeFunction,
  isLongSequence,
  isRecord,
  isSequence,
  isShortSequence,
  isSmallFunction,
  type LargeFunction,
  OperandError,
  smallSizeMax,
} from './data.js';
import { byKey, same, search } from './order.js';
import { itemAt, withItem } from './pages.js';
import { append, lengthOf, sequenceOf } from './sequences.js';
import { setOf } from './sets.js';
import { keyOf } from './text.js';

type Entries = LargeFunction['$entries'];

const fromEntries = ($entries: Entries): Data => {
  const { size } = $entries;
  if (size <= smallSizeMax) return functionOf([...$entries.values()]);
  if (!$entries.has(1) || !$entries.has(size)) return { $entries };
  const items: Data[] = [];
  for (let entry = $entries.get(1); entry !== undefined; entry = $entries.get(items.length + 1)) items.push(entry[1]);
  return items.length === size ? sequenceOf(items) : { $entries };
};

/** The function with these entries, whose keys are distinct and in any order. */
export const functionOf = (entries: readonly Entry[]): Data => {
  if (entries.length > smallSizeMax)
    return fromEntries(PersistentMap.of(entries.map((entry) => [keyOf(entry[0]), entry])));
  const sorted = entries.length < 2 ? entries : entries.toSorted(byKey);
  if (sorted.every(([key], i) => key === i + 1)) return sorted.map(([, value]) => value);
  if (sorted.every(([key]) => isFieldName(key))) return Object.fromEntries(sorted) as DataRecord;
  return { $keys: sorted.map(([key]) => key), $values: sorted.map(([, value]) => value) };
};

/** The record with these fields, which may be in any order. */
export const recordOf = (fields: Readonly<Record<string, Data>>): Data => functionOf(Object.entries(fields));

/** `f[key]`, or `undefined` if `key` is outside the domain. */
export const lookUp = (f: Data, key: Data): Data | undefined => {
  if (isShortSequence(f)) return typeof key === 'number' ? f[key - 1] : undefined;
  if (isLargeFunction(f)) return f.$entries.get(keyOf(key))?.[1];
  if (isLongSequence(f))
    return typeof key === 'number' && key >= 1 && key <= f.$length ? itemAt(f, key - 1) : undefined;
  if (isSmallFunction(f)) return f.$values[search(f.$keys, key)];
  if (!isRecord(f)) return mismatch(f, 'a function, a sequence or a record');
  return typeof key === 'string' && Object.hasOwn(f, key) ? f[key] : undefined;
};

/** `f[key]`. */
export const apply = (f: Data, key: Data): Data => {
  const value = lookUp(f, key);
  if (value === undefined) throw new OperandError(`${brief(key)} is not in the domain of ${brief(f)}`, key, f);
  return value;
};

/** `record.name`, for a `name` that `isFieldName`. */
export const field = (record: Data, name: string): Data => {
  if (typeof record === 'object' && !Array.isArray(record)) {
    const value: unknown = (record as DataRecord)[name];
    // Every object inherits functions such as `toString`.
    if (value !== undefined && typeof value !== 'function') return value as Data;
  }
  return apply(record, name);
};

/** `key \in DOMAIN f`. */
export const hasKey = (f: Data, key: Data): boolean => lookUp(f, key) !== undefined;

/** `Cardinality(DOMAIN f)`. */
export const sizeOf = (f: Data): number => {
  if (isSequence(f)) return lengthOf(f);
  return isLargeFunction(f) ? f.$entries.size : entriesOf(f).length;
};

/** `DOMAIN f`. */
export const domainOf = (f: Data): Data =>
  isSmallFunction(f) ? { $set: f.$keys } : setOf(entriesOf(f).map(([key]) => key));

/** `key` must be in the domain. */
const replaced = (f: Data, key: Data, value: Data): Data => {
  if (isShortSequence(f)) return f.with((key as number) - 1, value);
  if (isLargeFunction(f)) return { $entries: f.$entries.set(keyOf(key), [key, value]) };
  if (isLongSequence(f)) return withItem(f, (key as number) - 1, value);
  if (isSmallFunction(f)) return { $keys: f.$keys, $values: f.$values.with(search(f.$keys, key), value) };
  const copy: Record<string, Data> = { ...(f as DataRecord) };
  copy[key as string] = value;
  return copy;
};

/** `[f EXCEPT ![key] = value]`. A key outside the domain changes nothing. */
export const put = (f: Data, key: Data, value: Data): Data => {
  const old = lookUp(f, key);
  return old === undefined || old === value ? f : replaced(f, key, value);
};

/** `[f EXCEPT ![key] = change(@)]`. */
export const update = (f: Data, key: Data, change: (old: Data) => Data): Data => {
  const old = lookUp(f, key);
  if (old === undefined) return f;
  const value = change(old);
  return old === value ? f : replaced(f, key, value);
};

/** `[f EXCEPT ![a][b] = value]` for the path `[a, b]`. */
export const putAt = (f: Data, path: readonly Data[], value: Data, depth = 0): Data =>
  depth === path.length ? value : update(f, path[depth] as Data, (old) => putAt(old, path, value, depth + 1));

/** `(key :> value) @@ f`. */
export const assign = (f: Data, key: Data, value: Data): Data => {
  const old = lookUp(f, key);
  if (old !== undefined) return old === value ? f : replaced(f, key, value);
  if (isLargeFunction(f)) return fromEntries(f.$entries.set(keyOf(key), [key, value]));
  return isSequence(f) && key === lengthOf(f) + 1 ? append(f, value) : functionOf([...entriesOf(f), [key, value]]);
};

/** `[x \in DOMAIN f \ keys |-> f[x]]`. */
export const without = (f: Data, keys: Data): Data => {
  const removed = elementsOf(keys).filter((key) => hasKey(f, key));
  if (removed.length === 0) return f;
  if (isLargeFunction(f)) return fromEntries(removed.reduce((all: Entries, key) => all.delete(keyOf(key)), f.$entries));
  // The keys of a bag are whole messages. Comparing one with a few others is much cheaper than serializing all.
  const removedKeys = removed.length > smallSizeMax ? new Set(removed.map(keyOf)) : undefined;
  const isRemoved = (key: Data): boolean => removedKeys?.has(keyOf(key)) ?? removed.some((other) => same(other, key));
  return functionOf(entriesOf(f).filter(([key]) => !isRemoved(key)));
};

/** `key :> value`. */
export const singleton = (key: Data, value: Data): Data => functionOf([[key, value]]);

/** `f @@ g`, in time that depends on the smaller of the two. */
export const merge = (f: Data, g: Data): Data =>
  sizeOf(f) <= sizeOf(g)
    ? entriesOf(f).reduce((all: Data, [key, value]) => assign(all, key, value), g)
    : entriesOf(g).reduce((all: Data, [key, value]) => (hasKey(all, key) ? all : assign(all, key, value)), f);

/** `[x \in domain |-> at(x)]`. */
export const tabulate = (domain: Data, at: (key: Data) => Data): Data =>
  functionOf(elementsOf(domain).map((key) => [key, at(key)]));
