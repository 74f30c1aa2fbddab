/**
 * Runs requests and timers under the node's limits before they can enter the log, and discards their effects. One that
 * loops or exhausts the heap there would do so on every replica, and again in every replay.
 */

import type { ServiceCode } from '../../operations/builds/service-code.js';
import type { Rehearser, UserCall } from '../../refinement/call-limiter.js';
import { type Executed, execute } from '../../services/definition.js';
import { E } from '../../spec/prelude.js';
import { OutsideRecording, StopNode } from '../../spec/stop-node.js';
import type { ServiceCommand } from '../shared/application.js';
import { commandValuesMax } from '../shared/requests.js';
import { abortValue, callKey, loggedAbort, timerDigest } from './aborts.js';
import { activeDefinition, checksIn, dueTimersFired } from './execution.js';
import { type ManagedState, recordsAborts, seenStateOf } from './state.js';

/**
 * A tick that is already on its way through the log may fire a timer with a shorter delay. Such a timer is therefore
 * rehearsed with the request that schedules it.
 */
const shortDelayMs = 500;

/** What must enter the log before the rehearsed calls may. */
export interface Precondition {
  readonly command: ServiceCommand;
  /** Whether the calls would be aborted otherwise, so that no replica may hold them yet. */
  readonly isAbort: boolean;
}

/** One pass over some calls. */
export class Rehearsal {
  readonly #code: ServiceCode;
  readonly #app: ManagedState;
  readonly #rehearser: Rehearser;
  readonly #failing = new Set<number>();
  readonly #allowed = new Set<number>();

  constructor(code: ServiceCode, app: ManagedState, rehearser: Rehearser) {
    this.#code = code;
    this.#app = app;
    this.#rehearser = rehearser;
  }

  /** `undefined` if the call does not run, because there is a verdict on it or on an earlier call. */
  run(digest: number, { name, kind }: Pick<UserCall, 'name' | 'kind'>, work: () => Executed): Executed | undefined {
    const app = this.#app;
    const key = callKey(app, digest);
    const logged = app.overflows.length === 0 ? undefined : loggedAbort(app, digest);
    const verdict = this.#rehearser.verdictOn(key, logged);
    if (verdict === undefined) {
      // The log is about to decide on this call. Its client's retry would otherwise crash the process twice more.
      if (this.#failing.size > 0 || (kind === 'request' && this.#rehearser.awaitsRepetition(key))) return undefined;
      const executed = this.#rehearser.run({ key, name, kind }, work);
      if (logged !== undefined) this.#allowed.add(abortValue(digest, logged));
      return executed;
    }
    if (recordsAborts(app)) {
      if (logged === undefined) this.#failing.add(abortValue(digest, verdict));
    }
    // An earlier protocol version can fail only a request, and only as a stack overflow. A timer holds up the ticks.
    else if (kind === 'timer' || !app.overflows.includes(digest)) this.#failing.add(digest);
    return undefined;
  }

  /** Rehearses the timers that a request has scheduled to fire soon. */
  runShortTimers({ state, timerChanges = [] }: Executed, nowMs: number): void {
    const app = this.#app;
    if (timerChanges.length === 0 || !recordsAborts(app)) return;
    const service = activeDefinition(this.#code, app);
    for (const [key, timer] of new Map(timerChanges.map(({ key, timer }) => [key, timer]))) {
      if (timer === undefined || timer.afterMs >= shortDelayMs) continue;
      const { request, afterMs } = timer;
      const circumstances = { nowMs: nowMs + afterMs + 1, ...checksIn(this.#code, app), isRehearsal: true };
      const call = { name: request.tag, kind: 'timer' } as const;
      this.run(timerDigest({}, { key, request }), call, () => execute(service, state, request, circumstances));
    }
  }

  get precondition(): Precondition | undefined {
    const isAbort = this.#failing.size > 0;
    const values = [...(isAbort ? this.#failing : this.#allowed)].slice(0, commandValuesMax);
    return values.length === 0 ? undefined : { command: { command: isAbort ? 'fail' : 'allow', values }, isAbort };
  }
}

/** Passes over the calls of `pass`, which may find a further command. After an abort, the next pass has its verdict. */
export const rehearsed = (
  code: ServiceCode,
  app: ManagedState,
  rehearser: Rehearser,
  pass: (rehearsal: Rehearsal) => ServiceCommand | undefined,
): Precondition | undefined => {
  // This can copy the whole state, which must not count against a request.
  seenStateOf(app);
  for (;;) {
    const rehearsal = new Rehearsal(code, app, rehearser);
    const outcome = rehearser.attempt(() => pass(rehearsal));
    if (E.isLeft(outcome)) continue;
    return rehearsal.precondition ?? (outcome.right && { command: outcome.right, isAbort: false });
  }
};

/** Rehearses the timers that a tick at `nowMs` would fire. */
const tickPrecondition = (
  code: ServiceCode,
  app: ManagedState,
  nowMs: number,
  rehearser: Rehearser,
): Precondition | undefined =>
  rehearsed(code, app, rehearser, (rehearsal) => {
    dueTimersFired(code, app, nowMs, (timer, digest, work) => {
      // A timer that does not run is postponed, whatever the cause.
      return rehearsal.run(digest(), { name: timer.request.tag, kind: 'timer' }, work) ?? 'time';
    });
    return undefined;
  });

/** How long the ticks wait for a switch if a stored build cannot run a timer. */
const switchWaitMs = 30_000;

/** `Expiry.admitsTick`, for a state with due timers. */
export const admitsTick = (code: ServiceCode, app: ManagedState, nowMs: number): boolean => {
  const { screening } = code.deployment;
  if (screening === undefined) return true;
  let found: Precondition | undefined;
  try {
    found = tickPrecondition(code, app, nowMs, screening.rehearser);
  } catch (error) {
    if (!(error instanceof StopNode)) throw error;
    // If this replica lacks the code, the tick itself reports that.
    if (!(error instanceof OutsideRecording)) return true;
    // In the log, this tick would stop every node that has the new code, which can run the timer after the switch.
    screening.switchDeadlineMs ??= nowMs + switchWaitMs;
    if (nowMs <= screening.switchDeadlineMs) return false;
    throw new OutsideRecording(`a timer has waited ${switchWaitMs / 1000} s for the switch, because ${error.message}`);
  }
  if (found !== undefined && recordsAborts(app)) screening.offer(found.command);
  return found?.isAbort !== true;
};

/** A migration visits the whole state, so it gets a request's time once more for each so many bytes. */
const bytesPerLimit = 8 * 2 ** 20;

export const migrationScale = ({ usedBytes }: ManagedState): number => 1 + usedBytes / bytesPerLimit;

/** The `UserCall.key` of a switch to the configured code. */
export const switchKey = (code: ServiceCode, app: ManagedState): string =>
  `switch.${app.version}.${app.switches ?? 0}.${code.configured.id}`;
