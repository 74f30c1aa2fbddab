/** The real value for which a symbolic one stands in a world. */
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { rowsIn } from '../interpreter/loops.js';
import { iterate } from '../interpreter/maps.js';
import { explore } from '../interpreter/paths.js';
import * as V from '../interpreter/values.js';
import { evaluate } from '../logic/evaluate.js';
import type * as T from '../logic/terms.js';

/** The arrays from `realOf` whose order the encoding leaves open. */
export const inAnyOrder: WeakSet<object> = new WeakSet();

/** It must run on the path of `world`. */
export const realOf = (given: V.Held, world: T.World): unknown => {
  const value = V.force(given);
  if (V.isPlain(value)) return value;
  if (value instanceof V.Foreign) return value.real;
  if (value instanceof V.Ratio) return Number(evaluate(value.top, world)) / Number(evaluate(value.bottom, world));
  if (value instanceof V.Sym) {
    const result = evaluate(value.unchecked, world);
    if (typeof result === 'boolean') return result;
    if (value.type === 'bigint') return result;
    return value.type === 'number' ? Number(result) : world.decode(result, value.type);
  }
  if (value instanceof V.Obj)
    return Object.fromEntries([...value.fields].map(([name, field]) => [name, realOf(field, world)]));
  if (value instanceof V.Dict) {
    const entries = realOf(iterate(value), world) as [string, unknown][];
    return value.kind === 'OrderedMap' ? OrderedMap.of(entries) : PersistentMap.of(entries);
  }
  if (!(value instanceof V.Seq)) return world.choose(2);
  const items = value.parts.flatMap((part) => rowsIn(part, world)).map(({ item }) => realOf(item, world));
  if (!value.isOrdered) inAnyOrder.add(items);
  return items;
};

/** The real value of what `make` returns on the path of `world`, or `undefined` if that path ends early. */
export const realIn = (world: T.World, make: () => V.Held): unknown =>
  explore(() => realOf(make(), world), { world })[0]?.value;
