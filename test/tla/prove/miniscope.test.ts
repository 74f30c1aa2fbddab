/** Moving quantifiers inward keeps a formula's meaning, and frees a witness from variables that it does not need. */
import { expect, it } from 'vitest';
import { Random } from '../../../src/platform/random.js';
import { and, type Expr, exists, forall, not, or, same, symbol, variable } from '../../../src/tla/prove/logic/expr.js';
import { miniscoped } from '../../../src/tla/prove/logic/miniscope.js';
import { print } from '../../../src/tla/prove/logic/smt.js';

const holds = (name: string, ...args: Expr[]): Expr => symbol(name, 'Bool', args);

it('a witness no longer depends on a variable that only its alternative uses', () => {
  const [v, a] = [variable('Any'), variable('Any')];
  const formula = forall([v], exists([a], or(holds('kept', v), holds('left', a))));
  expect(print(miniscoped(formula))).toBe(
    print(not(and(not(exists([a], holds('left', a))), not(forall([v], holds('kept', v)))))),
  );
});

const randomFormula = (random: Random, scope: readonly Expr[], depth: number): Expr => {
  const part = (inner = scope): Expr => randomFormula(random, inner, depth - 1);
  const choice = scope.length === 0 ? 0 : depth <= 0 ? 5 : random.int(0, 5);
  if (choice < 2) {
    const bound = Array.from({ length: random.int(1, 2) }, () => variable('Any'));
    return random.pick([exists, forall])(bound, part([...scope, ...bound]));
  }
  if (choice < 5) return random.pick([and, or, and, or, same])(part(), part());
  const atom = holds(random.pick(['p', 'q']), random.pick(scope), random.pick(scope));
  return random.pick([atom, not(atom)]);
};

/** The truth of `e` over two elements. Each of the eight bits of `facts` gives one atom. */
const isTrue = (e: Expr, facts: number, values: ReadonlyMap<Expr, number>): boolean => {
  const inner = (arg: Expr): boolean => isTrue(arg, facts, values);
  const [a, b] = e.args as [Expr, Expr];
  const unset = e.bound.find((v) => !values.has(v));
  if (unset !== undefined) return [0, 1].some((value) => isTrue(e, facts, new Map(values).set(unset, value)));
  if (e.kind === 'literal') return e.value === true;
  if (e.kind === 'symbol')
    return ((facts >> ((e.op === 'p' ? 4 : 0) + 2 * (values.get(a) as number) + (values.get(b) as number))) & 1) === 1;
  if (e.op === '=') return inner(a) === inner(b);
  if (e.op === 'not') return !inner(a);
  return e.op === 'or' ? e.args.some(inner) : e.args.every(inner);
};

it('random formulas keep their truth in random structures', () => {
  const random = new Random(1);
  let changed = 0;
  for (let round = 0; round < 400; round++) {
    const formula = randomFormula(random, [], 5);
    const moved = miniscoped(formula);
    if (moved !== formula) changed++;
    const structures = Array.from({ length: 24 }, () => random.int(0, 255));
    const truths = (f: Expr): boolean[] => structures.map((facts) => isTrue(f, facts, new Map()));
    expect(truths(moved), print(formula)).toEqual(truths(formula));
  }
  expect(changed).toBeGreaterThan(100);
});
