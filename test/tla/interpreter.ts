/**
 * A plain interpreter of the syntax tree, which shares nothing with the compiler but the parser. Arguments are passed
 * by name, nothing is cached or lazy, and two values are equal if their canonical texts are.
 */
import type { Bound, Expression } from '../../src/tla/syntax/tree.js';

export type Plain =
  | boolean
  | number
  | string
  | { readonly set: readonly Plain[] }
  | { readonly pairs: readonly (readonly [Plain, Plain])[] };

export type Valuation = Readonly<Record<string, Plain>>;

interface Step {
  readonly state: Valuation;
  readonly next: Valuation | undefined;
}

/** What a name means: a function of its arguments, which are meanings too, and of the step in which it is used. */
type Meaning = (step: Step, args: readonly Meaning[]) => Plain;
type Names = Readonly<Record<string, Meaning>>;

export class NoValue extends Error {}

const noValue = (): never => {
  throw new NoValue();
};

export const textOf = (value: Plain): string => {
  if (typeof value !== 'object') return JSON.stringify(value);
  if ('set' in value) return `{${[...new Set(value.set.map(textOf))].sort().join()}}`;
  return `(${value.pairs
    .map((pair) => pair.map(textOf).join(':'))
    .sort()
    .join()})`;
};

const same = (a: Plain, b: Plain): boolean => textOf(a) === textOf(b);
const set = (items: readonly Plain[]): Plain => ({
  set: [...new Map(items.map((item) => [textOf(item), item])).values()],
});
const sequence = (items: readonly Plain[]): Plain => ({ pairs: items.map((item, i) => [i + 1, item]) });
const elements = (value: Plain): readonly Plain[] => (value as { set: Plain[] }).set;
const pairs = (value: Plain): readonly (readonly [Plain, Plain])[] => (value as { pairs: [Plain, Plain][] }).pairs;
const at = (f: Plain, key: Plain): Plain => pairs(f).find(([other]) => same(key, other))?.[1] ?? noValue();
const items = (s: Plain): Plain[] => pairs(s).map((_, i) => at(s, i + 1));
const has = (s: Plain, item: Plain): boolean => elements(s).some((other) => same(item, other));
const product = <T>(lists: readonly (readonly T[])[]): T[][] =>
  lists.reduce<T[][]>((rows, list) => rows.flatMap((row) => list.map((item) => [...row, item])), [[]]);
const functions = (keys: readonly Plain[], ranges: readonly Plain[]): Plain =>
  set(
    product(ranges.map(elements)).map((row) => ({ pairs: row.map((value, i) => [keys[i] as Plain, value] as const) })),
  );

const numeric: Readonly<Record<string, (a: number, b: number) => Plain>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '-.': (a) => -a,
  '\\div': (a, b) => (b === 0 ? noValue() : Math.floor(a / b)),
  '%': (a, b) => (b <= 0 ? noValue() : a - b * Math.floor(a / b)),
  '<': (a, b) => a < b,
  '>=': (a, b) => a >= b,
  '..': (a, b) => set(Array.from({ length: Math.max(0, b - a + 1) }, (_, i) => a + i)),
};

const strict: Readonly<Record<string, (a: Plain, b: Plain) => Plain>> = {
  TRUE: () => true,
  FALSE: () => false,
  '~': (a) => !a,
  '=': same,
  '#': (a, b) => !same(a, b),
  '<=>': same,
  '\\in': (a, b) => has(b, a),
  '\\notin': (a, b) => !has(b, a),
  '\\subseteq': (a, b) => elements(a).every((item) => has(b, item)),
  '\\cup': (a, b) => set([...elements(a), ...elements(b)]),
  '\\cap': (a, b) => set(elements(a).filter((item) => has(b, item))),
  '\\': (a, b) => set(elements(a).filter((item) => !has(b, item))),
  '\\X': (a, b) => functions([1, 2], [a, b]),
  SUBSET: (a) => set(product(elements(a).map((item) => [[], [item]])).map((row) => set(row.flat()))),
  UNION: (a) => set(elements(a).flatMap(elements)),
  DOMAIN: (f) => set(pairs(f).map(([key]) => key)),
  Cardinality: (a) => elements(a).length,
  Len: (s) => pairs(s).length,
  Head: (s) => at(s, 1),
  Tail: (s) => (pairs(s).length === 0 ? noValue() : sequence(items(s).slice(1))),
  Append: (s, item) => sequence([...items(s), item]),
  '\\o': (a, b) => sequence([...items(a), ...items(b)]),
  ':>': (key, value) => ({ pairs: [[key, value]] }),
  '@@': (f, g) => ({
    pairs: [...pairs(f), ...pairs(g).filter(([key]) => !pairs(f).some(([other]) => same(key, other)))],
  }),
};

/** `allStates` are the states over which ENABLED ranges. */
export const interpret = (
  whole: Expression,
  state: Valuation,
  next: Valuation | undefined,
  allStates: readonly Valuation[],
): Plain => {
  const bindings = (bounds: readonly Bound[], names: Names, step: Step): { names: Names; values: Plain[] }[] => {
    const bound = bounds.flatMap(({ names: list, domain }) =>
      list.map(({ text }) => ({ text, domain: run(domain as Expression, names, step) })),
    );
    // Only integers are chosen from, and CHOOSE takes the least.
    const lists = bound.map(({ domain }) =>
      elements(domain).toSorted((a, b) => (typeof a === 'number' ? a - (b as number) : 0)),
    );
    return product(lists).map((values) => ({
      values,
      names: { ...names, ...Object.fromEntries(bound.map(({ text }, i) => [text, () => values[i] as Plain])) },
    }));
  };

  const abstraction =
    (parameters: readonly string[], body: Expression, names: () => Names): Meaning =>
    (step, args) =>
      run(body, { ...names(), ...Object.fromEntries(parameters.map((name, i) => [name, args[i] as Meaning])) }, step);

  const applied = (name: string, args: readonly Expression[], names: Names, step: Step): Plain => {
    const [first, second] = args as [Expression, Expression];
    const primed = (): Plain => run(first, names, { state: step.next as Valuation, next: undefined });
    const defined = names[name];
    if (defined !== undefined) {
      const meaningOf = (arg: Expression): Meaning =>
        arg.kind === 'lambda'
          ? abstraction(
              arg.parameters.map(({ name }) => name.text),
              arg.body,
              () => names,
            )
          : (later) => run(arg, names, later);
      return defined(step, args.map(meaningOf));
    }
    if (name in step.state) return step.state[name] as Plain;
    if (name === "'") return primed();
    if (name === 'UNCHANGED') return same(primed(), run(first, names, step));
    if (name === 'ENABLED') return allStates.some((other) => run(first, names, { state: step.state, next: other }));
    if (name === '=>') return !run(first, names, step) || run(second, names, step);
    const [a, b] = args.map((arg) => run(arg, names, step)) as [Plain, Plain];
    return numeric[name]?.(a as number, b as number) ?? (strict[name] as (a: Plain, b: Plain) => Plain)(a, b);
  };

  const run = (e: Expression, names: Names, step: Step): Plain => {
    const value = (part: Expression): Plain => run(part, names, step);
    switch (e.kind) {
      case 'number':
      case 'string':
        return e.value;
      case 'apply':
        return applied(e.name, e.args, names, step);
      case 'junction':
        return e.operator === '/\\' ? e.items.every(value) : e.items.some(value);
      case 'if':
        return value(value(e.condition) ? e.yes : e.no);
      case 'case':
        return value(e.arms.find(({ guard }) => value(guard))?.value ?? e.other ?? noValue());
      case 'set':
        return set(e.items.map(value));
      case 'tuple':
        return sequence(e.items.map(value));
      case 'record':
        return { pairs: e.fields.map((field) => [field.name.text, value(field.value)]) };
      case 'recordSet':
        return functions(
          e.fields.map((field) => field.name.text),
          e.fields.map((field) => value(field.value)),
        );
      case 'functionSet': {
        const [keys, range] = [elements(value(e.domain)), value(e.range)];
        return functions(
          keys,
          keys.map(() => range),
        );
      }
      case 'index':
        return at(value(e.target), value(e.index));
      case 'except':
        return e.updates.reduce((target, update) => {
          const change = (old: Plain, [key, ...rest]: readonly Expression[]): Plain => {
            if (key === undefined) return run(update.value, { ...names, '@': () => old }, step);
            const index = value(key);
            return {
              pairs: pairs(old).map(([other, item]) => [other, same(index, other) ? change(item, rest) : item]),
            };
          };
          return change(target, update.path);
        }, value(e.target));
      case 'subscripted': {
        const isUnchanged = applied('UNCHANGED', [e.subscript], names, step);
        return e.form === 'square' ? isUnchanged || value(e.action) : !isUnchanged && value(e.action);
      }
      case 'let': {
        const inner: Record<string, Meaning> = { ...names };
        for (const definition of e.definitions)
          if (definition.kind === 'operator')
            inner[definition.name.text] = abstraction(
              definition.parameters.map(({ name }) => name.text),
              definition.body,
              () => inner,
            );
        return run(e.body, inner, step);
      }
      case 'binder': {
        const rows = bindings(e.bounds, names, step);
        const body = (row: { names: Names }): Plain => run(e.body, row.names, step);
        if (e.form === '\\A') return rows.every(body);
        if (e.form === '\\E') return rows.some(body);
        if (e.form === 'CHOOSE') return rows.find(body)?.values[0] ?? noValue();
        if (e.form === 'filter') return set(rows.filter(body).map(({ values }) => values[0] as Plain));
        return e.form === 'map'
          ? set(rows.map(body))
          : { pairs: rows.map((row) => [row.values[0] as Plain, body(row)]) };
      }
      default:
        throw new Error(`the interpreter does not know ${e.kind}`);
    }
  };
  return run(whole, {}, { state, next });
};
