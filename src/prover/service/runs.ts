/** Runs of the real code. They replay traces, find the easy bugs, and give the states on which lemmas are tried. */
import { isDeepStrictEqual } from 'node:util';
import { fewer } from '../../platform/fewer.js';
import type { Random } from '../../platform/random.js';
import { asReloaded } from '../../protocol/purity/reloaded.js';
import { growthOf } from '../../protocol/values/footprint.js';
import { endsWithin } from '../../refinement/ends-within.js';
import { showValue } from '../../refinement/values/index.js';
import type { Request } from '../../services/api.js';
import { Callers } from '../../services/callers.js';
import { type Definition, type Executed, execute, versionsOf } from '../../services/definition.js';
import { isFailure } from '../../services/language.js';
import { executeMigration } from '../../services/migration.js';
import { violationUnder } from '../../services/script.js';
import { stepViolation } from '../../services/step-claims.js';
import { VariedRequests } from '../../services/varied-requests.js';
import type { Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { here } from '../interpreter/paths.js';
import { PendingTimers } from './pending-timers.js';

/** What `Date.now()` and `Math.random()` give in one step. The clock repeats its last value. */
export interface Readings {
  readonly clock: readonly number[];
  readonly random: readonly number[];
}

/** A request, or the switch to the next version. */
export interface Step {
  readonly request: Request | 'migrate';
  readonly nowMs: number;
  readonly readings: Readings;
  readonly caller?: string | null;
  /** Whether a timer sends the request. An internal request always needs one. */
  readonly isTimer?: boolean;
}

/** Steps from the initial state of `start`. */
export interface Trace {
  readonly start: Definition;
  readonly steps: readonly Step[];
}

export interface Counterexample extends Trace {
  readonly violation: Violation;
  /** One for each step, with its reply. */
  readonly lines: readonly string[];
}

/** A reachable state. */
export interface Sample extends Trace {
  readonly service: Definition;
  readonly state: unknown;
  readonly nowMs: number;
}

const goldenRatio = 0.618_033_988_749_895;

/** Returns the function that puts back the present clock and random source. */
export const saveSources = (): (() => void) => {
  const [date, { now }, { random }] = [Date, Date, Math];
  return () => {
    globalThis.Date = date;
    date.now = now;
    Math.random = random;
  };
};

/** `onRead` gets each reading as text. Later random numbers differ, or a loop that retries would hang. */
export const withReadings = <A>({ clock, random }: Readings, work: () => A, onRead?: (text: string) => void): A => {
  const restore = saveSources();
  const counts = { clock: 0, random: 0 };
  const noted = (name: string, value: number): number => {
    onRead?.(`${name} = ${value}`);
    return value;
  };
  Date.now = () => noted('Date.now()', clock[counts.clock++] ?? clock.at(-1) ?? 0);
  Math.random = () =>
    noted('Math.random()', random[counts.random++] ?? ((random[0] ?? 0) + counts.random * goldenRatio) % 1);
  globalThis.Date = new Proxy(Date, {
    construct: (date, args, target) => Reflect.construct(date, args.length > 0 ? args : [date.now()], target),
  });
  try {
    return work();
  } finally {
    restore();
  }
};

/** Executes a request once, as a node does. The search for hidden writes would run it again, with other readings. */
export const executeOnce = (
  service: Definition,
  state: unknown,
  request: Request,
  nowMs: number,
  caller: string | null,
): Executed =>
  execute(service, state, request, { nowMs, caller, reloads: true, checksBytes: false, writeRule: 'none' });

const readingsShownMax = 4;

/** A service that runs alone. Only `latest` is judged, as in `check`. */
class Run {
  service: Definition;
  state: unknown;
  violation: Violation | undefined;
  readonly timers = new PendingTimers();
  readonly #latest: Definition;
  readonly #start: Definition;
  readonly #steps: Step[] = [];
  readonly #lines: (() => string)[] = [];

  constructor(latest: Definition, start: Definition) {
    this.#latest = latest;
    this.#start = start;
    this.service = start;
    // A claim may compare by identity, so it must get the same copy as the first request.
    this.state = asReloaded(start.init, { initial: start.init });
    this.violation = violationUnder(latest, start, { state: this.state, reply: null });
  }

  get sample(): Sample {
    const { service, state } = this;
    return { start: this.#start, steps: [...this.#steps], service, state, nowMs: this.#steps.at(-1)?.nowMs ?? 0 };
  }

  get counterexample(): Counterexample | undefined {
    const { violation } = this;
    return violation && { start: this.#start, steps: this.#steps, violation, lines: this.#lines.map((line) => line()) };
  }

  /** The step as it can happen now. Throws a `RangeError` unless the timer that it needs is the next one. */
  #timed(step: Step): Step {
    const { request } = step;
    const { requests, language } = this.service;
    const nowMs = Math.max(step.nowMs, this.#steps.at(-1)?.nowMs ?? 0);
    if (request === 'migrate' || !(step.isTimer || requests.get(request.tag)?.isInternal)) return { ...step, nowMs };
    const timer = this.timers.next;
    if (
      timer?.request.tag !== request.tag ||
      !isDeepStrictEqual(language.argumentsOf(timer.request), language.argumentsOf(request))
    )
      throw new RangeError(`the next timer does not send ${request.tag}`);
    this.timers.apply([{ key: timer.key }], nowMs);
    return { ...step, nowMs: Math.max(nowMs, timer.dueMs), caller: null, isTimer: true };
  }

  /** Throws a `RangeError` if the request is invalid. */
  take(given: Step): Executed {
    const step = this.#timed(given);
    const { request, nowMs, caller = null, isTimer } = step;
    const before = this.state;
    if (request === 'migrate')
      this.service = versionsOf(this.#latest).find(({ previous }) => previous === this.service) as Definition;
    const { service } = this;
    const hasTime = request === 'migrate' || isTimer || service.requests.get(request.tag)?.isTimed;
    const notes = [
      ...(caller === null ? [] : [`by ${showValue(caller)}`]),
      ...(hasTime ? [`${isTimer ? 'timer ' : ''}at ${nowMs} ms`] : []),
    ];
    const run = (): Executed =>
      request === 'migrate'
        ? executeMigration(service, before, nowMs, true)
        : executeOnce(service, before, request, nowMs, caller);
    const executed = withReadings(step.readings, run, (text) => notes.length < readingsShownMax && notes.push(text));
    this.state = executed.state;
    this.timers.apply(executed.timerChanges ?? [], nowMs);
    this.#steps.push(step);
    this.#lines.push(() => {
      const line = request === 'migrate' ? `switch to version ${service.version}` : service.language.lineOf(request);
      return `${line}${notes.length > 0 ? ` (${notes.join(', ')})` : ''} -> ${showValue(executed.reply)}`;
    });
    if (executed.state !== before || isFailure(executed.reply) || request === 'migrate')
      this.violation ??= violationUnder(this.#latest, service, executed, request === 'migrate');
    if (request !== 'migrate' && service === this.#latest)
      this.violation ??= stepViolation(service, before, request, executed);
    return executed;
  }
}

/** What goes wrong when the real code executes `trace`, if anything does. */
export const replay = (latest: Definition, { start, steps }: Trace): Counterexample | undefined => {
  const run = new Run(latest, start);
  for (const step of steps) {
    if (run.violation !== undefined) break;
    try {
      run.take(step);
    } catch (error) {
      // The solver does not know every rule of a schema.
      if (error instanceof RangeError) return undefined;
      throw error;
    }
  }
  return run.counterexample;
};

/** Removes steps while the same rule stays broken. */
export const shortened = (latest: Definition, first: Counterexample): Counterexample => {
  const switchesIn = (steps: readonly Step[]): number => steps.filter(({ request }) => request === 'migrate').length;
  let best = first;
  const fails = (steps: readonly Step[]): boolean => {
    const found =
      switchesIn(steps) === switchesIn(first.steps) ? replay(latest, { start: first.start, steps }) : undefined;
    if (found?.violation.rule === first.violation.rule) best = found;
    return best === found;
  };
  fewer(first.steps, fails, () => true);
  // Most bugs do not depend on the callers, which would then only distract.
  fails(best.steps.map((step) => ({ ...step, caller: null })));
  return best;
};

export const anyReadings = (random: Random, nowMs: number): Readings => ({
  clock: [1_800_000_000_000 + nowMs + random.pick([0, 0, 0, -5000, 5000])],
  random: [random.pick([0, 1 - 2 ** -53, random.next(), random.next(), random.next()])],
});

/** Replaces some arguments by constants of the code, or their neighbors. */
export const withConstants = (service: Definition, request: Request, random: Random): Request => {
  const changed: Record<string, unknown> = { ...request };
  for (const [name, { fits }] of service.requests.get(request.tag)?.args ?? []) {
    const near = random.chance(0.15)
      ? [...here.constants].flatMap((one) =>
          typeof one === 'number' ? [one, one, one - 1, one + 1] : ([one] as unknown[]),
        )
      : [];
    if (near.some(fits)) changed[name] = random.pick(near.filter(fits));
  }
  return changed as Request;
};

const walkLength = 60;
const growthBytesMax = 256 * 1024;
/** It only ends a walk with a request that hangs. */
const walkMsMax = 5000;

/** The request of the next timer, if the service needs timers and can execute that one. */
const dueRequest = ({ service: { requests, language }, timers: { next } }: Run): Request | undefined =>
  next &&
  requests.values().some(({ isInternal }) => isInternal) &&
  E.isRight(E.tryCatch(() => language.argumentsOf(next.request), String))
    ? next.request
    : undefined;

const walk = (run: Run, latest: Definition, random: Random, samples: Sample[], seed: number): void => {
  const paceMs = random.pick([10, 200, 5000, 60_000, 4_000_000]);
  let nowMs = 0;
  let grownBytes = 0;
  const take = (request: Step['request'], sender: Pick<Step, 'caller' | 'isTimer'> = {}): unknown => {
    const before = run.state;
    nowMs += random.pick([0, 0, 1, random.int(0, 200), random.int(0, paceMs)]);
    const { state, reply } = run.take({ request, nowMs, readings: anyReadings(random, nowMs), ...sender });
    const { sample } = run;
    ({ nowMs } = sample);
    grownBytes += growthOf(before, state).bytes;
    if ((state !== before || request === 'migrate') && run.violation === undefined) samples.push(sample);
    return reply;
  };
  if (run.violation === undefined) samples.push(run.sample);
  const goesOn = (): boolean => run.violation === undefined && grownBytes < growthBytesMax;
  while (goesOn()) {
    const source = new VariedRequests(run.service, random);
    const callers = new Callers(run.service, seed);
    for (let left = walkLength; left > 0 && goesOn(); left--) {
      const request = withConstants(run.service, source.next(run.state), random);
      source.replied(take(request, { caller: callers.next(request) }));
      const due = dueRequest(run);
      if (due !== undefined && goesOn() && random.chance(0.2)) take(due, { isTimer: true });
    }
    if (run.service === latest || !goesOn()) return;
    take('migrate');
  }
};

export interface Walks {
  readonly samples: readonly Sample[];
  readonly counterexample: Counterexample | undefined;
}

/** Random runs, of which some start at an earlier version. */
export const walkAround = (latest: Definition, random: Random, count: number): Walks => {
  const samples: Sample[] = [];
  let counterexample: Counterexample | undefined;
  const restore = saveSources();
  for (let i = 0; i < count; i++) {
    const run = new Run(latest, i % 2 === 0 ? latest : random.pick(versionsOf(latest)));
    const own = random.fork();
    const hasEnded = endsWithin(walkMsMax, () => walk(run, latest, own, samples, i));
    restore();
    if (!hasEnded) break;
    const found = run.counterexample;
    if (found !== undefined && found.steps.length < (counterexample?.steps.length ?? Infinity)) counterexample = found;
  }
  return { samples, counterexample };
};
