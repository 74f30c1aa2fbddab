/** Searches a service's own logic with long, seeded sequences of requests (docs/services.md). */

import { Random } from '../platform/random.js';
import { growthOf } from '../protocol/values/footprint.js';
import { endsWithin } from '../refinement/ends-within.js';
import type { Violation } from '../spec/check.js';
import { E } from '../spec/prelude.js';
import { isRefusal } from './api.js';
import { Callers } from './callers.js';
import { constantsOf } from './code-constants.js';
import { type Definition, versionsOf } from './definition.js';
import { readersOf, requestSeeds } from './readings.js';
import { type FailingScript, hasEffect, ScriptRun, type Step, shrunk } from './script.js';
import { trialOf, untestedRequests } from './trial.js';
import { VariedRequests } from './varied-requests.js';

export interface ServiceCounts {
  sequences: number;
  requests: number;
  /** Sequences that ended early, because the state had grown by `growthBytesMax` or had made them too slow. */
  cutShort: number;
}

export interface ServiceSearch {
  readonly counts: Readonly<ServiceCounts>;
  /** The names of the requests that succeeded at least once. */
  readonly accepted: ReadonlySet<string>;
  /** The names of the latest version's requests that took effect at least once. */
  readonly effective: ReadonlySet<string>;
  /** A search from `seed` finds the violation in its first sequence. */
  readonly finding?: { readonly violation: Violation; readonly seed: number };
  /** Why the search gave up. */
  readonly doubt?: string;
}

const growthBytesMax = 2 * 1024 * 1024;

/** A loop up to an extreme argument would not end, and within a few seconds it could fill the heap. */
const sequenceMsMax = 1000;
const shrinkingMsMax = 10_000;

/** After a finding, further sequences of this many requests in total may find a shorter one. */
const shorteningRequests = 5000;

/** A request often arrives just when a timer is due. No gap passes a timer by much, because it would have fired. */
const drawGapMs = ({ reference, nowMs }: ScriptRun, random: Random, paceMs: number): number => {
  const untilDueMs = Math.max(0, (reference.timers[0]?.dueMs ?? Infinity) - nowMs);
  if (untilDueMs < Infinity && random.chance(0.03)) return Math.max(0, untilDueMs + random.int(-1, 1));
  return Math.min(untilDueMs + 1, random.pick([0, 1, paceMs, random.int(0, paceMs)]));
};

/** A year. A sequence at this pace keeps its time far below the largest safe integer. */
const paceMsMax = 366 * 86_400_000;

/** The usual gap between two requests. A constant of the code may be a timeout or the length of a window. */
const drawPaceMs = (service: Definition, random: Random): number => {
  const spans = constantsOf(service).all.numbers.filter((ms) => Number.isInteger(ms) && ms > 1 && ms <= paceMsMax);
  if (spans.length > 0 && random.chance(0.3)) return random.pick(spans) + random.pick([0, 0, 1, -1]);
  return random.pick([0, 10, 1000, 1000, 60_000, 86_400_000]);
};

/** Draws a sequence while it executes, so that requests can use the values in the state. */
class Sequence {
  readonly run: ScriptRun;
  readonly accepted = new Set<string>();
  readonly effective = new Set<string>();
  requests = 0;
  grownBytes = 0;
  readonly #versions: readonly Definition[];
  readonly #random: Random;
  /** That of the requests' own random values. */
  readonly #seed: number;

  constructor(service: Definition, random: Random) {
    this.#seed = readersOf(service) === undefined ? 0 : random.int(0, 2 ** 40);
    const versions = versionsOf(service);
    this.#versions = random.chance(0.5) ? versions : [service];
    this.#random = random;
    this.run = new ScriptRun(this.#versions[0] as Definition, service, (request, before, executed, version) => {
      if (version === service && !this.effective.has(request.tag) && hasEffect(service, request, before, executed))
        this.effective.add(request.tag);
      if (!isRefusal(executed.reply)) this.accepted.add(request.tag);
    });
  }

  /** `goesOn` is asked before every sixteenth request. */
  execute(goesOn: () => boolean, lengthMax = Infinity): void {
    const { run } = this;
    const random = this.#random;
    const timerShare = random.pick([0, 0.02, 0.2, 0.6]);
    const paceMs = drawPaceMs(this.#versions.at(-1) as Definition, random);
    for (const version of this.#versions) {
      if (version !== run.reference.service) this.#take({ version });
      const source = new VariedRequests(version, random);
      const callers = new Callers(version, this.#seed);
      const length = random.chance(0.01) ? 1500 : random.pick([15, 30, 30, 30, 100, 100, 400]);
      for (let left = Math.min(length, lengthMax); left > 0; left--) {
        if (!this.#isOpen || (++this.requests % 16 === 0 && !goesOn())) return;
        const request = source.next(run.reference.state);
        requestSeeds.set(request, this.#seed + this.requests);
        const reply = this.#take({
          request,
          caller: callers.next(request),
          atMs: run.nowMs + drawGapMs(run, random, paceMs),
        });
        source.replied(reply);
        while (this.#isOpen && run.reference.timers.length > 0 && random.chance(timerShare)) this.#take('timer');
      }
    }
    for (let left = run.reference.timers.length; left > 0; left--) this.#take('timer');
  }

  get #isOpen(): boolean {
    return this.run.violation === undefined && this.grownBytes <= growthBytesMax;
  }

  #take(step: Step): unknown {
    const before = this.run.reference.state;
    const executed = this.#isOpen ? this.run.take(step) : undefined;
    if (executed !== undefined) this.grownBytes += growthOf(before, executed.state).bytes;
    return executed?.reply;
  }
}

/** Removing a request renumbers the IDs of later ones, so another sequence often shrinks further than the first. */
const shortest = (service: Definition, first: FailingScript, random: Random): Violation => {
  let best = first;
  const keep = (found: FailingScript): void => {
    if (found.steps.length < best.steps.length) best = found;
  };
  endsWithin(shrinkingMsMax, () => {
    // A step without its caller is no shorter, but it is simpler.
    shrunk(first, (found) => {
      best = found;
    });
    for (let requests = 0, found = 0; requests < shorteningRequests && found < 5 && best.steps.length > 2;) {
      const sequence = new Sequence(service, random.fork());
      sequence.execute(() => true, Math.min(30, 3 * best.steps.length));
      requests += sequence.requests + 1;
      const { failure } = sequence.run;
      if (failure?.violation.rule !== first.violation.rule) continue;
      found++;
      keep(shrunk(failure));
    }
  });
  return best.violation;
};

/** Runs sequences until one fails, or `goesOn` returns false. They depend only on the seed. */
export const searchService = (
  service: Definition,
  firstSeed: number,
  goesOn: (counts: Readonly<ServiceCounts>) => boolean,
): ServiceSearch => {
  const counts = { sequences: 0, requests: 0, cutShort: 0 };
  const accepted = new Set<string>();
  const effective = new Set<string>();
  // Reading the code must not count against the time limit of a sequence.
  if (goesOn(counts)) versionsOf(service).forEach(constantsOf);
  for (let seed = firstSeed; goesOn(counts);) {
    const random = new Random(seed);
    const sequence = new Sequence(service, random.fork());
    const { run } = sequence;
    const hasEnded = endsWithin(sequenceMsMax, () => sequence.execute(() => goesOn(counts)));
    counts.sequences++;
    counts.requests += sequence.requests;
    for (const tag of sequence.accepted) accepted.add(tag);
    for (const tag of sequence.effective) effective.add(tag);
    const { failure } = run;
    if (failure)
      return { counts, accepted, effective, finding: { violation: shortest(service, failure, random), seed } };
    if (!hasEnded || sequence.grownBytes > growthBytesMax) counts.cutShort++;
    // A busy machine can interrupt any sequence, so the last request gets the whole time for itself.
    if (!hasEnded && !endsWithin(sequenceMsMax, () => run.repeatLast())) {
      const doubt = `the service search stopped at "${run.lastLine}" (seed ${seed}), which ran for more than a second: bound its arguments and its state`;
      return { counts, accepted, effective, doubt };
    }
    seed = random.int(0, 2 ** 40);
  }
  return { counts, accepted, effective };
};

/** Why a search without a finding is no pass, if it is none. */
export const searchDoubt = (service: Definition, search: ServiceSearch): string | undefined => {
  if (search.finding !== undefined || search.doubt !== undefined) return search.doubt;
  // A trial that failed has stopped early, and its violation is the result.
  if (E.isLeft(trialOf(service).verdict)) return undefined;
  return untestedRequests(service, search).doubts.join('\n') || undefined;
};

/** A budget that reads no clock. A sequence that was cut short has cost as much as many requests. */
export const upTo =
  (requestsMax: number) =>
  ({ requests, cutShort }: Readonly<ServiceCounts>): boolean =>
    requests + 1000 * cutShort < requestsMax;
