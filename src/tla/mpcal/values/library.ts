/**
 * Runs the less common operators with the model checker's own library, by converting their arguments. `CHOOSE` takes
 * the model checker's order too, so that a node chooses the element that was checked.
 */

import { coreOperators } from '../../library/core.js';
import { optionalModules, standardModules } from '../../library/modules.js';
import { type Native, natives } from '../../library/native.js';
import { newRuntime } from '../../runtime/runtime.js';
import { Atoms } from '../../values/atoms.js';
import { compare as compareValues } from '../../values/compare.js';
import { asFunction, elementsOf as valuesIn } from '../../values/expect.js';
import * as functions from '../../values/functions.js';
import { cartesianProduct, functionSet, recordSet } from '../../values/products.js';
import * as sets from '../../values/sets.js';
import { Atom, SetValue, type Value, ValueError } from '../../values/value.js';
import { asBoolean, brief, elementsOf, entriesOf } from './contents.js';
import { type Data, DataError, isLargeSet, isModelValue, isSet, modelValue } from './data.js';
import { firstSemantics } from './first-semantics.js';
import { functionOf } from './functions.js';
import { compare } from './order.js';
import { setOf } from './sets.js';

/** The version of the operators' results: 1 for those of 0.2.0, and 2 for those of the model checker. */
export type Semantics = 1 | 2;

/** A value, or an operator that is passed as an argument. */
export type LibraryArgument = Data | ((...args: Data[]) => Data);

const toValue = (data: Data, atoms: Atoms): Value => {
  if (typeof data === 'string') return atoms.string(data);
  if (typeof data !== 'object') return data;
  if (isModelValue(data)) return atoms.modelValue(data.$model);
  if (isSet(data)) return sets.setOf(elementsOf(data).map((item) => toValue(item, atoms)));
  return functions.functionOfEntries(entriesOf(data).map(([key, item]) => [toValue(key, atoms), toValue(item, atoms)]));
};

/** The node's form of a value of the model checker. */
export const fromValue = (value: Value): Data => {
  if (typeof value !== 'object') return value;
  if (value instanceof Atom) return value.isModelValue ? modelValue(value.text) : value.text;
  if (value instanceof SetValue) return setOf(valuesIn(value).map(fromValue));
  return functionOf(functions.entriesOf(asFunction(value)).map(([key, item]) => [fromValue(key), fromValue(item)]));
};

const table: ReadonlyMap<string, Native> = new Map(
  [
    coreOperators,
    ...[...standardModules.values(), ...optionalModules.values()].map((module) => module.natives ?? {}),
    natives({
      product: (factors) => cartesianProduct(asFunction(factors).values),
      recordSet: (ranges) => recordSet(asFunction(ranges).domain, asFunction(ranges).values),
      functionSet,
    }),
  ].flatMap((part) => Object.entries(part)),
);

/** The operators whose results depend on the order of a spec's strings, or that are rarely used. */
export interface Library {
  /** `CHOOSE x \in set : holds(x)`. */
  choose(set: Data, holds: (item: Data) => Data): Data;
  /** Calls an operator of a built-in module. Its cost grows with the size of the arguments. */
  call(name: string, ...args: LibraryArgument[]): Data;
}

const inModelOrder = (set: Data, ordered: Atoms): readonly Data[] => {
  const items = elementsOf(set);
  if (items.length < 2) return items;
  if (items.every((item) => typeof item === 'number')) return isLargeSet(set) ? items.toSorted(compare) : items;
  const atoms = new Atoms(ordered);
  return items
    .map((item) => [toValue(item, atoms), item] as const)
    .sort(([a], [b]) => compareValues(a, b))
    .map(([, item]) => item);
};

/** The library of the spec whose strings and model values are `ordered`. */
export const libraryOf = (ordered: Atoms, semantics: Semantics): Library => ({
  choose: (set, holds) => {
    for (const item of inModelOrder(set, ordered)) if (asBoolean(holds(item))) return item;
    throw new DataError(`no element of ${brief(set)} satisfies the condition of CHOOSE`);
  },
  call: (name, ...args) => {
    const native = (semantics === 1 ? firstSemantics.get(name) : undefined) ?? table.get(name);
    if (native === undefined) throw new DataError(`${name} is not an operator of a built-in module`);
    if (native.dependsOn !== undefined) throw new DataError(`${name} works only in the model checker; remove it`);
    const atoms = new Atoms(ordered);
    const converted = args.map((arg) =>
      typeof arg === 'function'
        ? (...values: Value[]) => toValue(arg(...values.map(fromValue)), atoms)
        : toValue(arg, atoms),
    );
    const runtime = native.needsRuntime ? [newRuntime(atoms)] : [];
    try {
      return fromValue(native.run(...([...runtime, ...converted] as never[])));
    } catch (error) {
      throw error instanceof ValueError ? new DataError(error.message) : error;
    }
  },
});
