/** Builds the formulas of which lemmas are made, and takes them apart. */
import type { Bound, Formula } from './tree.js';

export const literal = (text: string): Formula => ({ kind: 'literal', name: text, args: [] });

export const builtin = (name: string, ...args: Formula[]): Formula => ({ kind: 'builtin', name, args });

export const boundTo = (bound: Bound): Formula => ({ kind: 'bound', name: '', args: [], bound });

export const binder = (name: string, bound: Bound, domain: Formula, body: Formula): Formula => ({
  ...builtin(name, domain, body),
  bound,
});

/** Whether the formula applies one of these built-in operators. */
export const applies = (formula: Formula, ...names: string[]): boolean =>
  formula.kind === 'builtin' && names.includes(formula.name);

/** The argument at `index`, which the formula's operator guarantees. A negative index counts from the end. */
export const partOf = (formula: Formula, index: number): Formula => formula.args.at(index) as Formula;

export const indexed = (target: Formula, key: Formula): Formula => builtin('[]', target, key);

/** The key with which a record's field is read. The fields of a tuple are its positions. */
export const keyOfField = (field: string): Formula => literal(/^\d+$/.test(field) ? field : `"${field}"`);

/** The field that a literal key selects. */
export const fieldOfKey = (key: Formula): string | undefined =>
  key.kind === 'literal' ? /^(?:"(\w+)"|(\d+))$/.exec(key.name)?.slice(1).join('') : undefined;

export const conjunctsOf = (formula: Formula): Formula[] =>
  applies(formula, '/\\') ? formula.args.flatMap(conjunctsOf) : [formula];

/** The conjunction of at least one formula. */
export const allOf = (parts: readonly Formula[]): Formula =>
  parts.length === 1 ? (parts[0] as Formula) : builtin('/\\', ...parts.flatMap(conjunctsOf));

/** The disjunction of at least one formula. */
export const anyOf = (parts: readonly Formula[]): Formula =>
  parts.length === 1 ? (parts[0] as Formula) : builtin('\\/', ...parts);

const opposites: ReadonlyMap<string, string> = new Map(
  ['= #', '\\in \\notin', '<= >', '< >='].flatMap((pair) => {
    const [a, b] = pair.split(' ') as [string, string];
    return [[a, b] as const, [b, a] as const];
  }),
);

export const negated = (formula: Formula): Formula => {
  if (applies(formula, '~')) return partOf(formula, 0);
  const opposite = formula.kind === 'builtin' ? opposites.get(formula.name) : undefined;
  return opposite === undefined ? builtin('~', formula) : builtin(opposite, ...formula.args);
};

/** The formula and all its parts, outermost first. */
export const partsOf = (formula: Formula): Formula[] => [formula, ...formula.args.flatMap(partsOf)];

const bodies = new WeakMap<Formula, Formula>();

/** The body of a definition. It is the same object each time, so its bound variables keep their types. */
export const bodyOf = (call: Formula): Formula =>
  bodies.getOrInsertComputed(call, () => (call.expand as NonNullable<Formula['expand']>)(call.args));

/** A name or a string as a part of a lemma's name. */
export const capitalized = (name: string): string =>
  (name.match(/[A-Za-z\d]+/g) ?? [])
    .map((word) => word.charAt(0).toUpperCase() + (/[a-z]/.test(word) ? word : word.toLowerCase()).slice(1))
    .join('');

/** Replaces each outermost part for which `replace` returns a formula. */
export const rewritten = (formula: Formula, replace: (part: Formula) => Formula | undefined): Formula =>
  replace(formula) ??
  (formula.args.length === 0 ? formula : { ...formula, args: formula.args.map((arg) => rewritten(arg, replace)) });

export const substituted = (formula: Formula, values: ReadonlyMap<Bound, Formula>): Formula =>
  rewritten(formula, ({ kind, bound }) => (kind === 'bound' ? values.get(bound as Bound) : undefined));

/** The free variables, in order of appearance. */
export const freeIn = (formula: Formula): Bound[] => {
  if (formula.kind === 'bound') return [formula.bound as Bound];
  return [...new Set(formula.args.flatMap(freeIn))].filter((bound) => bound !== formula.bound);
};

const namesInBodies = new WeakMap<object, readonly string[]>();

/** The variables that a formula reads, also through definitions. An action has the name `'` among them. */
export const readBy = (formula: Formula): string[] => {
  if (formula.kind === 'variable') return [formula.name];
  const names = formula.args.flatMap(readBy);
  if (applies(formula, "'", 'UNCHANGED')) names.push("'");
  const { expand } = formula;
  if (expand !== undefined) {
    if (!namesInBodies.has(expand)) namesInBodies.set(expand, readBy(expand(formula.args.map(() => literal('0')))));
    names.push(...(namesInBodies.get(expand) ?? []));
  }
  return [...new Set(names)];
};

export const isAction = (formula: Formula): boolean => readBy(formula).includes("'");

/** Every way to take one item from each list. */
export const choicesOf = <T>(lists: readonly (readonly T[])[]): T[][] =>
  lists.reduce<T[][]>((heads, list) => heads.flatMap((head) => list.map((item) => [...head, item])), [[]]);
