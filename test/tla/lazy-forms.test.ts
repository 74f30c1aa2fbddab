/** A value's lazy form changes no result: every built-in operator gives the same on lazy and on listed arguments. */
import { expect, it } from 'vitest';
import { EvaluationError } from '../../src/tla/compiler/compiler.js';
import { optionalModules, standardModules } from '../../src/tla/library/modules.js';
import type { Local } from '../../src/tla/modules/terms.js';
import { asFunction } from '../../src/tla/values/expect.js';
import { entriesOf, functionOfEntries, sequenceOf } from '../../src/tla/values/functions.js';
import { cartesianProduct, functionSet, powerSet, sequenceSet } from '../../src/tla/values/products.js';
import { naturals, range } from '../../src/tla/values/ranges.js';
import { filtered, has, setOf, unionOf } from '../../src/tla/values/sets.js';
import { show } from '../../src/tla/values/show.js';
import { itemsOf, LazyFunction, SetValue, type Value } from '../../src/tla/values/value.js';
import { sized } from '../campaign-size.js';
import { Choices, firstSeed } from './generated/choices.js';
import { specOf } from './specs.js';

/** Builds the value anew on each call, because an operator may list it in place. */
type Lazy = () => Value;

const listed = (value: Value): Value => {
  if (typeof value !== 'object' || value === naturals) return value;
  if (value instanceof SetValue) return setOf(itemsOf(value).map(listed));
  return functionOfEntries(entriesOf(asFunction(value)).map(([key, item]) => [listed(key), listed(item)]));
};

/** Ranges with a negative bound are lazy. */
const drawIntegers = (random: Choices): Lazy => {
  const kept = setOf([0, 1, 2].filter(() => random.chance(0.4)));
  const filter = (): SetValue => filtered(range(-1, 3), (item) => has(kept, item));
  return random.oneOf<Lazy>(
    filter,
    filter,
    () => unionOf([filter(), kept]),
    () => range(-1, 1),
  );
};

const drawFunction = (random: Choices): Lazy => {
  const length = random.int(0, 3);
  const keys = random.chance(0.6)
    ? () => filtered(range(-1, 3), (key) => has(range(1, length), key))
    : drawIntegers(random);
  const at = random.either<(key: Value) => Value>(
    () => (key) => 1 + (((key as number) + length + 1) % 2),
    () => drawIntegers(random),
    () => drawFunction(random),
  );
  return () => new LazyFunction(keys() as SetValue, at);
};

const drawValue = (random: Choices): Lazy => {
  const first = drawIntegers(random);
  const second = drawIntegers(random);
  const f = drawFunction(random);
  const n = random.int(0, 2);
  return random.oneOf<Lazy>(
    ...[first, second, f, f, () => n, () => n, () => naturals],
    random.oneOf<Lazy>(
      () => powerSet(first()),
      () => filtered(powerSet(first()), (set) => itemsOf(set as SetValue).length > n),
      () => cartesianProduct([first(), second()]),
      () => functionSet(first(), second()),
      () => setOf([first()]),
      () => setOf([f()]),
      () => sequenceOf([first(), f()]),
    ),
  );
};

const forms = String.raw`x = y
x \in y
x \subseteq y
x \cup y
x \cap y
x \ y
x \X y
SUBSET x
UNION x
DOMAIN x
{x, y}
[x -> y]
[field : x, other : y]
x[y]
[x EXCEPT ![y] = z]
[e \in x |-> y]
{e \in x : e \in y}
{<<e, y>> : e \in x}
CHOOSE e \in x : TRUE
\A e \in x : e \in y
x (+) y
x (-) y
x \sqsubseteq y
x \o y
x @@ y
x :> y`.split('\n');

const operatorArguments = ['', 'LAMBDA p : p = p', 'LAMBDA p, q : <<p, q>>'];

/** These use registers or random choices, or build sets that are too large for a quick test. */
const skipped = /TLCGet|AssertEq|Random|^(Undirected)?Graphs$/;

/** A call of each operator that the module defines, unless its result depends on more than its arguments. */
const callsIn = (module: string): string[] =>
  [...specOf(`EXTENDS ${module}`).modules.scope.names].flatMap(([name, meaning]) => {
    if (meaning.kind !== 'operator' || !/^\w/.test(name)) return [];
    const { span, native, parameters } = meaning.operator;
    if (!span.source.path.endsWith(` ${module}`) || parameters.length === 0) return [];
    if (native?.isImpure === true || native?.dependsOn !== undefined || skipped.test(name)) return [];
    const args = parameters.map(({ arity }, i) => (arity === 0 ? 'xyz'[i % 3] : operatorArguments[arity]));
    return [`${name}(${args.join(', ')})`];
  });

/** These go through all functions or orderings of their arguments, which takes minutes for sets of eight or nine. */
const listsTooMuch = (call: string, args: readonly Value[]): boolean =>
  /(jection|Permutations|SetToSeqs)\(/.test(call) &&
  args.some((value) => value instanceof SetValue && value !== naturals && itemsOf(value).length > 5);

/** A result may be infinite, so it is compared through these. */
const observers = [
  '<<r>> = <<r>> /\\ {r} # {}',
  'ToString(r)',
  'IsFiniteSet(r)',
  'Cardinality(r)',
  'r = {<<>>}',
  'r = {}',
];

type Evaluate = (args: readonly Value[]) => Value | EvaluationError;

const compiled = (module: string, parameters: string, expressions: readonly string[]): Evaluate[] => {
  const definitions = expressions.map((expression, i) => `E${i}(${parameters}) == ${expression}`);
  const spec = specOf([`EXTENDS Integers, Sequences, FiniteSets, Bags, TLC, ${module}`, ...definitions].join('\n'));
  return expressions.map((_, i) => {
    const meaning = spec.modules.scope.lookUp(`E${i}`);
    if (meaning?.kind !== 'operator' || meaning.operator.body === undefined) throw new Error(`E${i} is not defined`);
    const evaluate = spec.compiler.value(meaning.operator.body, meaning.operator.parameters as Local[]);
    return (args) => {
      try {
        return evaluate([], undefined, args);
      } catch (error) {
        if (error instanceof EvaluationError) return error;
        throw error;
      }
    };
  });
};

/** A lazy set may refuse a value of another kind, a comparison with `Nat` or a huge listing, unlike a listed one. */
const isRefusal = (error: EvaluationError): boolean =>
  /cannot be compared|infinite set Nat|it has more than/.test(error.sentence);

/** How the result of `evaluate` on the lazy arguments differs from that on the listed ones, if it does. */
const differenceOf = (evaluate: Evaluate, observe: Evaluate, lazy: readonly Lazy[]): string | undefined => {
  const observed = (args: readonly Value[]): ReturnType<Evaluate> => {
    const result = evaluate(args);
    return result instanceof EvaluationError ? result : observe([result]);
  };
  const plain = lazy.map((build) => listed(build()));
  const expected = observed(plain);
  // The text of an infinite set is that of its rule.
  if (expected instanceof EvaluationError || /Nat|Seq\(/.test(show(expected))) return undefined;
  const actual = observed(lazy.map((build) => build()));
  if (actual instanceof EvaluationError ? isRefusal(actual) : show(actual) === show(expected)) return undefined;
  const found = actual instanceof EvaluationError ? actual.sentence : show(actual);
  return `${found} instead of ${show(expected)} for ${plain.map(show).join(' and ')}`;
};

it.each(['the language', ...standardModules.keys(), ...optionalModules.keys()])(
  'the operators of %s give the same results on lazy and on listed arguments',
  (module) => {
    const calls = module === 'the language' ? forms : callsIn(module);
    const observing = compiled('Naturals', 'r', observers);
    const differences = new Map<string, string>();
    for (const [i, evaluate] of compiled(calls === forms ? 'Naturals' : module, 'x, y, z', calls).entries()) {
      const random = new Choices(firstSeed + i);
      for (let round = 0; round < sized(100, 1_000); round++) {
        const lazy = [drawValue(random), drawValue(random), drawValue(random)];
        const plain = lazy.map((build) => listed(build()));
        if (listsTooMuch(calls[i], plain) || evaluate(plain) instanceof EvaluationError) continue;
        for (const [k, observe] of observing.entries()) {
          const difference = differenceOf(evaluate, observe, lazy);
          if (difference !== undefined) differences.set(`${observers[k]} for r = ${calls[i]}`, difference);
        }
      }
    }
    expect(Object.fromEntries(differences)).toEqual({});
  },
);

it('tests membership in a set that is built from a filter without listing the filter', () => {
  let visits = 0;
  const all = unionOf([range(1, 50_000), range(2, 100_000)]);
  const counted = (): SetValue => filtered(all, () => ++visits > 0);
  expect(has(sequenceSet(counted()), sequenceOf([7]))).toBe(true);
  expect(has(cartesianProduct([naturals, counted()]), sequenceOf([0, 7]))).toBe(true);
  expect(visits).toBe(4);
});

it('does not evaluate a filter in vain on an element for which it has no value', () => {
  const messages = String.raw`{m \in [kind : {1}] \cup [kind : {2}, size : 1..3] : m.size > 1}`;
  const tests = [2, 1].map((size) => String.raw`<<[kind |-> 2, size |-> ${size}]>> \in Seq(${messages})`);
  expect(compiled('Naturals', 'x', tests).map((evaluate) => evaluate([0]))).toEqual([true, false]);
});

it('knows whether a set that is built from a filter and an infinite set is finite', () => {
  const upTo = String.raw`{n \in 1..9 : n <= x}`;
  const sets = [`Seq(${upTo})`, `[a : Nat, b : ${upTo}]`, `[${upTo} -> Nat]`, `[Nat -> ${upTo}]`];
  const tests = compiled(
    'Naturals',
    'x',
    sets.map((set) => `IsFiniteSet(${set})`),
  );
  expect([0, 1, 2].map((x) => tests.map((evaluate) => evaluate([x])))).toEqual([
    [true, true, true, true],
    [false, false, false, true],
    [false, false, false, false],
  ]);
});
