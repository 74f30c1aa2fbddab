/** Whether a simulated host may take steps: it runs, it is paused, or it has crashed. */
import type { EndPoint } from '../../../spec/endpoint.js';
import type { HostControl } from '../faults/fault.js';
import type { SimulatedClock } from './simulated-clock.js';
import type { SimulatedMachine } from './simulated-machine.js';

/**
 * Gates the callbacks of a host's main loop. During a pause they are queued, while packets pile up in the inbox. A
 * crash is final: a restarted node gets a new host and a new gate.
 */
export class HostGate {
  #state: 'running' | 'paused' | 'crashed' = 'running';
  #waiting: (() => void)[] = [];

  get crashed(): boolean {
    return this.#state === 'crashed';
  }

  /** Whether a step was held back since the last `pause`. */
  get heldBack(): boolean {
    return this.#waiting.length > 0;
  }

  /** Calls `step` now, at the end of a pause, or never. */
  pass(step: () => void): void {
    if (this.#state === 'running') step();
    else if (this.#state === 'paused') this.#waiting.push(step);
  }

  pause(): void {
    if (this.#state === 'running') this.#state = 'paused';
  }

  /** Ends a pause, and runs the queued callbacks. */
  resume(): void {
    if (this.#state !== 'paused') return;
    this.#state = 'running';
    for (const step of this.#waiting.splice(0)) step();
  }

  crash(): void {
    this.#state = 'crashed';
    this.#waiting = [];
  }
}

/** The fault controls that need no quorum check. `nodes` may be filled later. */
export const controlOf = (
  nodes: ReadonlyMap<
    EndPoint,
    { readonly gate: HostGate; readonly clock: SimulatedClock; readonly machine: SimulatedMachine }
  >,
): Omit<HostControl, 'crash' | 'forget' | 'restart' | 'spoil' | 'damage' | 'copyDisk' | 'truncateWal'> => ({
  pause: (host) => nodes.get(host)?.gate.pause(),
  resume: (host) => {
    const gate = nodes.get(host)?.gate;
    const heldBack = gate?.heldBack ?? false;
    gate?.resume();
    return heldBack;
  },
  setClockRate: (host, rate) => nodes.get(host)?.clock.setRate(rate),
  jumpClock: (host, ms) => nodes.get(host)?.clock.jump(ms),
  setDateError: (host, ms) => nodes.get(host)?.machine.setDateError(ms),
  reboot: (host, random) => nodes.get(host)?.machine.reboot(random),
});
