/** The ways in which the monitor's compiler refuses a module. Each throws a `TlaError` at the place of `term`. */
import type { BinderForm, Form, Term } from '../modules/terms.js';
import { TlaError } from '../syntax/source.js';

const rules = {
  local: 'rule 1: an action of node n reads and writes only v[n]',
  channel:
    'rule 2: an action receives one element of a channel or adds one, and a guard only asks whether packets have arrived',
  ghost: 'rule 3: only a ghost may depend on a ghost, and a ghost never blocks an action',
} as const;

/** What a variable is to a monitor. Each role has one rule. */
export type Role = keyof typeof rules;

/** One node could not check this alone. */
export const notLocal = ({ span }: Term, role: Role, found: string, remedy?: string): never => {
  throw new TlaError(span, `${found}. This breaks locality ${rules[role]}${remedy === undefined ? '' : `. ${remedy}`}`);
};

/** How to write an action that only some nodes take. */
export const roleRemedy =
  'For a role, write \\E n \\in Nodes : A(n, ...), use only v[n], and add a guard such as n = Coordinator';

/** The module may be local, but it is not in the form that the compiler reads. */
export const misshapen = ({ span }: Term, sentence: string): never => {
  throw new TlaError(span, sentence);
};

const formNames: Readonly<Partial<Record<Form | BinderForm | Term['kind'], string>>> = {
  case: 'CASE',
  choose: 'CHOOSE',
  enabled: 'ENABLED',
  functionSet: 'a set of functions [S -> T], except after \\in',
  product: '\\X, except after \\in',
  recordSet: 'a set of records [f : S], except after \\in',
  recursiveFunction: 'a function definition f[x \\in S]',
  unsupported: 'an unbounded quantifier, or a number above 2^53 - 1',
};

const nameOf = (term: Term): string => {
  if (term.kind === 'call' && term.operator.name === 'Seq') return 'the operator Seq, except after \\in';
  if (term.kind === 'call') return `the operator ${term.operator.name}`;
  return formNames[term.kind === 'binder' ? term.form : term.kind] ?? 'a temporal operator';
};

/** The compiler has no translation for this. */
export const unsupported = (term: Term, what: string = nameOf(term)): never =>
  misshapen(term, `a monitor does not support ${what}; docs/monitor.md lists what it supports`);

/** A name that generated code uses as a property. An inherited property would make a missing field look present. */
export const propertyName = (term: Term, name: string): string =>
  /^[A-Za-z]\w*$/.test(name) && !(name in Object.prototype) && name !== 'toJSON'
    ? name
    : unsupported(term, `the name ${name}`);
