/** Proves safety and liveness properties of a TLA+ module for all constants (docs/prove-a-protocol.md). */
import { join } from 'node:path';
import { withinStack } from '../model/spec.js';
import { readSource } from '../modules/files.js';
import { aboutAlgorithm, aboutStoredText, type TranslationOptions } from '../modules/stored-translations.js';
import { isStackOverflow, placeOf, positionOf, Source, TlaError } from '../syntax/source.js';
import type { TlaObligation, TlaProofCounterexample, TlaProofOptions, TlaProofResult } from './api.js';
import { ProofCache } from './cache.js';
import { type Claim, LoadedClaim } from './claim.js';
import { type Decision, decide, type ProofContext } from './decide.js';
import { generalProblemOf, missingAssumptions } from './kinds/open.js';
import { checkCitations, citationsOf } from './liveness/assumptions.js';
import { checkClaims } from './liveness/empty-claims.js';
import { Plan } from './liveness/plan.js';
import { decideTask, type TaskDecision } from './liveness/tasks.js';
import { type Expr, resetExpressions } from './logic/expr.js';
import type { Obligation, Problem, Situation } from './obligations.js';
import { Refusal, TooLarge } from './refusal.js';
import {
  assumptionsOf,
  byOf,
  counterexampleOf,
  doubtOf,
  failureOf,
  omissionsOf,
  partialProofOf,
  type Subject,
  textOf,
} from './report.js';
import { sameClaimOfAlgorithm } from './same-claim.js';
import { selectionOf } from './selection.js';
import { SolverFailure, SolverMissing } from './solver/process.js';
import { Solver } from './solver/solver.js';
import { checkCoverage, checkInitialState } from './vacuity.js';

/** What is known so far. It survives a failure of the solver. */
interface Findings {
  result: TlaProofResult['result'];
  reason?: string;
  refusedAt?: NonNullable<TlaProofResult['refusedAt']>;
  assumptions: string[];
  warnings: string[];
  storedTranslations?: readonly string[];
  fairnessHints?: readonly string[];
  /** The claim about the algorithm, if this proof covers it. */
  sameClaim?: () => Claim | undefined;
  obligations: TlaObligation[];
  cachedGoals?: number;
  counterexample?: TlaProofCounterexample;
}

/** The proof goes on after a few undecided obligations, because a later one may have a counterexample. */
const undecidedMax = 3;

const subjectOf = ({ action, kind, conjunct }: Obligation): Omit<TlaObligation, 'result'> => ({
  action,
  kind,
  conjunct: conjunct.name,
  at: placeOf(conjunct.term.span),
});

const decideAll = async (
  context: ProofContext,
  obligation: Obligation,
  lemmas: Map<Situation, Expr[]>,
): Promise<Decision> => {
  const undecided: Decision[] = [];
  let by: readonly string[] | undefined;
  for (const goal of obligation.goals) {
    const proved = lemmas.get(goal.situation) ?? [];
    const decision = await decide(context, obligation, goal, proved);
    if (decision.result === 'counterexample') return decision;
    if (decision.result === 'proved') {
      lemmas.set(goal.situation, [...proved, goal.formula]);
      if (decision.by !== undefined) by = [...(by ?? []), ...decision.by];
    } else if (undecided.push(decision) === undecidedMax) break;
  }
  return undecided[0] ?? { result: 'proved', by };
};

/** An obligation that has yet to be decided. */
interface Pending {
  readonly subject: Subject;
  /** The names that select it. */
  readonly actions: readonly string[];
  readonly conjuncts: readonly string[];
  readonly facts?: readonly string[];
  readonly decide: (context: ProofContext) => Promise<TaskDecision>;
}

const pendingSafety = ({ obligations, actions }: Problem): Pending[] => {
  const enclosing = new Map(
    Array.from(actions, ([name, steps]) => [name, [...new Set(steps.flatMap(({ path }) => path.within))]]),
  );
  const lemmas = new Map<Situation, Expr[]>();
  return obligations.map((obligation) => ({
    subject: subjectOf(obligation),
    actions: [obligation.action, ...(enclosing.get(obligation.action) ?? [])],
    conjuncts: [obligation.conjunct.name, ...(obligation.conjunct.within ?? [])],
    decide: (context) => decideAll(context, obligation, lemmas),
  }));
};

const pendingLiveness = (plan: Plan): Pending[] =>
  plan.tasks.map(({ name, span, tail }, index) => ({
    subject: { action: 'Liveness', kind: 'safety', isLiveness: true, conjunct: name, at: placeOf(span) },
    actions: ['Liveness'],
    conjuncts: [name],
    facts: [...tail.assumptions, ...tail.states, ...tail.steps].map((fact) => fact.name),
    decide: (context) => decideTask(context, plan, index),
  }));

/** Decides some of the `total` selected obligations, and returns whether these are proved. */
const discharge = async (
  context: ProofContext,
  list: readonly (readonly [place: number, Pending])[],
  total: number,
  options: TlaProofOptions,
  findings: Findings,
): Promise<boolean> => {
  const { claim } = context.problem;
  let done = findings.obligations.filter(({ result }) => result !== 'skipped').length;
  let undecided = 0;
  for (const [place, { subject: listed, facts, decide }] of list) {
    const decision = await decide(context);
    const by = decision.result === 'proved' && decision.by && byOf(claim, listed, decision.by, options);
    const obligation = { ...listed, result: decision.result, ...(by && { by }) };
    findings.obligations[place] = obligation;
    options.onProgress?.(obligation, ++done, total);
    const subject = { ...listed, action: decision.action ?? listed.action, ...(facts && { facts }) };
    if (decision.result === 'unknown') {
      undecided++;
      findings.reason ??= doubtOf(claim, subject, decision);
    } else if (decision.result === 'counterexample' && findings.counterexample === undefined) {
      findings.result = 'counterexample';
      findings.reason = failureOf(subject, decision.confirmed.scene.before !== undefined);
      findings.counterexample = counterexampleOf(claim, subject, decision.confirmed);
    }
    if (options.all !== true && (decision.result === 'counterexample' || undecided === undecidedMax)) break;
  }
  return findings.reason === undefined;
};

/** More effort cannot settle arithmetic on a value that may be no integer, so that `unknown` becomes a refusal. */
const adviseOnKinds = (advice: readonly string[], findings: Findings): void => {
  if (advice.length === 0 || findings.reason === undefined) return;
  findings.reason = [findings.reason, ...advice].join('\n');
  if (findings.result === 'unknown') findings.result = 'refused';
};

const attempt = async (path: string, options: TlaProofOptions, findings: Findings): Promise<void> => {
  const { effort = 1, text } = options;
  if (!(effort > 0 && effort <= 1000)) throw new Refusal(`the effort is ${effort}; expected above 0, and at most 1000`);
  const source = text === undefined ? readSource(path) : new Source(path, text.replace(/\r\n?/g, '\n'));
  const reload = (): Claim => withinStack(() => new LoadedClaim(source, options));
  const claim = reload();
  findings.storedTranslations = claim.files.storedTranslations;
  findings.sameClaim = () => sameClaimOfAlgorithm(source, options, claim);
  findings.fairnessHints = claim.liveness ? claim.files.fairnessHints : [];
  const plan = claim.liveness && new Plan(claim, claim.liveness);
  const problem = generalProblemOf(claim);
  const all = [...pendingSafety(problem), ...(plan ? pendingLiveness(plan) : [])];
  const isSelected = selectionOf(all, options);
  const selected = [...all.entries()].filter(([, pending]) => isSelected(pending));
  const isPartial = selected.length < all.length;
  findings.assumptions = [...assumptionsOf(problem), ...(plan ? citationsOf(plan) : [])];
  findings.warnings = [...omissionsOf(problem.claim), ...claim.files.flagWarnings];
  findings.obligations = all.map(({ subject }) => ({ ...subject, result: 'skipped' }));
  const solver = new Solver(options);
  // A dump must have every query.
  const directory = options.dump === undefined ? options.cache : undefined;
  const cache = directory === undefined ? undefined : new ProofCache(directory, path, solver.identity());
  const context = { problem, solver, cache, reload };
  const proves = (isLiveness: true | undefined): Promise<boolean> => {
    const list = selected.filter(([, { subject }]) => subject.isLiveness === isLiveness);
    return discharge(context, list, selected.length, options, findings);
  };
  try {
    const doubt = await checkInitialState(context);
    if (!(await proves(undefined))) return;
    if (doubt !== undefined && !isPartial) findings.reason ??= doubt;
    else if (!isPartial) findings.warnings.push(...(await checkCoverage(context)));
    // This comes last, because each task's encoding invalidates the expressions of `problem`.
    if (plan && !isPartial) findings.warnings.push(...(await checkCitations(context, plan)));
    if (plan && (await proves(true)) && !isPartial) findings.warnings.push(...(await checkClaims(context, plan)));
    if (doubt !== undefined || findings.obligations.some(({ result }) => result !== 'proved')) return;
    const [fairness] = options.safetyOnly === true ? [] : claim.abstract.fairness;
    if (fairness === undefined) findings.result = 'proved';
    else
      findings.reason = `only the safety part of ${options.refines} is proved, and not its fairness at ${placeOf(fairness.term.span)}; pass --safety-only if that is enough`;
  } finally {
    solver.close();
    if (cache !== undefined) findings.cachedGoals = cache.hits;
    adviseOnKinds(missingAssumptions(problem.shapes), findings);
  }
};

/** The result for an error that ends a proof. It rethrows any other. */
export const verdictFor = (error: unknown): Pick<Findings, 'result' | 'reason' | 'refusedAt'> => {
  if (isStackOverflow(error)) return verdictFor(new TooLarge());
  if (error instanceof Refusal) return verdictFor(new TlaError(error.span, error.message));
  if (error instanceof TlaError && error.span !== undefined) {
    const refusedAt = { file: error.span.source.path, line: positionOf(error.span).line };
    return { result: 'refused', reason: error.message, refusedAt };
  }
  if (error instanceof TlaError || error instanceof SolverMissing) return { result: 'refused', reason: error.message };
  if (error instanceof SolverFailure) return { result: 'unknown', reason: error.message };
  throw error;
};

const findingsOf = async (path: string, options: TlaProofOptions & TranslationOptions): Promise<Findings> => {
  const findings: Findings = { result: 'unknown', assumptions: [], warnings: [], obligations: [] };
  try {
    await attempt(path, options, findings);
    if (findings.result === 'unknown') findings.reason ??= partialProofOf(findings.obligations);
  } catch (error) {
    const verdict = verdictFor(error);
    if (findings.counterexample === undefined) Object.assign(findings, verdict);
    else findings.warnings.push(`the proof stopped early: ${verdict.reason}`);
  } finally {
    resetExpressions();
  }
  return findings;
};

const prove = async (path: string, options: TlaProofOptions): Promise<TlaProofResult> => {
  const endMs = performance.now() + (options.timeLimitMs ?? Number.POSITIVE_INFINITY);
  const resultOf = (all: Findings, ...more: string[]): TlaProofResult => {
    const { storedTranslations: _stored, fairnessHints: _hints, sameClaim: _same, ...findings } = all;
    const proof = { ...findings, warnings: [...new Set([...findings.warnings, ...more])] };
    return { ...proof, text: textOf(proof, options) };
  };
  const first = await findingsOf(path, options);
  const { storedTranslations = [] } = first;
  if (storedTranslations.length === 0) return resultOf(first);
  if (first.result !== 'proved' || options.stored === true) return resultOf(first, aboutStoredText(storedTranslations));
  const same = first.sameClaim?.();
  if (same !== undefined) return resultOf(first, ...same.files.flagWarnings);
  const second = await findingsOf(path, {
    ...options,
    refreshes: true,
    timeLimitMs: endMs - performance.now(),
    dump: options.dump && join(options.dump, 'algorithm'),
    onProgress: undefined,
  });
  return second.result === 'proved'
    ? resultOf(first, ...second.warnings)
    : resultOf(second, aboutAlgorithm(storedTranslations), ...(second.fairnessHints ?? []));
};

/** Proofs share the table of expressions and the solver's process, so they run one at a time. */
let previous: Promise<unknown> = Promise.resolve();

/**
 * Proves that an invariant of the TLA+ module in the file `path` is inductive, and with it the other claims in
 * `options`, for all constants that satisfy the assumptions. A mistake in the module gives the result `refused`.
 */
export const proveTla = (path: string, options: TlaProofOptions): Promise<TlaProofResult> => {
  const result = previous.then(() => prove(path, options));
  previous = Promise.allSettled([result]);
  return result;
};
