/** An event loop in simulated time, for code that uses promises. */
import { setImmediate as ownMacrotask } from 'node:timers/promises';
import { type EventLoop, useEventLoop } from '../../network/event-loop.js';
import type { ClientIo } from '../simulator/simulated-system.js';

/** The simulator's side of the loop. */
export type LoopIo = Pick<ClientIo<never>, 'nowMs' | 'after' | 'random' | 'suspend'>;

/** A turn with more callbacks counts as endless. */
const callbacksMax = 1e6;

/** Called from a promise callback, it resolves once no other promise callback is left. */
const promisesSettled = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));

/** Each turn suspends the simulator, and replaces Node's event loop for the gateway's code. */
export class SimulatedLoop implements EventLoop {
  /** The date stands still unless the workload advances it, so that dates convert to TTLs exactly. */
  date = Date.UTC(2030, 0, 1);
  /** What a callback has thrown. */
  error: Error | undefined;
  isStopped = false;
  readonly #io: LoopIo;
  readonly #ticks: (() => void)[] = [];
  readonly #tasks: (() => void)[] = [];
  /** Timers of the same millisecond share a turn, as the sockets of one poll do. */
  readonly #timers = new Map<number, Set<() => void>>();
  #callbacks = 0;

  constructor(io: LoopIo) {
    this.#io = io;
  }

  nextTick(callback: () => void): void {
    this.#ticks.push(callback);
  }

  /** This is also the way into the loop from the simulator's own events. */
  setImmediate(callback: () => void): void {
    if (!this.isStopped && this.#tasks.push(callback) === 1) this.#io.suspend?.(() => this.#turn());
  }

  setTimeout(callback: () => void, ms: number): () => void {
    const delayMs = Math.max(1, Math.ceil(ms));
    const atMs = this.nowMs() + delayMs;
    const due = this.#timers.get(atMs) ?? new Set();
    if (!this.#timers.has(atMs))
      this.#io.after(delayMs, () => {
        this.#timers.delete(atMs);
        for (const timer of due) this.setImmediate(timer);
      });
    const timer = (): void => {
      if (due.has(timer)) callback();
    };
    this.#timers.set(atMs, due.add(timer));
    return () => due.delete(timer);
  }

  setInterval(callback: () => void, ms: number): () => void {
    const tick = (): void => {
      cancel = this.setTimeout(tick, ms);
      callback();
    };
    let cancel = this.setTimeout(tick, ms);
    return () => cancel();
  }

  /** A pause only skips the calls, so that it leaves a seed's schedule unchanged. */
  setPausableInterval(callback: () => void, ms: number): ReturnType<EventLoop['setPausableInterval']> {
    let isPaused = false;
    const cancel = this.setInterval(() => isPaused || callback(), ms);
    return { pause: () => (isPaused = true), resume: () => (isPaused = false), cancel };
  }

  nowMs(): number {
    return this.#io.nowMs();
  }

  dateMs(): number {
    return this.date;
  }

  random(): number {
    return this.#io.random.next();
  }

  #call(callback: () => void): void {
    if (++this.#callbacks > callbacksMax) throw new Error('the event loop never becomes idle');
    callback();
  }

  async #turn(): Promise<void> {
    // No other code of the process runs between the start of a macrotask and the end of its promise callbacks. Another
    // simulation, or a real client, would otherwise schedule its work on this loop.
    await ownMacrotask();
    useEventLoop(this);
    this.#callbacks = 0;
    try {
      for (const task of this.#tasks) {
        this.#call(task);
        do {
          for (const tick of this.#ticks) this.#call(tick);
          this.#ticks.length = 0;
          await promisesSettled();
        } while (this.#ticks.length > 0);
      }
    } catch (error) {
      this.error = error instanceof Error ? error : new Error(String(error));
      this.isStopped = true;
    } finally {
      this.#tasks.length = 0;
      useEventLoop();
    }
  }
}
