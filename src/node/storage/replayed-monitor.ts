/** Brings a node's monitor to the end of its WAL, during recovery. */
import type { Transition } from '../../refinement/host/transition.js';
import {
  type ReplayRefusal,
  type Resumed,
  resumed,
  type StepPosition,
  type StoredMonitor,
  storedOf,
  toAdopt,
  usable,
} from '../../refinement/monitor/history.js';
import type { MonitorLink } from '../../refinement/monitor/monitor.js';
import type { HostTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { Replay } from './replay.js';

/** Where a replay begins. */
export interface ReplayStart {
  readonly me: EndPoint;
  readonly state: unknown;
  readonly monitor: StoredMonitor | undefined;
  /** The number of the process start, if the replay begins with its first step. */
  readonly firstOf: number | undefined;
}

/** Never fails: a node that ran without a monitor may have logged any step, and its data must still open. */
export class ReplayedMonitor<T extends HostTypes> {
  /** The step that ended the checks, if one did. */
  refusal: ReplayRefusal | undefined;
  readonly #replay: Replay;
  #running: Resumed<T> | undefined;
  #stored: StoredMonitor;

  constructor(link: MonitorLink<T>, replay: Replay, { me, state, monitor, firstOf }: ReplayStart) {
    this.#replay = replay;
    this.#stored = usable(link, monitor);
    if (link.protocol !== replay.refinement.protocol) this.#stored = toAdopt('changed', monitor?.life);
    // A checkpoint without a digest of this module, but with the monitor's field, is where an earlier start adopted.
    else if (this.#stored.digest !== undefined || (firstOf !== undefined && monitor?.adopted !== undefined)) {
      const node = { constants: replay.constants as T['constants'], me, state: state as T['state'] };
      this.#running = resumed(link, node, this.#stored, { start: firstOf ?? 1, step: 1 });
    }
  }

  /** Follows one step of the WAL. */
  follow(taken: readonly Transition<HostTypes>[], position: StepPosition): void {
    const monitor = this.#running?.monitor;
    const { consumes } = this.#replay.refinement.protocol;
    if (monitor === undefined) return;
    const verdict = monitor.follow(taken as readonly Transition<T>[], consumes);
    if (E.isRight(verdict)) return;
    this.refusal = { ...position, violation: verdict.left };
    this.#running = undefined;
    this.#stored = toAdopt('refused', monitor.life);
  }

  /** The monitor after the steps so far, or the reason why the node must adopt the state that they lead to. */
  save(): StoredMonitor {
    return this.#running === undefined ? this.#stored : storedOf(this.#running);
  }
}
