/** Proves the claims of a service from its code (docs/prove-a-service.md, docs/adr/0072-proving-services.md). */
import { isDeepStrictEqual } from 'node:util';
import { Random } from '../platform/random.js';
import { endsWithin } from '../refinement/ends-within.js';
import type { AnyService } from '../services/api.js';
import { constantsOf } from '../services/code-constants.js';
import { type Definition, definitionOf, isTimed, versionsOf } from '../services/definition.js';
import { errorLengthMax, resultBytesMax } from '../services/language.js';
import type { FieldType } from '../services/shape.js';
import { stepClaimsOf } from '../services/step-claims.js';
import type { Violation } from '../spec/check.js';
import { E } from '../spec/prelude.js';
import { areBuiltInsChanged } from './interpreter/built-ins.js';
import { forgetLifted, knownSourceOf } from './interpreter/lift.js';
import { here, resetMachine, TooManyPaths } from './interpreter/paths.js';
import { placeText } from './interpreter/sources.js';
import { Solver, Undecided } from './logic/solver.js';
import { openZ3 } from './logic/z3.js';
import { type Attempt, attempt, attemptsIn, subjectOf } from './service/attempt.js';
import { compareWithCode } from './service/comparison.js';
import { type Gap, gapsOf } from './service/gaps.js';
import { modelOf, newGhosts } from './service/model.js';
import { type Counterexample, saveSources, shortened, walkAround } from './service/runs.js';
import { type Goals, searchTrace } from './service/search.js';
import { jsonBytesMax } from './service/shapes.js';

export interface ProofOptions {
  /** Multiplies the solver's limit for each query, and the length of the search for a trace. By default 1. */
  readonly effort?: number | undefined;
  readonly timeLimitMs?: number | undefined;
  readonly seed?: number | undefined;
  /** Leaves out the searches for a trace, which would hide a bug of the induction from a test. */
  readonly isInductionOnly?: boolean;
}

type Verdict =
  | {
      readonly result: 'proved';
      readonly lemmas: readonly string[];
      readonly assumes: readonly string[];
      /** The number of generated steps on which the encoding agreed with the real code. */
      readonly comparedSteps: number;
    }
  | { readonly result: 'counterexample'; readonly violation: Violation; readonly trace: readonly string[] }
  | { readonly result: 'refused' | 'unknown'; readonly reason?: string; readonly gaps: readonly Gap[] };

export type ServiceProof = Verdict & {
  readonly service: string;
  /** The names of the invariants and of the claims about steps. */
  readonly claims: readonly string[];
};

const timeLimitMsDefault = 240_000;
const firstWalks = { inductionOnly: 8, usual: 40 };
/** An author can act on a refusal at once, so it should not wait for a long search. */
const searches = { afterRefusal: { walks: 20, queries: 100 }, afterFailure: { walks: 120, queries: 1200 } };
const comparisons = 100;

/** Whether a migration can reach its second argument. Its `length` omits a default and a rest parameter. */
const takesContext = (migrate: object): boolean =>
  knownSourceOf(migrate)?.node.params.some(({ type }, i) => i > 0 || type === 'RestElement') === true;

const assumptionsOf = (attempts: readonly Attempt[]): readonly string[] => {
  const models = attempts.map(({ subject }) => subject.model);
  const [{ service }] = models as [(typeof models)[number]];
  const stepsMax = Math.min(...attempts.map((one) => one.stepsMax));
  const hasLoops = models.some(({ entries }) => entries.some(({ loops }) => loops.size > 0));
  const isLarge = ({ shape }: FieldType): boolean => jsonBytesMax(shape) > resultBytesMax;
  // A refusal also has its text and its code.
  const refusalBytesMax = 8 * errorLengthMax;
  const hasLargeDetails = ({ shape }: FieldType): boolean => jsonBytesMax(shape) + refusalBytesMax > resultBytesMax;
  const large = [...service.requests]
    .filter(([, { returns, errors }]) => isLarge(returns) || errors?.values().some(hasLargeDetails))
    .map(([tag]) => tag);
  const largeEvents = [...(service.events ?? [])].filter(([, type]) => isLarge(type)).map(([name]) => name);
  const argumentsOf = (version: Definition, tag: string): unknown => {
    const request = version.requests.get(tag);
    return request && [request.isRead, ...[...request.args].map(([name, { shape }]) => [name, shape])];
  };
  const stranded = models.flatMap((model, i) =>
    [...model.scheduled].filter((tag) =>
      models
        .slice(0, i)
        .some((later) => !isDeepStrictEqual(argumentsOf(model.service, tag), argumentsOf(later.service, tag))),
    ),
  );
  const counted = hasLoops ? 'requests, loops or turns of loops' : 'requests';
  // A claim may read a clock too.
  const hasClock =
    isTimed(service) ||
    here.readings.length > 0 ||
    models.some(
      ({ hasReadings, service: { migrate } }) => hasReadings || (migrate !== undefined && takesContext(migrate)),
    );
  return [
    stepsMax < Infinity &&
      `At most 10^${Math.log10(stepsMax).toFixed()} ${counted} change the state. After that, a number may exceed 2^53.`,
    hasClock && 'Every clock stays between 0 and 10^13 ms, which is about 300 years.',
    here.usesLocale && `On every node, localeCompare uses the locale ${new Intl.Collator().resolvedOptions().locale}.`,
    large.length > 0 && `No result of ${large.join(', ')} is larger than ${resultBytesMax} bytes.`,
    largeEvents.length > 0 && `No event ${largeEvents.join(', ')} is larger than ${resultBytesMax} bytes.`,
    stranded.length > 0 &&
      `No timer for ${[...new Set(stranded)].join(', ')} is pending at the switch to a version that cannot execute it.`,
  ].filter((line) => line !== false);
};

const goalsOf = ({ subject, lost, open }: Attempt): Goals => {
  // The induction says nothing about a refused path or a rounded number, which may then break any invariant.
  const isPartial = open.some(({ kind }) => kind === 'supported' || kind === 'exact');
  return {
    invariants: (isPartial ? subject.invariants : lost).map(({ name }) => name),
    requests: new Set(open.map(({ entry }) => entry.name)),
  };
};

const typesOf = ({ requests, events }: Definition): readonly FieldType[] => [
  ...requests.values().flatMap(({ args, returns, errors }) => [...args.values(), returns, ...(errors?.values() ?? [])]),
  ...(events?.values() ?? []),
];

/** Why the encoding cannot stand for the service, whatever its code does. */
const obstacleTo = (service: Definition): string | undefined => {
  if (areBuiltInsChanged()) return 'a module has added or replaced a method of a built-in class';
  const versions = versionsOf(service);
  // Those releases took no snapshot of a schema, so its guard may differ from the shape that the proof reads.
  if (versions.some(({ transitions }) => transitions === undefined))
    return 'a copy of Ironkeel 0.9.0 or earlier has declared the service: upgrade that copy';
  return versions.flatMap(typesOf).some(({ hasForeignTag }) => hasForeignTag)
    ? "a member of a sum allows a tag other than the member's name: use S.union"
    : undefined;
};

const verdictOf = (
  service: Definition,
  solver: Solver,
  { effort = 1, seed = 1, isInductionOnly = false }: ProofOptions,
): Verdict => {
  const reason = obstacleTo(service);
  if (reason !== undefined) return { result: 'refused', reason, gaps: [] };
  const random = new Random(seed);
  const refuted = (found: Counterexample): Verdict => {
    const { violation, lines } = shortened(service, found);
    return { result: 'counterexample', violation, trace: lines };
  };
  const subject = subjectOf(modelOf(service, newGhosts(), solver));
  // The random runs draw arguments from every constant that the code mentions, also on a path that is never taken.
  const constants = E.tryCatch(() => versionsOf(service).map(constantsOf), String);
  if (E.isLeft(constants)) {
    const why = `a constant of the module cannot be read, such as a proxy of a Map (${constants.left})`;
    return { result: 'refused', reason: why, gaps: [] };
  }
  const { samples, counterexample } = walkAround(
    service,
    random,
    isInductionOnly ? firstWalks.inductionOnly : firstWalks.usual,
  );
  if (counterexample !== undefined && !isInductionOnly) return refuted(counterexample);
  const latest = attempt(subject, samples, solver);
  const attempts = attemptsIn(latest);
  const failed = attempts.filter(({ lost, open }) => lost.length + open.length > 0);
  if (failed.length === 0) {
    const counts = attempts.map(({ subject: { model, isLatest } }) =>
      compareWithCode(model, samples, comparisons, random, isLatest),
    );
    return {
      result: 'proved',
      lemmas: latest.lemmas,
      assumes: assumptionsOf(attempts),
      comparedSteps: counts.reduce((a, b) => a + b),
    };
  }
  const isRefused = failed.some(({ open }) => open.some(({ kind }) => kind === 'supported'));
  const { walks, queries } = isRefused ? searches.afterRefusal : searches.afterFailure;
  const search = (): Counterexample | undefined =>
    walkAround(service, random, walks * effort).counterexample ??
    searchTrace(service, goalsOf(latest), samples, solver, queries * effort, random);
  const found = isInductionOnly ? undefined : search();
  if (found !== undefined) return refuted(found);
  const gaps = failed.toReversed().flatMap(gapsOf);
  const refusals = gaps.filter(({ kind }) => kind === 'supported');
  return refusals.length > 0 ? { result: 'refused', gaps: refusals } : { result: 'unknown', gaps };
};

const unknown = (reason: string): Verdict => ({ result: 'unknown', reason, gaps: [] });

/** It blocks the thread while it works. Throws a `UsageError` if the solver is not installed. */
export const proveService = async (api: AnyService, options: ProofOptions = {}): Promise<ServiceProof> => {
  const service = definitionOf(api);
  const { effort = 1, timeLimitMs = timeLimitMsDefault } = options;
  const z3 = await openZ3();
  const restoreSources = saveSources();
  let verdict = unknown(`the time limit of ${timeLimitMs / 1000} s was reached. Raise it with --time-limit`);
  const work = (): void => {
    resetMachine();
    forgetLifted();
    try {
      verdict = verdictOf(service, new Solver(z3, effort), options);
    } catch (error) {
      if (error instanceof TooManyPaths)
        verdict = unknown(`${error.message}${error.place ? ` at ${placeText(error.place)}` : ''}. Split the function`);
      else if (error instanceof Undecided) verdict = unknown(error.message);
      else throw error;
    }
  };
  let hasEnded = false;
  try {
    hasEnded = endsWithin(timeLimitMs, work);
  } finally {
    restoreSources();
    if (hasEnded) z3.close();
    else z3.abandon();
  }
  return { service: service.name, claims: [...Object.keys(service.invariants), ...stepClaimsOf(service)], ...verdict };
};
