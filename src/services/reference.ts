/**
 * What versions and timers mean for a service that runs alone. The checkers test a service's logic on it, and compare
 * the engines with it, so it shares none of their bookkeeping.
 */
import { screeningWrites } from '../protocol/purity/ignored-writes.js';
import { applyWords } from '../protocol/purity/machine.js';
import { pureStep } from '../protocol/purity/pure.js';
import { reloading } from '../protocol/purity/reloaded.js';
import type { Request } from './api.js';
import { pendingTimerMistake } from './context.js';
import { type Definition, type Executed, execute } from './definition.js';
import { failure } from './language.js';
import { executeMigration } from './migration.js';

export interface PendingTimer {
  readonly key: string;
  readonly dueMs: number;
  readonly request: Request;
}

/** Its methods throw an `ImpureStep` for code that is not pure. */
export class ReferenceService {
  service: Definition;
  state: unknown;
  /** In the order of firing. */
  timers: readonly PendingTimer[] = [];

  constructor(service: Definition) {
    this.service = service;
    this.state = service.init;
  }

  execute(request: Request, nowMs: number, caller: string | null = null): Executed {
    return this.#run(request.tag, nowMs, (state) => execute(this.service, state, request, { nowMs, caller }));
  }

  fire(timer: PendingTimer, nowMs: number): Executed {
    this.timers = this.timers.filter((other) => other !== timer);
    return this.execute(timer.request, nowMs);
  }

  /** `next` must upgrade the current version. */
  switchTo(next: Definition, nowMs: number): Executed {
    this.service = next;
    const executed = this.#run('migrate', nowMs, (state) => executeMigration(next, state, nowMs));
    const mistakes = this.timers.flatMap((timer) => pendingTimerMistake(next, timer) ?? []);
    return mistakes[0] === undefined || executed.reply !== 'ok'
      ? executed
      : { ...executed, reply: failure(mistakes[0]), replyJson: undefined };
  }

  #run(name: string, nowMs: number, step: (state: unknown) => Executed): Executed {
    const executed = reloading(() => screeningWrites(() => pureStep(applyWords(name), step)(this.state)));
    this.state = executed.state;
    for (const { key, timer } of executed.timerChanges ?? []) {
      const others = this.timers.filter((other) => other.key !== key);
      if (timer !== undefined) others.push({ key, dueMs: nowMs + timer.afterMs, request: timer.request });
      this.timers = others.sort((a, b) => a.dueMs - b.dueMs);
    }
    return executed;
  }
}
