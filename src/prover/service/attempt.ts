/** Tries to prove one version of a service: first with mathematical integers, and then that doubles equal them. */
import type { Solver } from '../logic/solver.js';
import * as T from '../logic/terms.js';
import { relateIn } from '../state/units.js';
import { Claim } from './claims.js';
import { Induction } from './induction.js';
import { LemmaGuesser, type LemmaKind } from './lemmas.js';
import { type Check, checksOf, type Model } from './model.js';
import type { Sample } from './runs.js';

/** A version's model with the author's claims. Making it runs no real code, which could change a module's variables. */
export interface Subject {
  readonly model: Model;
  readonly previous: Subject | undefined;
  readonly invariants: readonly Claim[];
  readonly loopClaims: readonly Claim[];
  readonly checks: readonly Check[];
  readonly isLatest: boolean;
}

export const subjectOf = (model: Model, isLatest = true): Subject => {
  const { service, entries, moves } = model;
  const invariants = Object.entries(service.invariants).map(([name, predicate]) =>
    Claim.invariant(model, name, predicate),
  );
  const transitions =
    isLatest && entries.some(({ loops }) => loops.size > 0) ? Object.entries(service.transitions ?? {}) : [];
  const ofInvariants = invariants.flatMap(({ name, before }) =>
    checksOf({ name: `the invariant "${name}"`, from: 'state', loops: new Map() }, before, T.TRUE),
  );
  // An earlier version cannot be edited. Its failing requests change nothing, and only its proved invariants are used.
  const checks = isLatest
    ? [...model.checks, ...ofInvariants]
    : model.checks.filter(({ kind, entry }) => kind !== 'valid' || entry.from === 'previous');
  for (const formula of [
    ...moves.map(({ condition }) => condition),
    ...invariants.map(({ before }) => before.hypothesis),
  ])
    relateIn(formula);
  for (const { kind, claim, given } of checks)
    if (kind !== 'exact') relateIn(kind === 'claim' ? T.and(given, claim) : given);
  const loopClaims = transitions.map(([name, transition]) => Claim.loop(model, name, transition));
  return {
    model,
    previous: model.previous && subjectOf(model.previous, false),
    invariants,
    loopClaims,
    checks,
    isLatest,
  };
};

export interface Attempt {
  readonly subject: Subject;
  readonly previous: Attempt | undefined;
  readonly induction: Induction;
  /** The invariants that are not inductive. */
  readonly lost: readonly Claim[];
  /** The checks that are not proved. */
  readonly open: readonly Check[];
  /** The lemmas that the proof needs. */
  readonly lemmas: readonly string[];
  /** Lemmas that hold in all samples, but are not inductive. */
  readonly guesses: readonly string[];
  /** No number is rounded in so many steps. */
  readonly stepsMax: number;
}

/** A smaller bound would be reached by a real cluster, so the result is then `unknown`. */
const horizons = [Infinity, 1e15, 1e12, 1e9];
const roundsMax = 3;

/** Guesses lemmas, and proves them together with the author's claims. */
class Strengthening {
  readonly dropped = new Set<string>();
  readonly #induction: Induction;
  readonly #guesser: () => LemmaGuesser;
  readonly #lemmas = new Map<string, Claim>();

  constructor(induction: Induction, samples: readonly Sample[], latest: Model['service']) {
    const { model } = induction;
    let guesser: LemmaGuesser | undefined;
    this.#induction = induction;
    this.#guesser = () => {
      guesser ??= new LemmaGuesser(
        model,
        samples.filter(({ service }) => service === model.service),
        latest,
      );
      return guesser;
    };
  }

  /** A lemma that a round drops makes way for a weaker one in the next. */
  until(isDone: () => boolean, kind: LemmaKind, wanted: readonly Claim[]): void {
    const induction = this.#induction;
    const dropped = new Set<string>();
    const claimOf = (code: string): Claim =>
      this.#lemmas.getOrInsertComputed(code, () => Claim.lemma(induction.model, code));
    for (let round = 0; round < roundsMax && !isDone(); round++) {
      const candidates = [...wanted, ...this.#guesser().guess(kind, dropped).map(claimOf)].filter(
        (claim) => !induction.facts.includes(claim),
      );
      const lost = induction.extend(candidates).filter((claim) => claim.kind === 'lemma');
      if (lost.length === 0) return;
      for (const { name } of lost)
        for (const set of kind.endsWith('size') ? [dropped] : [dropped, this.dropped]) set.add(name);
    }
  }
}

/** Proves that no number is rounded, and lowers the bound on the steps only as far as that needs. */
const boundNumbers = (
  induction: Induction,
  strengthening: Strengthening,
  checks: readonly Check[],
): Pick<Attempt, 'open' | 'stepsMax'> => {
  const unbounded = induction.unproved(checks);
  let open = unbounded;
  let checkedFacts = -1;
  const isDone = (): boolean => {
    if (induction.facts.length !== checkedFacts) open = induction.unproved(open, induction.facts, horizons.at(-1));
    checkedFacts = induction.facts.length;
    return open.length === 0;
  };
  strengthening.until(isDone, 'size', []);
  strengthening.until(isDone, 'wide size', []);
  if (!isDone()) return { open, stepsMax: Infinity };
  open = unbounded;
  const stepsMax = horizons.find((limit) => {
    open = limit === horizons.at(-1) ? [] : induction.unproved(open, induction.facts, limit);
    return open.length === 0;
  });
  return { open, stepsMax: stepsMax ?? Infinity };
};

export const attempt = (
  subject: Subject,
  samples: readonly Sample[],
  solver: Solver,
  latest = subject.model.service,
): Attempt => {
  const { model, invariants, isLatest } = subject;
  const previous = subject.previous && attempt(subject.previous, samples, solver, latest);
  const induction = new Induction(model, previous?.induction, solver);
  const strengthening = new Strengthening(induction, samples, latest);
  const [checks, exactness] = [false, true].map((isExact) =>
    subject.checks.filter(({ kind }) => (kind === 'exact') === isExact),
  ) as [Check[], Check[]];
  const wanted = [...invariants, ...subject.loopClaims];
  const lost = (): readonly Claim[] => invariants.filter((claim) => !induction.facts.includes(claim));
  let open: readonly Check[] = checks;
  let checkedFacts = -1;
  const isDone = (): boolean => {
    if (induction.facts.length !== checkedFacts) open = induction.unproved(open);
    checkedFacts = induction.facts.length;
    return open.length === 0 && lost().length === 0;
  };
  induction.extend(wanted);
  // The next version may need lemmas that this one does not.
  strengthening.until(() => isDone() && isLatest, 'simple', wanted);
  strengthening.until(isDone, 'wide', wanted);
  const result = { subject, previous, induction, guesses: [...strengthening.dropped], lemmas: [], stepsMax: Infinity };
  if (!isDone() && (isLatest || open.length > 0)) return { ...result, lost: isLatest ? lost() : [], open };
  const { facts } = induction;
  const needed = induction.neededFor(checks);
  // A subset of true facts is true. The others would only slow the next queries down.
  induction.facts = induction.facts.filter((claim) => needed.includes(claim) || / [<>]=? -?\d+\)*$/.test(claim.name));
  const lemmas = needed.flatMap(({ kind, name }) => (kind === 'lemma' && isLatest ? [name] : []));
  if (!isLatest) strengthening.until(() => false, 'size', []);
  const ranges = wanted.filter((claim) => facts.includes(claim)).flatMap((claim) => claim.rangeChecks());
  const bounded = boundNumbers(induction, strengthening, [...exactness, ...ranges]);
  induction.facts = [...new Set([...facts, ...induction.facts])];
  return { ...result, lost: [], lemmas, ...bounded };
};

/** The attempts for all versions, the latest first. */
export const attemptsIn = (latest: Attempt): readonly Attempt[] => [
  latest,
  ...(latest.previous ? attemptsIn(latest.previous) : []),
];
