/** Real values as symbolic constants. Only plain data is modeled, and every other object is `Foreign`. */
import { types } from 'node:util';
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { E } from '../../spec/prelude.js';
import * as T from '../logic/terms.js';
import { here, refuse } from './paths.js';
import { type Source, sourceOf } from './sources.js';
import * as V from './values.js';

/** The proof sees each object and each captured variable as it was at its first use, even if real code runs later. */
let lifted = new WeakMap<object, V.Value>();
let sources = new WeakMap<object, Source | undefined>();

export const forgetLifted = (): void => {
  lifted = new WeakMap();
  sources = new WeakMap();
};

export const knownSourceOf = (fn: object): Source | undefined => sources.getOrInsertComputed(fn, sourceOf);

const mapKinds = new Map<unknown, V.MapKind>([
  [PersistentMap.prototype, 'PersistentMap'],
  [OrderedMap.prototype, 'OrderedMap'],
]);

/** `undefined` unless `real` is a map that a state can hold. */
export const mapKindOf = (real: unknown): V.MapKind | undefined =>
  typeof real === 'object' && real !== null ? mapKinds.get(Object.getPrototypeOf(real)) : undefined;

const emptyMapOf = (kind: V.MapKind): object => (kind === 'OrderedMap' ? OrderedMap.empty() : PersistentMap.empty());

const later = (real: unknown): V.Held => (V.isPlain(real as V.Held) ? lift(real) : new V.Lazy(() => lift(real)));

const isData = (real: object, key: string | symbol): boolean => {
  const field = Object.getOwnPropertyDescriptor(real, key);
  return typeof key === 'string' && field !== undefined && 'value' in field && field.enumerable === true;
};

const liftMap = (kind: V.MapKind, real: Iterable<readonly [unknown, unknown]>): V.Dict | undefined => {
  // An object may have the prototype of a map without being one.
  const entries = E.getOrElseW(() => refuse(`this ${kind} cannot be read: create it with its own class`))(
    E.tryCatch(() => [...real], String),
  );
  const isEntry = ([key, value]: readonly [unknown, unknown]): boolean =>
    (typeof key === 'string' || (kind !== 'OrderedMap' && Number.isSafeInteger(key))) && value !== undefined;
  if (!entries.every(isEntry)) return undefined;
  return V.fixed(
    new V.Dict(
      kind,
      undefined,
      entries.map(([key, value]) => ({ key: key as V.Plain, value: later(value) })),
    ),
  );
};

const liftData = (real: object): V.Value => {
  if (types.isProxy(real)) return undefined;
  const prototype: unknown = Object.getPrototypeOf(real);
  const keys = Reflect.ownKeys(real);
  const kind = mapKindOf(real);
  // A further own property could replace a method, and a request that stores such a map fails.
  if (kind !== undefined && keys.every((key) => Object.hasOwn(emptyMapOf(kind), key)))
    return liftMap(kind, real as Map<unknown, unknown>);
  if (prototype === Map.prototype && keys.length === 0) return liftMap('Map', real as Map<unknown, unknown>);
  if (prototype === Set.prototype && keys.length === 0)
    return V.fixed(
      new V.Seq(
        [...(real as Set<unknown>)].map((item) => ({ value: later(item) })),
        true,
        'set',
      ),
    );
  if (prototype === Array.prototype && Array.isArray(real)) {
    const isDense = keys.length === real.length + 1 && real.keys().every((i) => isData(real, String(i)));
    return isDense ? V.fixed(V.array(real.map(later))) : undefined;
  }
  // A typed array may have this prototype too, but a node could not freeze it.
  const isOrdinary = prototype === Object.prototype && !Array.isArray(real) && !ArrayBuffer.isView(real);
  const isRecord = isOrdinary && keys.every((key) => isData(real, key));
  return isRecord ? V.fixed(new V.Obj(Object.entries(real).map(([name, value]) => [name, later(value)]))) : undefined;
};

export const lift = (real: unknown): V.Value => {
  if (typeof real === 'symbol') return refuse('a symbol is not supported');
  if (typeof real === 'bigint') return V.bigint(T.int(real));
  if (typeof real === 'function') return new V.Foreign(real);
  if (typeof real !== 'object' || real === null) return real as V.Plain;
  return lifted.getOrInsertComputed(real, () => liftData(real) ?? new V.Foreign(real));
};

/** `lift` for a literal or a variable of the module. */
export const liftConstant = (real: unknown): V.Value => {
  if (typeof real === 'string' || Number.isSafeInteger(real)) here.constants.add(real as string | number);
  return lift(real);
};
