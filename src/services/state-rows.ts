/** A service's state as rows for an export: one for each entry of a map, and one for each value outside the maps. */
import { MapValue } from '../protocol/maps/map-value.js';
import { isRecord } from '../protocol/values/kind.js';
import { toPlain } from '../protocol/values/plain.js';

type Key = string | number;

/**
 * `path` has the names of the fields from the state down, and `*` for each key on the way. `parents` has those keys.
 * `value` is JSON data, in which a map appears as `{"#entries": size}`, because its entries have rows of their own.
 */
export type StateRow =
  | { readonly type: 'value'; readonly path: string; readonly value: unknown }
  | {
      readonly type: 'entry';
      readonly path: string;
      readonly parents?: readonly Key[];
      readonly key: Key;
      readonly value: unknown;
    };

const below = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`);

/** `value` as JSON data. A bigint is a string of digits, and bytes and NaN have the tags of `toPlain`. */
export const exportedValue = (value: unknown): unknown => {
  if (value instanceof MapValue) return { '#entries': value.size };
  if (Array.isArray(value)) return Array.from(value, exportedValue);
  if (!isRecord(value)) return typeof value === 'bigint' ? String(value) : toPlain(value ?? null);
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return Object.fromEntries(fields.map(([name, field]) => [name, exportedValue(field)]));
};

function* entriesOf(
  entries: Iterable<readonly [Key, unknown]>,
  path: string,
  parents: readonly Key[],
): Generator<StateRow> {
  for (const [key, value] of entries) {
    yield { type: 'entry', path, ...(parents.length > 0 && { parents }), key, value: exportedValue(value) };
    if (typeof value === 'object') yield* mapsIn(value, below(path, '*'), [...parents, key]);
  }
}

/** The rows of the maps within an entry's value. */
function* mapsIn(value: unknown, path: string, parents: readonly Key[]): Generator<StateRow> {
  if (value instanceof MapValue) yield* entriesOf(value, path, parents);
  else if (Array.isArray(value)) {
    for (const [i, item] of value.entries())
      if (typeof item === 'object') yield* mapsIn(item, below(path, '*'), [...parents, i]);
  } else if (isRecord(value))
    for (const [name, field] of Object.entries(value))
      if (typeof field === 'object') yield* mapsIn(field, below(path, name), parents);
}

/** An array outside the maps counts as a map from its indexes. Only one row is in memory at a time. */
export function* stateRows(state: unknown, path = ''): Generator<StateRow> {
  if (state instanceof MapValue) yield* entriesOf(state, path, []);
  else if (Array.isArray(state)) yield* entriesOf(state.entries(), path, []);
  else if (isRecord(state))
    for (const [name, field] of Object.entries(state)) yield* stateRows(field, below(path, name));
  else if (state !== undefined) yield { type: 'value', path, value: exportedValue(state) };
}
