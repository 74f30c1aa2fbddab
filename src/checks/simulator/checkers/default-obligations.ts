/** The obligations of every host: it wakes for its timers, and its reports agree with its protocol's state. */

import type { ActionProtocol } from '../../../protocol/actions.js';
import type { SystemDefinition } from '../../../refinement/definition.js';
import type { HostOf, HostTypes } from '../../../refinement/system-types.js';
import { equalValues } from '../../../refinement/values/index.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import { stackOf } from '../../../spec/error-stack.js';
import { E, O } from '../../../spec/prelude.js';
import type { CheckExceptions } from '../exceptions.js';
import type { PassedStep } from './conduct.js';

/** A host may run a timer late, to batch work or to back off. Beyond this it counts as not waking at all. */
const latenessMsMax = 60_000;

/** The number of steps between checks of the reports, whose cost may grow with the size of the state. */
const reportPeriod = 16;

/** Tools act on these fields. The others may include what only the host knows. */
const comparedHealth = ['members', 'configuration', 'quorum', 'leader'] as const;

type Table<T extends HostTypes> = ActionProtocol<T['constants'], T['state'], T['message'], T['step']>;

/** Checks the steps of one process, in order. */
export class DefaultObligations<T extends HostTypes> {
  readonly #definition: SystemDefinition<T>;
  readonly #host: HostOf<T>;
  readonly #table: Table<T> | undefined;
  readonly #lazyTimers: readonly string[];
  #previous: PassedStep<T> | undefined;
  #steps = 0;

  constructor(definition: SystemDefinition<T>, host: HostOf<T>, { lazyTimers = {} }: CheckExceptions = {}) {
    const { protocol } = definition.refinement;
    this.#definition = definition;
    this.#host = host;
    this.#table = 'stepsFor' in protocol ? (protocol as Table<T>) : undefined;
    this.#lazyTimers = Object.keys(lazyTimers);
  }

  judge(step: PassedStep<T>): Check {
    const woke = this.#wokeForTimers(step);
    this.#previous = step;
    if (E.isLeft(woke) || this.#steps++ % reportPeriod !== 0) return woke;
    try {
      return this.#reports(step.state);
    } catch (error) {
      const evidence = { message: String(error), stack: stackOf(error) };
      return violated('TOLD_WRONG', 'health, counters and version can be read after every step', evidence);
    }
  }

  /**
   * Detects a missing wake-up: the host ran a timer that it had not asked to be woken for. The liveness check misses
   * this bug as long as other packets wake the host. A host need not take every action that its protocol allows, so the
   * check considers only timers that the host did run and that sent a packet.
   */
  #wokeForTimers({ transitions, nowMs }: PassedStep<T>): Check {
    const table = this.#table;
    const slept = this.#previous;
    if (table === undefined || slept === undefined || slept.wakeAtMs <= nowMs + latenessMsMax) return holds;
    const wasEnabled = (action: string, atMs: number): boolean =>
      table.stepsFor(action, slept.state, undefined, atMs).some((step) => O.isSome(table.step(slept.state, step)));
    for (const { step, sends } of transitions) {
      const action = step.tag;
      if (sends.length === 0 || table.consumes(step) !== undefined || this.#lazyTimers.includes(action)) continue;
      if (
        table.wakeAtMs(slept.state, slept.nowMs) <= nowMs &&
        wasEnabled(action, nowMs) &&
        !wasEnabled(action, slept.nowMs)
      )
        return violated('POLICY_BROKEN', 'a host wakes for its timers, even if no packet arrives', {
          action,
          wakeAtMs: String(slept.wakeAtMs),
          advice: "include the timer in wakeAtMs, or state a reason in the simulation's exceptions.lazyTimers",
        });
    }
    return holds;
  }

  #reports(state: T['state']): Check {
    const { health, counters, activeVersion, versions } = this.#definition;
    const [ofHost, ofState] = [health?.host?.(this.#host), health?.state?.(state)];
    const reports = [
      { report: 'activeVersion', host: activeVersion?.(this.#host), protocol: versions?.switchover?.active(state) },
      ...comparedHealth.map((field) => ({
        report: `health.${field}`,
        host: ofHost?.[field],
        protocol: ofState?.[field],
      })),
    ];
    const wrong = reports.find(
      ({ host, protocol }) => host !== undefined && protocol !== undefined && !equalValues(host, protocol),
    );
    if (wrong !== undefined) return violated('TOLD_WRONG', "a host reports what its protocol's state says", wrong);
    const [counter] =
      Object.entries(counters?.(this.#host) ?? {}).find(([, value]) => Number.isNaN(Number(value))) ?? [];
    return counter === undefined ? holds : violated('TOLD_WRONG', 'every counter is a number', { counter });
  }
}
