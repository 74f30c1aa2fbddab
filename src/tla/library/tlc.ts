/** The modules that come with TLC: TLC, TLCExt and Randomization. */
import { compare } from '../values/compare.js';
import { asBoolean, asFunction, asInteger, asSequence, elementsOf, isString, mismatch } from '../values/expect.js';
import { entriesOf, functionOfEntries, indexOfKey, sequenceOf } from '../values/functions.js';
import { hashA, mixA } from '../values/hash.js';
import { infiniteSet } from '../values/ranges.js';
import { setOf, sortedSet } from '../values/sets.js';
import { brief, show } from '../values/show.js';
import { elementsMax, functionFrom, type SetValue, type Value, ValueError } from '../values/value.js';
import {
  type BuiltInModule,
  higherOrder,
  natives,
  type OperatorValue,
  type Runtime,
  refused,
  withRuntime,
} from './native.js';

/** The first argument of `Assert` was false. The message is its second argument. */
export class AssertionFailure extends ValueError {
  override readonly name: string = 'AssertionFailure';
}

const assert = (condition: Value, message: Value): Value => {
  if (!asBoolean(condition)) throw new AssertionFailure(isString(message) ? message.text : show(message));
  return true;
};

/** `f @@ g`. */
const merged = (f: Value, g: Value): Value => {
  const left = asFunction(f);
  const added = entriesOf(asFunction(g)).filter(([key]) => indexOfKey(left, key) < 0);
  return added.length === 0 ? left : functionOfEntries([...entriesOf(left), ...added]);
};

/** Every ordering of distinct `items`. */
export const orderingsOf = (items: readonly Value[]): Value[][] => {
  if (items.reduce<number>((count, _, i) => count * (i + 1), 1) > elementsMax)
    throw new ValueError(`${items.length} elements have more than ${elementsMax} permutations`);
  if (items.length === 0) return [[]];
  return items.flatMap((first, i) => orderingsOf(items.toSpliced(i, 1)).map((rest) => [first, ...rest]));
};

/** A stable sort by a TLA+ operator, which may be `<` or `<=`. */
export const sortedBy = (items: readonly Value[], isBefore: OperatorValue): Value =>
  sequenceOf(items.toSorted((a, b) => Number(asBoolean(isBefore(b, a))) - Number(asBoolean(isBefore(a, b)))));

const draw = (runtime: Runtime, count: number): number => (mixA(++runtime.draws | 0) >>> 0) % count;

const randomElement = (runtime: Runtime, set: Value): Value => {
  const items = elementsOf(set);
  return items[draw(runtime, items.length)] ?? mismatch(set, 'a set that is not empty');
};

const randomSubset = (runtime: Runtime, size: Value, set: Value): Value => {
  const left = [...elementsOf(set)];
  const count = Math.max(0, Math.min(asInteger(size), left.length));
  return sortedSet(
    Array.from({ length: count }, () => left.splice(draw(runtime, left.length), 1)[0] as Value).sort(compare),
  );
};

const printing = (runtime: Runtime, out: Value, result: Value): Value => {
  runtime.print(show(out));
  return result;
};

const tlcGet = ({ atoms }: Runtime, key: Value): Value => {
  // Specs that use `\cdot` assume this setting, because TLC needs it. Here `\cdot` always works.
  if (isString(key) && key.text === '-Dtlc2.tool.impl.Tool.cdot') return atoms.string('true');
  throw new ValueError(`TLCGet(${brief(key)}) is not supported: a value may depend only on the variables`);
};

const anything = infiniteSet(
  () => 'Any',
  () => true,
);

export const tlcModules: Readonly<Record<string, BuiltInModule>> = {
  TLC: {
    natives: {
      ...natives({
        ':>': (key, value) => functionFrom(sortedSet([key]), [value]),
        '@@': merged,
        Assert: assert,
        Any: () => anything,
        Permutations: (set) =>
          setOf(orderingsOf(elementsOf(set)).map((values) => functionFrom(set as SetValue, values))),
        TLCEval: (value) => value,
      }),
      ...refused('a value may depend only on the variables', { TLCSet: 2, JavaTime: 0 }),
      Print: withRuntime(printing, true),
      PrintT: withRuntime((runtime, out) => printing(runtime, out, true), true),
      RandomElement: withRuntime(randomElement, true),
      SortSeq: higherOrder([0, 2], (s: Value, isBefore: OperatorValue) => sortedBy(asSequence(s), isBefore)),
      TLCGet: withRuntime(tlcGet, false),
      ToString: withRuntime(({ atoms }, value) => atoms.string(show(value)), false),
    },
  },
  TLCExt: {
    natives: {
      ...natives({ TLCNoOp: (value) => value, TLCCache: (value, _key) => value, TLCFP: hashA }),
      ...refused('it depends on the internals of TLC', {
        AssertEq: 2,
        AssertError: 2,
        CounterExample: 0,
        PickSuccessor: 1,
        TLCDefer: 1,
        TLCGetOrDefault: 2,
        TLCModelValue: 1,
        ToTrace: 1,
        Trace: 0,
      }),
    },
  },
  Randomization: {
    natives: {
      RandomSubset: withRuntime(randomSubset, true),
      ...refused('use RandomSubset', { RandomSetOfSubsets: 3, RandomSubsetSet: 3, TestRandomSetOfSubsets: 3 }),
    },
  },
};
