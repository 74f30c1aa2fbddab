/** Finds the steps that led into a stall. Thousands of retries follow them, so the end of the run omits the cause. */
import { kindIfAny } from '../../protocol/values/kind.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { equalValues, UnsupportedValue } from '../../refinement/values/index.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { versionSource } from '../../spec/version-source.js';
import { stranger } from '../simulator/users/environment.js';
import { packetKey } from './schedule.js';
import type { ExecutedStep } from './scheduled-run.js';

const stepsMax = { changes: 6, requests: 3, idleRequests: 1 };

/** Fields that change on every retry: timers, and the seed of the random backoff. */
const isTimerField = (name: string): boolean => name.endsWith('Ms') || name === 'seed';

/** A value that cannot be compared, such as a native `Map`, counts as changed once it is replaced. */
const differs = (before: unknown, after: unknown): boolean => {
  try {
    return !equalValues(before, after);
  } catch (error) {
    if (error instanceof UnsupportedValue) return true;
    throw error;
  }
};

export const differsBeyondTimers = (before: unknown, after: unknown): boolean => {
  if (before === after) return false;
  const [was, is] = [kindIfAny(before), kindIfAny(after)];
  if (was?.kind !== 'object' || is?.kind !== 'object') return differs(before, after);
  return Object.keys({ ...was.value, ...is.value }).some(
    (name) => !isTimerField(name) && differsBeyondTimers(was.value[name], is.value[name]),
  );
};

/** `number` counts all steps, from 1. */
export interface NumberedStep<T extends SystemTypes> {
  readonly number: number;
  readonly step: ExecutedStep<T>;
}

/** The last steps of an execution that took a new request, or changed more of a node's state than its timers. */
export class LastChanges<T extends SystemTypes> {
  readonly #hosts: readonly EndPoint[];
  readonly #seen = new Set<string>();
  /** Each kind has its own limit, so that gossip and retries do not crowd out the requests. */
  readonly #kept: Record<'changes' | 'requests' | 'idleRequests', NumberedStep<T>[]> = {
    changes: [],
    requests: [],
    idleRequests: [],
  };
  #count = 0;

  constructor(hosts: readonly EndPoint[]) {
    this.#hosts = hosts;
  }

  get changes(): readonly NumberedStep<T>[] {
    const { changes, requests, idleRequests } = this.#kept;
    return [...changes, ...requests, ...idleRequests].sort((a, b) => a.number - b.number);
  }

  add(step: ExecutedStep<T>): void {
    this.#count++;
    const known = this.#seen.size;
    for (const { source, bytes } of step.scheduled.receives)
      if (!this.#hosts.includes(source) && source !== versionSource && source !== stranger)
        this.#seen.add(packetKey(source, step.scheduled.node, bytes));
    const [isRequest, changes] = [this.#seen.size > known, differsBeyondTimers(step.before, step.after)];
    if (!isRequest && !changes) return;
    const kind = !isRequest ? 'changes' : changes ? 'requests' : 'idleRequests';
    if (this.#kept[kind].push({ number: this.#count, step }) > stepsMax[kind]) this.#kept[kind].shift();
  }
}
