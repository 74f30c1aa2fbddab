/** Names a lemma for what it says. */
import type { Implication } from './implications.js';
import { applies, capitalized, conjunctsOf, fieldOfKey, partOf, partsOf, readBy } from './language/formula.js';
import { keyOf } from './language/print.js';
import type { Formula } from './language/tree.js';
import type { Lemma } from './search/lemma.js';

const numerals: Readonly<Record<string, string>> = {
  0: 'Zero',
  1: 'One',
  '-1': 'Unset',
  '{}': 'Empty',
  '<<>>': 'Empty',
  Nat: 'Number',
  Int: 'Number',
};

/** A term as a word: its field, its variable or its value. A bound variable is called after its set. */
export const wordFor = (term: Formula | undefined): string => {
  if (term === undefined) return '';
  const { kind, name, args, bound } = term;
  if (kind === 'bound')
    return bound?.type.kind === 'scalar' ? wordFor(bound.type.sort?.set).replace(/(?<=\w\w)s$/, '') : '';
  const numeral = numerals[keyOf(term)];
  if (numeral !== undefined) return numeral;
  if (kind !== 'builtin' || args.length === 0) return capitalized(name);
  if (name === 'Len' || name === 'Cardinality') return `${wordFor(args[0])}Size`;
  const field = name === '[]' ? fieldOfKey(partOf(term, 1)) : undefined;
  if (field === undefined) return wordFor(args.find((arg) => readBy(arg).length > 0) ?? args[0]);
  const { type } = partOf(term, 0).bound ?? {};
  const position = /^\d/.test(field) && type?.kind === 'structure' ? type.fields.get(field) : undefined;
  return position?.kind === 'scalar'
    ? wordFor({ kind: 'bound', name: '', args: [], bound: { type: position } })
    : capitalized(field);
};

const verbs: Readonly<Record<string, string>> = {
  '=': 'Is',
  '#': 'IsNot',
  '<': 'Below',
  '<=': 'AtMost',
  '>': 'Above',
  '>=': 'AtLeast',
  '\\in': 'In',
  '\\notin': 'NotIn',
  '\\subseteq': 'Within',
};

const isString = ({ name }: Formula): boolean => name.startsWith('"');

/** A predicate as a few words. */
const phraseFor = (formula: Formula): string => {
  const [first, second] = formula.args as [Formula, Formula];
  if (applies(formula, '~')) return `Not${phraseFor(first)}`;
  if (applies(formula, '/\\', '\\/', '=>')) return phraseFor(partOf(formula, -1));
  if (applies(formula, '\\A', '\\E')) {
    const isQuorum = formula.name === '\\E' && applies(second, '\\A') && partOf(second, 0).bound === formula.bound;
    if (isQuorum) return `Quorum${phraseFor(partOf(second, 1))}`;
    return `${formula.name === '\\A' ? 'All' : 'Some'}${readBy(first).length > 0 ? wordFor(first) : phraseFor(second)}`;
  }
  const verb = formula.kind === 'builtin' ? verbs[formula.name] : undefined;
  if (verb === undefined) return wordFor(formula);
  if (applies(second, '{}') && second.args.length > 0) return second.args.map(wordFor).join('Or');
  if (isString(second)) return `${formula.name === '=' ? '' : 'Not'}${wordFor(second)}`;
  const isMember = applies(formula, '\\in', '\\notin') && (first.kind === 'bound' || applies(first, '|->', '<<>>'));
  return `${isMember ? '' : wordFor(first)}${verb}${wordFor(second)}`;
};

/** The name may be taken already. */
export const titleOf = ({ lemmas, premises, conclusions }: Implication): string => {
  const { shape, literals } = lemmas[0] as Lemma;
  const derived = literals.find(({ atom }) => atom.title !== undefined)?.atom.title;
  if (derived !== undefined) return derived;
  const { quantifiers } = shape;
  const tests = quantifiers.flatMap((quantifier) => quantifier.tests);
  const sets = quantifiers
    .flatMap(({ ranges }) => ranges.map(({ set }) => set))
    .filter((set) => readBy(set).length > 0);
  const tag = wordFor(tests.map((test) => partOf(test, 1)).find(isString));
  const topic = /^[A-Z]/.test(tag) ? tag : wordFor(sets[0]) + tag;
  const conditions = premises.filter((premise) => !tests.includes(premise));
  const condition = conditions.find((one) => readBy(one).length > 0) ?? conditions[0];
  const last = conjunctsOf(conclusions[0] as Formula).at(-1) as Formula;
  if (partsOf(last).some((part) => applies(part, '+')) && conditions.length === 0)
    return `${topic || wordFor(last)}Sum`;
  if (applies(last, '=') && last.args.every(({ kind }) => kind === 'bound'))
    return `Unique${topic || (condition && phraseFor(condition).replace(/^In(?=[A-Z])/, '')) || wordFor(last)}`;
  if (conclusions.length > 1 && conclusions.every((one) => applies(one, '<', '<=', '>', '>=')))
    return `${topic || wordFor(last)}Bounds`;
  const phrase = phraseFor(last);
  if (condition === undefined) return topic + phrase;
  const subject = phraseFor(condition);
  // Two variables may hold the same string, and the name should then say which is meant.
  return `${topic}${subject}Implies${phrase === subject ? wordFor(last) : ''}${phrase}`;
};
