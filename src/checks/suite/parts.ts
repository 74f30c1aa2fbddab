/** Enumerates the parts of a protocol state, and mutations of each that a state comparison must detect. */
import type { MapValue } from '../../protocol/maps/map-value.js';
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { kindIfAny, kindOf, type Primitive } from '../../protocol/values/kind.js';

/** A place in a state. */
export interface Part {
  /** The names that lead to it, with dots between them; `*` for any entry of a map or an array. */
  readonly path: string;
  readonly value: unknown;
  /** The whole state, with something else in this place. */
  readonly put: (value: unknown) => unknown;
}

/** A mutation's description, and the mutated value. */
export type Alteration = readonly [change: string, altered: unknown];

type Table = PersistentMap<string | number, unknown> | OrderedMap<unknown>;

/** Converts `map` to a kind that accepts new keys. */
const tableOf = (map: MapValue<string | number, unknown>): Table =>
  map instanceof OrderedMap || map instanceof PersistentMap ? map : PersistentMap.of(map);

/** `state` and all that is in it, from the outside in. */
export function* partsOf(state: unknown, put: Part['put'] = (value) => value, path = ''): Generator<Part> {
  const v = kindIfAny(state);
  // Skip opaque values.
  if (v === undefined) return;
  yield { path, value: state, put };
  const at = (key: string): string => (path === '' ? key : `${path}.${key}`);
  switch (v.kind) {
    case 'array':
      for (const [i, item] of v.value.entries()) yield* partsOf(item, (other) => put(v.value.with(i, other)), at('*'));
      return;
    case 'map':
      for (const [key, item] of v.value)
        yield* partsOf(item, (other) => put(tableOf(v.value).set(key as never, other)), at('*'));
      return;
    case 'object':
      for (const [key, item] of Object.entries(v.value))
        yield* partsOf(item, (other) => put({ ...v.value, [key]: other }), at(key));
      return;
    default:
  }
}

/** Mutations of `value`, each different from it. */
export const alterationsOf = (value: unknown): readonly Alteration[] => {
  const v = kindOf(value);
  switch (v.kind) {
    case 'primitive':
      return [['another value', otherThan(v.value)]];
    case 'bytes':
      return [
        ['an extra byte', Uint8Array.of(...v.value, 0)],
        ...(v.value.length === 0
          ? []
          : [['a changed last byte', v.value.with(-1, 1 ^ (v.value.at(-1) ?? 0))] as const]),
      ];
    case 'array':
      return [
        ['an extra item', [...v.value, v.value.at(-1) ?? 0]],
        ...(v.value.length === 0 ? [] : [['a missing item', v.value.slice(0, -1)] as const]),
      ];
    case 'map':
      return alteredTables(tableOf(v.value));
    case 'object':
      return [['null', null]];
  }
};

const otherThan = (value: Primitive): Primitive => {
  switch (typeof value) {
    case 'number':
      return Number.isFinite(value) ? value + 1 : 0;
    case 'bigint':
      return value + 1n;
    case 'string':
      return `${value}'`;
    case 'boolean':
      return !value;
    default:
      return 0;
  }
};

const alteredTables = (table: Table): readonly Alteration[] => {
  const [first] = table;
  if (first === undefined)
    return [['an extra entry', table.set((table instanceof OrderedMap ? 'key' : 0) as never, 0)]];
  const [key, value] = first;
  let other = key;
  while (table.get(other as never) !== undefined) other = typeof other === 'number' ? other + 1 : `${other}'`;
  return [
    ['an extra entry', table.set(other as never, value)],
    ['a missing entry', table.delete(key as never)],
  ];
};
