/** The state of a search for a smaller schedule: the best candidate so far, and the remaining budget. */

import { stopsNode } from '../../refinement/check-kind.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Schedule } from './schedule.js';
import type { Execution, ExecutionOptions, FoundInSchedule } from './scheduled-run.js';

/** How much an execution judges. */
export type Judged = NonNullable<ExecutionOptions<SystemTypes>['judged']>;

/** A type-erased system for the shrinker. `K` is its cluster type. */
export interface Subject<K> {
  /** Executes a schedule. With `clients`, the client history is also checked for linearizability. */
  readonly run: (cluster: K, schedule: Schedule, judged: Judged, clients: boolean) => Execution;
  readonly hostsOf: (cluster: K) => readonly EndPoint[];
  /** The cluster without `host`, or `undefined` if the system does not allow that. */
  readonly without: (cluster: K, host: EndPoint) => K | undefined;
  /** Whether the system bounds clock drift. A schedule with changed readings could then fail a correct system. */
  readonly keepsClocks?: boolean;
  /** Whether steps stay apart, because each has a single cause. */
  readonly keepsSteps?: boolean;
  /** The kind of a message. */
  readonly tagOf: (message: Uint8Array) => string;
  /** Messages of the same kind that are simpler, the simplest first. */
  readonly simpler: (message: Uint8Array) => Iterable<Uint8Array>;
}

/** Limits for shrinking. The step limit is deterministic; the time limit is not. */
export interface SearchLimits {
  /** Host steps executed, over all attempts. */
  readonly stepsMax: number;
  readonly msMax: number;
  readonly nowMs: () => number;
}

/** A schedule with the violation that was looked for. */
export interface Failing<K> {
  readonly cluster: K;
  readonly schedule: Schedule;
  readonly execution: Execution;
}

/** A key that approximates "the same bug": check, code, rule, and the mismatched component or exception message. */
export const kindOfViolation = ({ check, code, rule, evidence }: FoundInSchedule): string => {
  const { component, message } = evidence;
  const about = component ?? (typeof message === 'string' ? message.replace(/[\d.:]+/g, '0') : '');
  return [check, code, rule, String(about)].join('\n');
};

/** The cheapest level of checking that reproduces a violation. */
export const judgedFor = ({ check, code }: FoundInSchedule): Judged => {
  if (code === 'UNDECLARED_CHANGE') return 'everything';
  return stopsNode(check) || check === 'LIN' ? 'changes of hosts' : 'changes';
};

/** A greedy search: every change that keeps the violation is kept. */
export class Search<K> {
  readonly subject: Subject<K>;
  readonly #kind: string;
  readonly #clients: boolean;
  readonly #judged: Judged;
  readonly #limits: SearchLimits;
  readonly #endMs: number;
  #best: Failing<K>;
  #attempts = 0;
  #steps = 0;

  constructor(subject: Subject<K>, start: Failing<K>, found: FoundInSchedule, judged: Judged, limits: SearchLimits) {
    this.subject = subject;
    this.#best = start;
    this.#kind = kindOfViolation(found);
    this.#clients = found.check === 'LIN';
    this.#judged = judged;
    this.#limits = limits;
    this.#endMs = limits.nowMs() + limits.msMax;
  }

  get best(): Failing<K> {
    return this.#best;
  }

  get attempts(): number {
    return this.#attempts;
  }

  /** Whether a limit was met. */
  get spent(): boolean {
    return this.#steps >= this.#limits.stepsMax || this.#limits.nowMs() >= this.#endMs;
  }

  /** Runs a candidate. If it has the same kind of violation, its executed steps become the best schedule. */
  try(schedule: Schedule, cluster: K = this.#best.cluster): boolean {
    if (this.spent) return false;
    this.#attempts++;
    const execution = this.subject.run(cluster, schedule, this.#judged, this.#clients);
    this.#steps += execution.happened.length + 1;
    if (execution.found === undefined || kindOfViolation(execution.found) !== this.#kind) return false;
    this.#best = { cluster, schedule: execution.happened, execution };
    return true;
  }
}
