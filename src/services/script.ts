/** Executes a sequence of requests, timers and switches on a service that runs alone, and shrinks one that fails. */

import { fewer } from '../platform/fewer.js';
import { thrownAt } from '../platform/text/thrown-at.js';
import { judging } from '../protocol/purity/loan.js';
import { ImpureStep, NotDeterministic } from '../protocol/purity/pure.js';
import type { Evidence } from '../refinement/cluster/cluster.js';
import { equalValues, showValue } from '../refinement/values/index.js';
import type { Violation } from '../spec/check.js';
import { stackOf } from '../spec/error-stack.js';
import { isRefusal, type Request } from './api.js';
import { type Definition, type Executed, execute, thrownText } from './definition.js';
import { inheritanceAdvice } from './inherited-invariants.js';
import { isFailure } from './language.js';
import { evidenceOf } from './predicates.js';
import { callOf, readersOf, requestSeeds } from './readings.js';
import { ReferenceService } from './reference.js';
import { stepViolation } from './step-claims.js';
import { UnstoredRun } from './unstored-run.js';

export const noFailureRule = 'no request fails with an internal error';

/** An invariant that throws has met a state that its author thought impossible. */
const evidenceAgainst = (predicate: Definition['invariants'][string], state: unknown): Evidence => {
  try {
    return evidenceOf(judging(state, predicate), () => ({ state: showValue(state) }));
  } catch (thrown) {
    const at = thrownAt(stackOf(thrown));
    return { error: `the invariant threw ${thrownText(thrown)}`, ...(at && { at }), state: showValue(state) };
  }
};

/** The rule that the outcome of a request breaks, if any. */
const violationIn = (service: Definition, { state, reply, thrown }: Executed): Violation | undefined => {
  if (isFailure(reply)) {
    const at = thrownAt(stackOf(thrown));
    return { code: 'INVARIANT', rule: noFailureRule, evidence: { error: reply.error, ...(at && { at }) } };
  }
  for (const [rule, predicate] of Object.entries(service.invariants)) {
    const evidence = evidenceAgainst(predicate, state);
    if (evidence === undefined) continue;
    const advice = inheritanceAdvice(service, rule);
    return { code: 'INVARIANT', rule, evidence: { ...evidence, ...(advice && { advice }) } };
  }
  return undefined;
};

/**
 * `violationIn`, except for the bugs of earlier versions: those cannot be edited, and `latest` may exist to fix them.
 */
export const violationUnder = (
  latest: Definition,
  active: Definition,
  executed: Executed,
  isMigration = false,
): Violation | undefined =>
  active === latest || (isMigration && isFailure(executed.reply)) ? violationIn(active, executed) : undefined;

export type OnStep = (request: Request, before: unknown, after: Executed, version: Definition) => void;

/** Whether a read was answered, or another request changed the state or a timer, or emitted an event. */
export const hasEffect = (service: Definition, { tag }: Request, before: unknown, after: Executed): boolean =>
  service.requests.get(tag)?.isRead
    ? !isRefusal(after.reply)
    : (after.timerChanges ?? after.events) !== undefined || !equalValues(before, after.state);

/** A request, at `atMs` or after a default gap; a wait for the next timer; or the switch to a version. */
export type Step =
  | { readonly request: Request; readonly atMs?: number; readonly caller?: string | null }
  | 'timer'
  | { readonly version: Definition };

/** Steps from the initial state of `start`. */
export interface Script {
  readonly start: Definition;
  readonly latest: Definition;
  readonly steps: readonly Step[];
}

/** The evidence of the violation lists the steps. */
export interface FailingScript extends Script {
  readonly violation: Violation;
}

/** The default time between two requests, in turn. */
const gapsMs = [1, 0, 7, 1, 100, 0, 2, 1500];

const impure = (name: string, { message }: ImpureStep): Violation => ({
  code: 'INVARIANT',
  rule: `${name} depends only on the state and its arguments, and its state can be stored`,
  evidence: { message },
});

/** The violation for a service on an engine, whose two runs with the same readings have had different results. */
export const unrepeatable = (name: string, error: ImpureStep): Violation =>
  error instanceof NotDeterministic
    ? {
        code: 'INVARIANT',
        rule: `${name} depends only on the state, its arguments, the clock and random values`,
        evidence: {
          message:
            'two calls with the same readings gave different results. A variable of the module is lost at a restart, and the next leader has its own: keep it in the state',
        },
      }
    : impure(name, error);

const isSwitch = (step: Step): step is { readonly version: Definition } => step !== 'timer' && 'version' in step;

export class ScriptRun {
  readonly reference: ReferenceService;
  nowMs = 0;
  violation: Violation | undefined;
  /** Executes the last request again, on the state before it, and discards the result. */
  repeatLast = (): unknown => undefined;
  readonly #script: Script & { readonly steps: Step[] };
  readonly #lines: (() => string)[] = [];
  readonly #onStep: OnStep | undefined;
  #unstored: UnstoredRun;
  #name = '';
  /** That of the last call's random values. */
  #seed = 0;

  constructor(start: Definition, latest: Definition, onStep?: OnStep) {
    this.reference = new ReferenceService(start);
    this.violation = violationUnder(latest, start, { state: start.init, reply: null });
    this.#script = { start, latest, steps: [] };
    this.#onStep = onStep;
    this.#unstored = new UnstoredRun(start.init);
  }

  get lastLine(): string | undefined {
    return this.#lines.at(-1)?.();
  }

  get failure(): FailingScript | undefined {
    const { violation } = this;
    if (violation === undefined) return undefined;
    const requests = this.#lines.map((line) => line()).join('; ') || 'none';
    return { ...this.#script, violation: { ...violation, evidence: { requests, ...violation.evidence } } };
  }

  /** Does nothing after a violation. */
  take(step: Step): Executed | undefined {
    if (this.violation !== undefined) return undefined;
    const { state } = this.reference;
    this.#script.steps.push(step);
    try {
      const executed = this.#execute(step);
      if (executed !== undefined && (executed.state !== state || isFailure(executed.reply) || isSwitch(step)))
        this.violation ??= violationUnder(this.#script.latest, this.reference.service, executed, isSwitch(step));
      return executed;
    } catch (error) {
      if (!(error instanceof ImpureStep)) throw error;
      this.violation = (readersOf(this.#script.latest) ? unrepeatable : impure)(this.#name, error);
      return undefined;
    }
  }

  #execute(step: Step): Executed | undefined {
    const { reference } = this;
    const { service, state, timers } = reference;
    if (isSwitch(step)) {
      this.#name = 'migrate';
      this.#lines.push(() => `(switch to version ${step.version.version})`);
      return this.#call(undefined, () => {
        const executed = reference.switchTo(step.version, this.nowMs);
        this.#note(this.#unstored.migration(step.version, { before: state, executed, nowMs: this.nowMs }));
        return executed;
      });
    }
    const timer = step === 'timer' ? timers[0] : undefined;
    const request = step === 'timer' ? timer?.request : step.request;
    if (request === undefined) return undefined;
    const gapMs = gapsMs[this.#lines.length % gapsMs.length] as number;
    const atMs = (step === 'timer' ? undefined : step.atMs) ?? this.nowMs + gapMs;
    const nowMs = Math.max(this.nowMs, atMs, (timer?.dueMs ?? 0) + 1);
    this.nowMs = nowMs;
    this.#name = request.tag;
    const note = timer || service.requests.get(request.tag)?.isTimed ? ` (${timer ? 'timer ' : ''}at ${nowMs} ms)` : '';
    const caller = step === 'timer' ? null : (step.caller ?? null);
    this.#lines.push(() => `${service.language.lineOf(request)}${caller === null ? '' : ` (by ${caller})`}${note}`);
    this.repeatLast = () => execute(service, state, request, { nowMs, caller });
    return this.#call(requestSeeds.get(request), () => {
      const executed = timer ? reference.fire(timer, nowMs) : reference.execute(request, nowMs, caller);
      this.#note(this.#unstored.request(service, request, timer?.key, { before: state, executed, nowMs, caller }));
      if (service === this.#script.latest) this.violation ??= stepViolation(service, state, request, executed);
      this.#onStep?.(request, state, executed, service);
      return executed;
    });
  }

  /** A timer or a migration has no seed of its own, and gets one that no request has. */
  #call(seed: number | undefined, work: () => Executed): Executed {
    this.#seed = seed ?? this.#seed + 2 ** 41;
    return callOf(this.#script.latest, this.#seed % Number.MAX_SAFE_INTEGER, this.nowMs, work);
  }

  /** An earlier version cannot be edited, so its differences are not reported, and the second run starts over. */
  #note(difference: Violation | undefined): void {
    if (this.reference.service === this.#script.latest) this.violation = difference;
    else if (difference !== undefined) this.#unstored = new UnstoredRun(this.reference.state);
  }
}

export const failureOf = ({ start, latest, steps }: Script, onStep?: OnStep): FailingScript | undefined => {
  const run = new ScriptRun(start, latest, onStep);
  for (const step of steps) run.take(step);
  return run.failure;
};

const withoutCaller = (step: Step): Step => (step === 'timer' || isSwitch(step) ? step : { ...step, caller: null });

const hasCaller = (step: Step): boolean => step !== 'timer' && !isSwitch(step) && typeof step.caller === 'string';

/**
 * Removes steps and callers while the same rule stays broken. `onShorter` gets each success, in case the call is
 * interrupted.
 */
export const shrunk = (first: FailingScript, onShorter?: (found: FailingScript) => void): FailingScript => {
  let best = first;
  const switches = first.steps.filter(isSwitch).length;
  const fails = (steps: readonly Step[]): boolean => {
    // The requests after a switch belong to the new version.
    const found = steps.filter(isSwitch).length === switches ? failureOf({ ...first, steps }) : undefined;
    if (found?.violation.rule !== first.violation.rule) return false;
    best = found;
    onShorter?.(found);
    return true;
  };
  // Most failures do not depend on the callers, which would then only distract from the cause.
  if (best.steps.some(hasCaller)) fails(best.steps.map(withoutCaller));
  fewer(best.steps, fails, () => true);
  for (const [i, step] of best.steps.entries()) if (hasCaller(step)) fails(best.steps.with(i, withoutCaller(step)));
  return best;
};
