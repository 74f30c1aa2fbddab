/** Explains a failed proof: what is not shown, and a state and a request from which the solver can break it. */
import { showValue } from '../../refinement/values/index.js';
import { placeText } from '../interpreter/sources.js';
import type * as V from '../interpreter/values.js';
import { evaluate } from '../logic/evaluate.js';
import * as T from '../logic/terms.js';
import { realIn } from '../state/real-values.js';
import type { Attempt } from './attempt.js';
import type { Claim } from './claims.js';
import { refutationOfCheck } from './induction.js';
import { lemmaTest } from './lemmas.js';
import type { Check, Entry } from './model.js';
import { anyArguments } from './shapes.js';

/** Something that the proof could not show. */
export interface Gap {
  /** `supported` is a refusal. The others are an invariant, a claim about a step, an internal error and an overflow. */
  readonly kind: 'invariant' | Check['kind'];
  /** The name of the claim, or what the code does. */
  readonly what: string;
  /** A request, `init`, `migrate` or an invariant. */
  readonly in: string;
  /** As `file:line`. */
  readonly at?: string;
  /** A state that satisfies all invariants and lemmas. Its collections have only the entries that matter. */
  readonly state?: string;
  /** The request that the proof fails for in that state. */
  readonly request?: string;
  /** Whether the state is one at the start of a turn of a loop. */
  readonly isInLoop?: boolean;
  /** Predicates that held in all random runs, and that exclude the state. */
  readonly suggestions?: readonly string[];
}

type Example = Pick<Gap, 'state' | 'request' | 'isInLoop' | 'suggestions'>;

const gapsMax = 5;
const suggestionsMax = 3;
const stateLengthMax = 1000;

/** Bounds on the numbers and arrays of a formula, each weaker than the last. A reader prefers a small example. */
const sizeLimits = (formulas: readonly T.Term[]): readonly T.Term[] => {
  const numbers = [...T.subterms(T.and(...formulas))].filter(
    (term) => term.op === 'app' && term.free === 0 && term.fn.range !== undefined,
  );
  return [5, 1000, 10_000_000].map((limit) =>
    T.and(
      ...numbers.map((term) =>
        T.between(-limit, term, BigInt(limit) + (T.isWithin(term, 0, 2 ** 53) ? (term.range.min ?? 0n) : 0n)),
      ),
    ),
  );
};

const exampleIn = ({ induction: { model }, guesses }: Attempt, entry: Entry, world: T.World): Example => {
  const { name, from, request, args, caller, loops } = entry;
  if (from === 'nothing') return {};
  const loop = [...loops.values()].findLast(({ isReached }) => evaluate(isReached, world));
  const symbolic: V.Held = loop?.state ?? (from === 'previous' ? model.previous?.state : model.state);
  const state = realIn(world, () => symbolic);
  const nowMs = Number(evaluate(model.ghosts.nowMs, world));
  const excluding =
    from === 'state'
      ? guesses.filter((code) => !/\b(now|steps)\b/.test(code) && !lemmaTest(code)({ state, nowMs, steps: [] }))
      : [];
  const sender = realIn(world, () => caller);
  const by = typeof sender === 'string' ? ` by ${showValue(sender)}` : '';
  const given =
    request && args
      ? `${name} ${showValue(realIn(world, () => anyArguments(request, args)))}${by}${request.isTimed ? ` at ${nowMs} ms` : ''}`
      : undefined;
  return {
    state: showValue(state, stateLengthMax),
    ...(given && { request: given }),
    ...(loop && { isInLoop: true }),
    suggestions: excluding
      .sort((a, b) => a.length - b.length)
      .slice(0, suggestionsMax)
      .map((code) => `(s) => ${code}`),
  };
};

/** `undefined` if `goal` cannot hold. The example is empty if the solver has no answer. */
const exampleOf = (attempt: Attempt, entry: Entry, claims: readonly Claim[], goal: T.Term): Example | undefined => {
  const { induction } = attempt;
  const given = [...induction.premises(entry, 1e9), ...induction.hypotheses(entry, claims), goal];
  const limits = sizeLimits(given);
  return induction.solver.ask(
    given,
    limits,
    (query) => {
      if (query.check() === 'unsat') return undefined;
      const isFound = limits.some((limit) => query.check([limit]) === 'sat') || query.check() === 'sat';
      return isFound ? exampleIn(attempt, entry, query.world()) : {};
    },
    { hasWideBounds: true },
  );
};

/** The gaps of one version. What fails only because another invariant is not proved is left out. */
export const gapsOf = (attempt: Attempt): readonly Gap[] => {
  const { induction, lost, open, subject } = attempt;
  const claims = [...induction.facts, ...lost];
  const version = subject.isLatest ? '' : ` of version ${subject.model.service.version}`;
  const ofCheck = ({ kind, why, entry, place }: Check): Gap => ({
    kind,
    what: why,
    in: `${entry.name}${version}`,
    ...(place && { at: placeText(place) }),
  });
  const rootChecks = lost.length > 0 ? induction.unproved(open, claims) : open;
  const checks = [...Map.groupBy(rootChecks, (check) => JSON.stringify(ofCheck(check))).values()].map(
    ([first]) => first as Check,
  );
  const refusals = checks.filter(({ kind }) => kind === 'supported');
  if (refusals.length > 0) return refusals.map(ofCheck);
  const ofInvariants = lost.slice(0, gapsMax).flatMap((claim): readonly Gap[] => {
    for (const move of induction.model.moves) {
      const goal = T.and(move.condition, claim.refutation(move));
      const example = goal === T.FALSE ? undefined : exampleOf(attempt, move.entry, claims, goal);
      if (example !== undefined) return [{ kind: 'invariant', what: claim.name, in: move.entry.name, ...example }];
    }
    return [];
  });
  const gaps = [
    ...ofInvariants,
    ...checks
      .slice(0, gapsMax)
      .map((check) => ({ ...ofCheck(check), ...exampleOf(attempt, check.entry, claims, refutationOfCheck(check)) })),
  ];
  return gaps.length > 0 ? gaps : lost.map(({ name }) => ({ kind: 'invariant', what: name, in: 'a request' }));
};
