/**
 * Follows a service test on the objects that the service's code has returned, as plain JavaScript would. If a result
 * differs from that on the stored state, the code does not compute on a node what its author has read into it.
 */
import { differenceDigest } from '../protocol/maps/difference-digest.js';
import { plainState } from '../protocol/purity/plain-bytes.js';
import { reloadDifference } from '../protocol/purity/reload-difference.js';
import type { Violation } from '../spec/check.js';
import type { Request } from './api.js';
import { type Definition, type Executed, execute } from './definition.js';
import { isFailure, jsonOf } from './language.js';
import { executeMigration } from './migration.js';

const reloadRule = 'no result depends on what a restart does not keep';

interface Given {
  readonly state: unknown;
  readonly args?: Request;
}

type Run = (given: Given, sharesTimerArguments: boolean) => Executed;

/** One execution on the stored state. */
interface StoredStep {
  readonly before: unknown;
  readonly executed: Executed;
  readonly nowMs: number;
  readonly caller?: string | null;
}

/** The cost is proportional to the change, although the states of the two runs share nothing. */
const outcomeOf = (before: unknown, { state, reply, replyJson, timerChanges = [], events = [] }: Executed): string =>
  `${differenceDigest(before, state)} ${differenceDigest([], [...timerChanges, ...events])} ${replyJson ?? jsonOf(reply)}`;

export class UnstoredRun {
  #state: unknown;
  /** The request that each timer was last scheduled with. */
  readonly #timers = new Map<string, Request | undefined>();

  constructor(init: unknown) {
    this.#state = init;
  }

  /** `timerKey` names the timer that executes the request, if any. */
  request(
    service: Definition,
    request: Request,
    timerKey: string | undefined,
    step: StoredStep,
  ): Violation | undefined {
    const args = (timerKey === undefined ? undefined : this.#timers.get(timerKey)) ?? request;
    return this.#follow(request.tag, { state: this.#state, args }, step, (given, sharesTimerArguments) =>
      execute(service, plainState(given.state), given.args as Request, {
        nowMs: step.nowMs,
        caller: step.caller ?? null,
        reloads: false,
        sharesTimerArguments,
      }),
    );
  }

  migration(service: Definition, step: StoredStep): Violation | undefined {
    return this.#follow('migrate', { state: this.#state }, step, ({ state }, sharesTimerArguments) =>
      executeMigration(service, plainState(state), step.nowMs, false, { sharesTimerArguments }),
    );
  }

  #follow(name: string, given: Given, step: StoredStep, run: Run): Violation | undefined {
    // The stored form has refused the state, which may be too large to visit. A failure changes nothing.
    if (isFailure(step.executed.reply) && step.executed.thrown === undefined) return undefined;
    const stored = outcomeOf(step.before, step.executed);
    // Shared arguments show a later comparison by identity. If the code changes them after `schedule`, a copy is right.
    let executed = run(given, true);
    let expected = outcomeOf(given.state, executed);
    if (expected !== stored) {
      executed = run(given, false);
      expected = outcomeOf(given.state, executed);
    }
    this.#state = executed.state;
    for (const { key, timer } of executed.timerChanges ?? []) this.#timers.set(key, timer?.request);
    if (expected === stored) return undefined;
    if (isFailure(executed.reply) && isFailure(step.executed.reply)) return undefined;
    const message = reloadDifference(name, given, (other) => outcomeOf(other.state, run(other, false)) !== expected);
    return { code: 'INVARIANT', rule: reloadRule, evidence: { message } };
  }
}
