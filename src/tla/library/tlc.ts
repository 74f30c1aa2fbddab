/** The modules that come with TLC: TLC, TLCExt and Randomization. */
import { objectWords } from '../heap.js';

import type { Runtime } from '../runtime/runtime.js';
import { asBoolean, asFunction, asSequence, asText, elementsOf, isString } from '../values/expect.js';
import { entriesOf, extended, functionOfEntries, indexOfKey, sequenceOf } from '../values/functions.js';
import { hashA, keyAt } from '../values/hash.js';
import { infiniteSet } from '../values/ranges.js';
import { setOf, sortedSet } from '../values/sets.js';
import { elementsMax, functionFrom, reserveValue, type SetValue, type Value, ValueError } from '../values/value.js';
import { type BuiltInModule, higherOrder, natives, type OperatorValue, refused, withRuntime } from './native.js';
import { randomElement, randomization } from './random.js';
import { printedText, textOf } from './text.js';
import { getOrDefault, registerOperators } from './tlc-get.js';

/** The first argument of `Assert` was false. The message is its second argument. */
export class AssertionFailure extends ValueError {
  override readonly name: string = 'AssertionFailure';
}

const assert = (condition: Value, message: Value): Value => {
  if (!asBoolean(condition)) throw new AssertionFailure(isString(message) ? message.text : printedText(message));
  return true;
};

/** `f @@ g`. */
const merged = (f: Value, g: Value): Value => {
  const left = asFunction(f);
  const right = asFunction(g);
  if (right.values.length === 1) return extended(left, keyAt(right, 0), right.values[0] as Value);
  const added = entriesOf(right).filter(([key]) => indexOfKey(left, key) < 0);
  return added.length === 0 ? left : functionOfEntries([...entriesOf(left), ...added]);
};

/** Every ordering of distinct `items`. */
export const orderingsOf = (items: readonly Value[]): Value[][] => {
  const count = items.reduce<number>((product, _, i) => product * (i + 1), 1);
  if (count > elementsMax) throw new ValueError(`${items.length} elements have more than ${elementsMax} permutations`);
  reserveValue(count * (objectWords + items.length));
  if (items.length === 0) return [[]];
  return items.flatMap((first, i) => orderingsOf(items.toSpliced(i, 1)).map((rest) => [first, ...rest]));
};

/** An insertion sort, because the order of ties must be TLC's: `<` keeps them, and `<=` reverses them. */
export const sortedBy = (items: readonly Value[], isBefore: OperatorValue): Value => {
  const sorted: Value[] = [];
  for (const item of items)
    sorted.splice(sorted.findLastIndex((other) => !asBoolean(isBefore(item, other))) + 1, 0, item);
  return sequenceOf(sorted);
};

const printing = (runtime: Runtime, out: Value, result: Value): Value => {
  runtime.print(printedText(out));
  return result;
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
      ...registerOperators,
      ...randomElement,
      Print: withRuntime(printing, true),
      PrintT: withRuntime((runtime, out) => printing(runtime, out, true), true),
      SortSeq: higherOrder([0, 2], (s: Value, isBefore: OperatorValue) => sortedBy(asSequence(s), isBefore)),
      ToString: withRuntime(({ atoms }, value) => atoms.string(textOf(value)), false),
    },
  },
  TLCExt: {
    natives: {
      ...natives({ TLCNoOp: (value) => value, TLCCache: (value, _key) => value, TLCFP: hashA }),
      ...getOrDefault,
      TLCModelValue: withRuntime(({ atoms }, name) => atoms.computedModelValue(asText(name)), false),
      ...refused('it depends on the internals of TLC', {
        AssertError: 2,
        CounterExample: 0,
        PickSuccessor: 1,
        TLCDefer: 1,
        ToTrace: 1,
        Trace: 0,
      }),
    },
    text: `
      LOCAL INSTANCE TLC
      AssertEq(a, b) == IF a = b THEN TRUE ELSE Print(<<a, "#", b>>, FALSE)
      TLCGetAndSet(key, Op(_, _), value, fallback) ==
        CHOOSE old \\in {TLCGetOrDefault(key, fallback)} : TLCSet(key, Op(old, value))`,
  },
  Randomization: randomization,
};
