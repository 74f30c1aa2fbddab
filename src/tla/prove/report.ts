/** The text of a proof's result. */
import { violationItf } from '../model/report.js';
import type { TraceState } from '../model/traces.js';
import { placeOf } from '../syntax/source.js';
import { show } from '../values/show.js';
import type { TlaObligation, TlaProofCounterexample, TlaProofOptions, TlaProofResult } from './api.js';
import type { Claim } from './claim.js';
import type { Values } from './counterexample/scene.js';
import type { Confirmed } from './counterexample/search.js';
import type { Decision } from './decide.js';
import { builtinOf } from './encoding/closure.js';
import type { Shape } from './encoding/constants.js';
import { finiteRank } from './liveness/plan.js';
import type { Problem } from './obligations.js';
import type { Cycle } from './strategy/cycles.js';

/** What a result is about. */
export type Subject = Omit<TlaObligation, 'result'> & Pick<TlaProofCounterexample, 'facts'>;

const shapeText = ({ depth, sort, isOpen }: Shape): string => {
  if (depth === 0) return sort === 'Int' ? 'an integer' : 'a Boolean';
  return `a set${' of sets'.repeat(depth - 1)}${{ Any: '', Int: ' of integers', Bool: ' of Booleans' }[isOpen ? 'Any' : sort]}`;
};

/** Everything that a proof of the problem assumes. */
export const assumptionsOf = ({ claim, shapes }: Problem): string[] => [
  ...claim.assumptions.map(({ term: { span } }) => {
    const written = span.source.text.slice(span.start, span.end).replace(/\s+/g, ' ');
    return `${written} (${placeOf(span)})`;
  }),
  ...[...shapes].flatMap(([{ name, parameters }, shape]) => {
    if (shape.isOpen && shape.depth === 0) return [];
    const subject = parameters.length === 0 ? name : `every result of ${name}`;
    return `${subject} is ${shapeText(shape)} (inferred from its use)`;
  }),
  'Booleans, integers, strings, sets and functions are different from each other',
];

const uses = ({ terms }: Claim, operator: string): boolean => terms.some((term) => builtinOf(term) === operator);

/** The parts of the module that a proof leaves out. */
export const omissionsOf = (claim: Claim): string[] => [
  ...new Set(claim.modules.warnings),
  ...claim.abstract.fairness.map(({ term }) => `${placeOf(term.span)}: this fairness condition is not proved`),
  ...(claim.liveness === undefined ? claim.spec.others : []).map(
    ({ term }) => `${placeOf(term.span)}: this conjunct of the spec is not used`,
  ),
  ...(uses(claim, 'Assert') ? ['assertions are not proved; state their conditions in the invariant'] : []),
];

/** What a counterexample shows. */
export const failureOf = ({ action, kind, conjunct, at, isLiveness }: Subject, isStep: boolean): string => {
  if (isLiveness) return `${isStep ? action : 'a state'} violates "${conjunct}" (${at})`;
  const goal = `${conjunct} (${at})`;
  if (kind === 'safety') return `the invariant does not imply ${goal}`;
  if (kind === 'refinement') return `${isStep ? action : 'an initial state'} violates the abstract spec's ${goal}`;
  return isStep ? `${action} does not preserve ${goal}` : `an initial state violates ${goal}`;
};

/** The reason of a proof whose selected obligations all hold. */
export const partialProofOf = (obligations: readonly TlaObligation[]): string => {
  const count = obligations.filter(({ result }) => result === 'proved').length;
  return `only ${count} of ${obligations.length} obligations were selected, and ${count === 1 ? 'it holds' : 'they hold'}; for a proof, run without --action and --conjunct`;
};

/** The `By` that gives a conjunct the hypotheses with these names. */
export const byOf = (claim: Claim, subject: Subject, names: readonly string[], options: TlaProofOptions): string => {
  const hypotheses = claim.invariant
    .filter(({ name }) => names.includes(name))
    .map(({ name, within = [] }) => {
      // `By` accepts `TypeOK`, but not `TypeOK!2`.
      const definition = within.at(-1) ?? name;
      const parts = claim.invariant.filter((other) => other.within?.includes(definition));
      return parts.every((part) => names.includes(part.name)) ? definition : name;
    });
  const conjunct = subject.kind === 'refinement' ? options.refines : subject.conjunct;
  return `By(${conjunct}, ${[...new Set(hypotheses)].join(' /\\ ') || 'TRUE'})`;
};

const cycleLine = (cycle: Cycle): string =>
  [...cycle.map(({ hypothesis, value }) => `${hypothesis} (${value})`), cycle[0]?.hypothesis].join(' -> ');

const adviceOn = (cycles: readonly Cycle[]): string[] =>
  cycles.length === 0
    ? ['Raise --effort, split the conjunct, or add a lemma to the invariant.']
    : [
        ...section(
          'The solver can instantiate these hypotheses forever, because each makes a new value for the next',
          cycles.map(cycleLine),
        ),
        'Break a cycle: keep a witness of \\E in a history variable, or leave a lemma out with By.',
        'A lemma may also be missing, with a counterexample too large to find. Otherwise raise --effort.',
      ];

/** Why an obligation is undecided, and what to try. */
export const doubtOf = (claim: Claim, subject: Subject, decision: Decision & { result: 'unknown' }): string => {
  const goal = subject.isLiveness ? `"${subject.conjunct}"` : subject.conjunct;
  const lines = [
    `found no proof and no confirmed counterexample for ${subject.action} and ${goal} (${subject.at})`,
    ...factLines(subject),
  ];
  if (decision.doubt !== undefined) lines.push(`A candidate could not be evaluated: ${decision.doubt}`);
  if (subject.conjunct === finiteRank)
    return [
      ...lines,
      'The set may be infinite. State IsFiniteSet of it, or of a superset, in an ASSUME or in the invariant.',
    ].join('\n');
  if (uses(claim, 'Cardinality') && !uses(claim, 'IsFiniteSet'))
    lines.push('Cardinality is unspecified for infinite sets. Add ASSUME IsFiniteSet(S) for each finite constant set.');
  if (decision.isSatisfiable)
    lines.push(
      'More effort will not help. Look for an unspecified value, or a missing assumption such as Nil \\notin Messages.',
    );
  else lines.push(...adviceOn(decision.cycles));
  return lines.join('\n');
};

const shown = (values: Values): Record<string, string> =>
  Object.fromEntries(Array.from(values, ([name, value]) => [name, show(value)]));

const equations = (values: Readonly<Record<string, string>>): string[] =>
  Object.entries(values).map(([name, value]) => `${name} = ${value}`);

const stepName = (action: string, parameters: Readonly<Record<string, string>>): string =>
  Object.keys(parameters).length === 0 ? action : `${action} with ${equations(parameters).join(', ')}`;

/** A confirmed counterexample as plain data. */
export const counterexampleOf = (claim: Claim, subject: Subject, confirmed: Confirmed): TlaProofCounterexample => {
  const { scene, integersMax } = confirmed;
  const parameters = shown(scene.parameters);
  const states = scene.before === undefined ? [scene.after] : [scene.before, scene.after];
  const trace = states.map((state, i): TraceState => {
    const variables = new Map([...state, ...scene.constants]);
    const action = i === 0 ? undefined : { name: stepName(subject.action, parameters), at: subject.at };
    return { action, variables, shown: variables };
  });
  const rule = failureOf(subject, scene.before !== undefined);
  const violation = { code: 'INVARIANT', rule, evidence: {}, trace, loopFrom: undefined, failedAction: undefined };
  return {
    ...subject,
    constants: shown(scene.constants),
    ...(scene.before && { before: shown(scene.before) }),
    parameters,
    after: shown(scene.after),
    ...(integersMax !== undefined && { integersMax }),
    itf: violationItf(claim.files.root.name.text, violation, [rule]),
  };
};

/** The indented lines under their title, or nothing if there are none. */
export const section = (title: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : [`${title}:`, ...lines.map((line) => `  ${line}`)];

const factLines = ({ facts = [] }: Subject): string[] => section('Facts in force, besides the invariant', facts);

const counterexampleLines = (example: TlaProofCounterexample): string[] => {
  const { action, kind, constants, before, parameters, after, integersMax } = example;
  const old = equations(before ?? {});
  const changed = equations(after).filter((line) => !old.includes(line));
  const cut = integersMax === undefined ? '' : `, with Nat and Int cut off at ${integersMax}`;
  const advice = `If ${before === undefined ? 'this' : 'the first'} state is unreachable, strengthen the invariant to exclude it.`;
  return [
    ...factLines(example),
    ...section('Constants', equations(constants)),
    ...section('A state that satisfies the invariant', old),
    ...section(before === undefined ? 'State' : `After ${stepName(action, parameters)}`, changed),
    `The model checker's evaluator confirmed this${cut}.`,
    ...(before !== undefined || kind === 'safety' ? [advice] : []),
    ...(example.isLiveness
      ? ['Otherwise change the steps. This refutes the proof, and the claim may still be true.']
      : []),
  ];
};

const hintLines = (obligations: readonly TlaObligation[]): string[] => {
  const hints = obligations.flatMap(({ action, by }) => (by === undefined ? [] : `${action}: ${by}`));
  const unnamed = hints.some((hint) => /!\d/.test(hint));
  return [
    ...section(
      'A search found these hypotheses. To skip it, extend LivenessProofs and write the By into the claim',
      hints,
    ),
    ...(unnamed
      ? ['A name such as Inv!2 stands for the second conjunct of Inv. Give that conjunct a definition.']
      : []),
  ];
};

const cacheLines = (count = 0): string[] =>
  count === 0
    ? []
    : [`The cache had the proof of ${count} goal${count === 1 ? '' : 's'}; --no-cache repeats every query.`];

/** The report of a proof, with `verdict` as the line that states its result. */
export const reportOf = (proof: Omit<TlaProofResult, 'text'>, verdict: string): string =>
  [
    ...section('Assumptions', proof.assumptions),
    ...hintLines(proof.obligations),
    ...cacheLines(proof.cachedGoals),
    ...proof.warnings.map((warning) => `warning: ${warning}`),
    verdict,
    ...(proof.counterexample === undefined ? [] : counterexampleLines(proof.counterexample)),
  ].join('\n');

/** The `text` of a result. */
export const textOf = (
  proof: Omit<TlaProofResult, 'text'>,
  { invariant, safety, refines, liveness }: TlaProofOptions,
): string => {
  const claims = [`${invariant} is inductive`];
  if (safety !== undefined) claims.push(`it implies ${safety}`);
  if (refines !== undefined) claims.push(`the spec refines the safety part of ${refines}`);
  if (liveness !== undefined) claims.push(`the spec implies ${liveness}`);
  return reportOf(proof, `${proof.result}: ${proof.reason ?? claims.join('; ')}`);
};
