/** Finds the reasons why a proof may be empty: contradictory or narrow assumptions, no initial state, or no step. */
import { termsBehind, termsOf } from './claim.js';
import type { Context } from './counterexample/search.js';
import { builtinOf, closed } from './encoding/closure.js';
import { ifSupported } from './encoding/constants.js';
import { frameOf, type SymbolicState } from './encoding/encoder.js';
import { pathsOf } from './encoding/paths.js';
import { and, type Expr, FALSE, may, not, or } from './logic/expr.js';
import { simplify } from './logic/rewrite.js';
import type { Problem, Situation } from './obligations.js';
import { Refusal } from './refusal.js';
import { SolverFailure } from './solver/process.js';
import { isFlat } from './symbolic/flat.js';
import { equal, some } from './symbolic/operations.js';
import { samplesOf } from './symbolic/sets.js';
import type { Symbolic } from './symbolic/value.js';
import { typeWarnings } from './types-alone.js';
import { check, findExample } from './witness.js';

const anyOf = (situations: readonly Situation[]): Expr =>
  or(...situations.map(({ held, guards }) => and(...held, ...guards)));

/**
 * If no initial state is found, returns the reason why the result cannot be `proved`. Rejects with a `Refusal` if there
 * is none, because every claim about the spec would hold.
 */
export const checkInitialState = async (context: Context): Promise<string | undefined> => {
  const { claim, initial } = context.problem;
  const answer = await findExample(context, 'initial state', anyOf(initial));
  if (answer === 'sat') return undefined;
  if (answer === 'unknown')
    return 'every obligation holds, but no constants and initial state were found, so the assumptions may be contradictory; check them with ironkeel explore, and remove those that allow only large or infinite models';
  if ((await context.solver.check('', { label: 'self-test', budget: 1 })) === 'unsat')
    throw new SolverFailure('the solver reports a contradiction in an empty query; use another solver');
  if ((await check(context, 'assumptions', 1)) === 'unsat')
    throw new Refusal('the assumptions are contradictory; correct or remove one', claim.assumptions[0]?.term.span);
  throw new Refusal(
    'no state satisfies the initial predicate; correct it or the assumptions',
    claim.spec.init[0]?.term.span,
  );
};

const differ = (before: SymbolicState, after: SymbolicState): Expr =>
  or(...Array.from(after, ([variable, value]) => not(equal(before.get(variable) as Symbolic, value))));

/** Holds if a step may change an initial state. */
const firstStepOf = ({ claim, encoder, initial }: Problem): Expr => {
  const { variables } = claim.modules;
  const next = { encoder, variables, name: 'Next', conjuncts: termsOf(claim.spec.next), allowsUnassigned: () => true };
  const steps = initial.map(({ path: { state: before }, guards }) => {
    const paths = pathsOf({ ...next, before }).filter((path) => !path.guards.includes(FALSE));
    return and(...guards, or(...paths.map((path) => and(...path.guards, differ(before, path.state)))));
  });
  return simplify(may(or(...steps)));
};

/** Whether `Next` is written to change nothing, as in a module that only proves facts about its constants. */
const isStatic = ({ claim, encoder, actions }: Problem): boolean => {
  const before = [...actions.values()].flat()[0]?.start?.state;
  if (before === undefined) return false;
  const { variables } = claim.modules;
  const conjuncts = termsOf(claim.spec.next);
  const paths = pathsOf({ encoder, variables, name: 'Next', conjuncts, before, allowsUnassigned: () => true });
  return paths.every(({ guards, state }) => !guards.includes(FALSE) && differ(before, state) === FALSE);
};

const deadActions = async (context: Context): Promise<string[]> => {
  const dead: string[] = [];
  const { actions } = context.problem;
  const stepsOf = (name: string): Situation[] =>
    [...actions.values()].flat().filter(({ path }) => path.name === name || path.within.includes(name));
  for (const name of actions.keys())
    if ((await check(context, `${name} enabled`, 0.03, anyOf(stepsOf(name)))) === 'unsat') dead.push(name);
  return dead;
};

/** The constant sets of flat values, and the definitions like `1..N`, each with the formula for two elements. */
const pluralsOf = ({ claim, encoder }: Problem): (readonly [string, Expr])[] => {
  const sets = new Map(Array.from(encoder.constants.values, ([{ name }, value]) => [name, value]));
  for (const term of termsBehind(termsOf([...claim.invariant, ...claim.spec.init]))) {
    if (builtinOf(term) !== '..' || !claim.isConstant(term) || term.args.every(({ kind }) => kind === 'value'))
      continue;
    const { source, start, end } = term.span;
    const range = ifSupported(() => encoder.value(closed(term), frameOf(new Map())));
    if (range !== undefined) sets.set(source.text.slice(start, end), range);
  }
  return [...sets]
    .filter(([, set]) => set.kind === 'set' && samplesOf(set).every(isFlat))
    .map(([name, set]) => [name, simplify(may(some(set, (a) => some(set, (b) => not(equal(a, b))))))]);
};

const singletonWarnings = async (context: Context): Promise<string[]> => {
  const plurals = ifSupported(() => pluralsOf(context.problem)) ?? [];
  const allow = (...formulas: Expr[]): ReturnType<typeof findExample> =>
    findExample(context, 'two elements', anyOf(context.problem.initial), ...formulas);
  if (plurals.length > 1 && (await allow(...plurals.map(([, formula]) => formula))) === 'sat') return [];
  const warnings: string[] = [];
  for (const [name, formula] of plurals) {
    const answer = await allow(formula);
    if (answer !== 'sat')
      warnings.push(
        `the assumptions and the initial predicate ${answer === 'unsat' ? 'allow' : 'seem to allow'} at most one element in ${name}, so the proof says nothing about more; check them`,
      );
  }
  return warnings;
};

/** Warnings about what a finished proof does not cover. Rejects with a `Refusal` if no action can run. */
export const checkCoverage = async (context: Context): Promise<string[]> => {
  const { problem } = context;
  const dead = await deadActions(context);
  const firstStep = ifSupported(() => firstStepOf(problem));
  const moves = firstStep && (await findExample(context, 'first step', firstStep));
  if (dead.length === problem.actions.size || (moves === 'unsat' && ifSupported(() => isStatic(problem)) !== true))
    throw new Refusal(
      'no action can run and change an initial state, so the proof is empty; correct the guards, the initial predicate or the assumptions',
      problem.claim.spec.next[0]?.term.span,
    );
  return [
    ...dead.map(
      (name) => `the action ${name} can never run: it is disabled in every state that satisfies the invariant`,
    ),
    ...(moves === 'unsat' ? ['no action changes a variable, so the proof covers only the initial states'] : []),
    ...(moves === 'unknown' ? ['no step from an initial state was found; check the spec with ironkeel explore'] : []),
    ...(await singletonWarnings(context)),
    ...(await typeWarnings(context)),
  ];
};
