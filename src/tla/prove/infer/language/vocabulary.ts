/** Reads the types and the patterns of a module. */
import { Analysis, levels } from '../../../modules/facts.js';
import { callOf, localTerm } from '../../../modules/terms.js';
import { TlaError } from '../../../syntax/source.js';
import { type Claim, type Conjunct, termsBehind, termsOf } from '../../claim.js';
import { allOf, applies, partOf } from './formula.js';
import { GuardReader } from './guards.js';
import { type Pattern, Patterns } from './patterns.js';
import { Reader } from './reader.js';
import type { Formula } from './tree.js';
import { type ConstantValue, Typing } from './typing.js';

const checkType = ({ modules }: Claim, typing: Typing, name: string): void => {
  const type = typing.variables.get(name);
  if (type !== undefined && type.kind !== 'unknown') return;
  const meaning = modules.scope.lookUp(name);
  throw new TlaError(
    meaning?.kind === 'operator' ? meaning.operator.span : undefined,
    type === undefined
      ? `the invariant gives the variable ${name} no type; add "${name} \\in ..." or "${name} \\subseteq ..." to the type invariant, and name that with --invariant`
      : `inference cannot read the type of the variable ${name}; build its set from constants, Nat, BOOLEAN, STRING, SUBSET, Seq, records, tuples and functions`,
  );
};

/** The author's definitions with parameters often name what a lemma needs, even if no action uses them. */
const readDefinitions = (claim: Claim, reader: Reader, guards: GuardReader): void => {
  const analysis = new Analysis();
  for (const meaning of claim.modules.scope.names.values()) {
    if (meaning.kind !== 'operator') continue;
    const { operator } = meaning;
    const { body, parameters, span } = operator;
    if (body === undefined || span.source.isBuiltIn || analysis.ofBody(operator).level !== levels.state) continue;
    if (parameters.length === 0 || parameters.some(({ arity }) => arity > 0)) continue;
    const call = callOf(
      operator,
      parameters.map((local) => localTerm(local, span)),
      span,
    );
    const isUsable = [...termsBehind([call])].every(
      (term) => term.kind !== 'enabled' && (term.kind !== 'call' || !analysis.isRecursive(term.operator)),
    );
    if (isUsable) guards.readDefinition((args) => reader.applied(operator, args), parameters.length);
  }
};

const isTypeConjunct = (formula: Formula): boolean =>
  applies(formula, '\\in', '\\subseteq') && partOf(formula, 0).kind === 'variable';

export interface Vocabulary {
  readonly typing: Typing;
  readonly patterns: Patterns;
  /** The patterns that the module states itself. */
  readonly guards: readonly Pattern[];
  /** The conjuncts of the given claims. */
  readonly goals: readonly Formula[];
  readonly next: Formula;
}

/** Throws a `TlaError` if the invariant gives a variable no type. */
export const vocabularyOf = (claim: Claim, constantOf: ConstantValue): Vocabulary => {
  const reader = new Reader(claim.modules.scope);
  const read = (conjuncts: readonly Conjunct[]): Formula[] => conjuncts.map(({ term }) => reader.read(term));
  const assumptions = read(claim.assumptions);
  const goals = read([...claim.invariant, ...claim.safety]);
  const next = read(claim.spec.next);
  const typing = new Typing(constantOf);
  for (const constant of claim.constants) typing.declareSort(reader.applied(constant, []));
  for (const conjunct of [...assumptions, ...goals]) typing.declare(conjunct);
  for (const { name } of claim.modules.variables) checkType(claim, typing, name);
  for (const formula of [...assumptions, ...goals, ...read(claim.spec.init), ...next]) typing.typeOf(formula);

  const patterns = new Patterns();
  for (const [name, type] of typing.variables)
    patterns.addTerm({ formula: { kind: 'variable', name, args: [] }, type, holes: [], needs: [] });
  for (const [name, type] of typing.constants)
    if (type.kind === 'function')
      patterns.addTerm({ formula: { kind: 'constant', name, args: [] }, type, holes: [], needs: [] });
  const ofTypes = new Set(patterns.all);
  const guards = new GuardReader(typing, patterns);
  for (const formula of [...next, ...goals.filter((goal) => !isTypeConjunct(goal))]) guards.read(formula);
  readDefinitions(claim, reader, guards);
  for (const term of termsBehind(termsOf([...claim.spec.init, ...claim.safety])))
    if (term.kind === 'value' && typeof term.value === 'number' && term.value > 0)
      patterns.totals.add(String(term.value));
  const stated = patterns.all.filter((pattern) => !ofTypes.has(pattern));
  patterns.addQuantified(typing.quorumSorts);
  return { typing, patterns, guards: stated, goals, next: allOf(next) };
};
