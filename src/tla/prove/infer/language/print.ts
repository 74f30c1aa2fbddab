/** Prints a formula as TLA+ on one line, with no more parentheses than a reader needs. */
import { infixOperators, prefixOperators } from '../../../syntax/operators.js';
import { applies, fieldOfKey, partOf } from './formula.js';
import type { Bound, Formula } from './tree.js';

/** The names of the variables in scope. */
export type Names = ReadonlyMap<Bound, string>;

/** Chooses the name of a variable, which must differ from those in scope. */
export type Naming = (bound: Bound, domain: Formula, names: Names) => string;

/** Names that depend only on the formula's structure, so that equal formulas have equal texts. */
const plainNaming: Naming = (_bound, _domain, names) => `x${names.size}_`;

/** Whether the formula extends as far to the right as possible. */
const isOpenEnded = (formula: Formula): boolean => applies(formula, '\\A', '\\E', 'CHOOSE', 'IF', 'CASE');

const precedenceOf = (formula: Formula): { readonly low: number; readonly high: number } | undefined => {
  if (isOpenEnded(formula)) return { low: 0, high: 0 };
  if (formula.args.length === 0) return undefined;
  return (formula.args.length === 1 ? prefixOperators : infixOperators).get(formula.name);
};

const printBinder = (formula: Formula, names: Names, naming: Naming): string => {
  const inner = new Map(names);
  const groups: { names: string[]; domain: string }[] = [];
  let body = formula;
  do {
    const domain = print(partOf(body, 0), inner, naming);
    // A list of bounds cannot refer to its own variables.
    const own = groups.flatMap((group) => group.names);
    if (domain.match(/\w+/g)?.some((word) => own.includes(word))) break;
    const name = naming(body.bound as Bound, partOf(body, 0), inner);
    inner.set(body.bound as Bound, name);
    if (groups.at(-1)?.domain === domain) groups.at(-1)?.names.push(name);
    else groups.push({ names: [name], domain });
    body = partOf(body, 1);
  } while (applies(formula, '\\A', '\\E') && applies(body, formula.name));
  const bounds = groups.map((group) => `${group.names.join(', ')} \\in ${group.domain}`).join(', ');
  const text = print(body, inner, naming);
  if (formula.name === '{x : P}') return `{${bounds} : ${text}}`;
  if (formula.name === '{e : x}')
    return `{${isOpenEnded(body) || applies(body, '\\in') ? `(${text})` : text} : ${bounds}}`;
  return formula.name === '[x |-> e]' ? `[${bounds} |-> ${text}]` : `${formula.name} ${bounds} : ${text}`;
};

const printForm = (formula: Formula, texts: readonly string[], target: string): string | undefined => {
  const { name, fields = [] } = formula;
  if (name === '{}') return `{${texts.join(', ')}}`;
  if (name === '<<>>') return `<<${texts.join(', ')}>>`;
  if (name === '|->' || name === ':') return `[${texts.map((text, i) => `${fields[i]} ${name} ${text}`).join(', ')}]`;
  if (name === '->') return `[${texts.join(' -> ')}]`;
  if (name === 'IF') return `IF ${texts[0]} THEN ${texts[1]} ELSE ${texts[2]}`;
  if (name === 'EXCEPT') return `[${texts[0]} EXCEPT ![${texts.slice(1, -1).join('][')}] = ${texts.at(-1)}]`;
  if (name !== '[]') return undefined;
  const field = fieldOfKey(partOf(formula, 1));
  return field !== undefined && /^[A-Za-z]/.test(field) ? `${target}.${field}` : `${target}[${texts[1]}]`;
};

/** `names` has the free variables. */
export const print = (formula: Formula, names: Names = new Map(), naming: Naming = plainNaming): string => {
  const { kind, name, args, bound } = formula;
  if (kind === 'bound') return names.get(bound as Bound) ?? '?';
  if (bound !== undefined) return printBinder(formula, names, naming);
  const texts = args.map((arg) => print(arg, names, naming));
  const own = precedenceOf(formula);
  const operands = args.map((arg, i) => {
    const inner = precedenceOf(arg);
    const isLast = i === args.length - 1 && name === '=>' && isOpenEnded(arg);
    const isPlain = inner === undefined || isLast || (own !== undefined && name !== '~' && inner.low > own.high);
    return isPlain ? (texts[i] as string) : `(${texts[i]})`;
  });
  const form = kind === 'builtin' ? printForm(formula, texts, operands[0] ?? '') : undefined;
  if (form !== undefined) return form;
  if (args.length === 0) return name;
  if (own === undefined) return `${name}(${texts.join(', ')})`;
  if (args.length > 1) return operands.join(` ${name} `);
  return `${name === '-.' ? '-' : name}${/^\w/.test(name) ? ' ' : ''}${operands[0]}`;
};

/** The text with the given free variables numbered in order. */
export const keyOf = (formula: Formula, free: readonly Bound[] = []): string =>
  print(formula, new Map(free.map((bound, i) => [bound, `x${i}_`])));
