/**
 * Replaces the clocks and timers of a process. Time passes only while the process has nothing else to do, so
 * heartbeats, batches and checkpoints fall between the same requests on an idle and on a busy machine.
 */
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';

const realTimeout = setTimeout;
let nowMs = 0;

/** Makes every clock read `read()` milliseconds after the present. */
const installClocks = (read: () => number): void => {
  const dateMs = Date.now();
  const uptimeNs = process.hrtime.bigint();
  Object.getPrototypeOf(performance).now = read;
  Date.now = () => dateMs + Math.floor(read());
  process.hrtime.bigint = () => uptimeNs + BigInt(Math.floor(read() * 1e6));
};

/** For a command that computes in slices of time: each reading takes a quarter of a millisecond. */
export const useCountingClock = (): void => installClocks(() => (nowMs += 0.25));

let cpuMs = 0;

/** A node's CPU time decides when it writes a checkpoint. Here it advances only by this call. */
export const spendCpu = (ms: number): void => {
  cpuMs += ms;
};

/** In the order in which they were set. */
const pending = new Set<Timer>();

class Timer {
  dueMs = 0;
  readonly #callback: () => void;
  readonly #delayMs: number;
  readonly #repeats: boolean;

  constructor(callback: () => void, delayMs: number | undefined, repeats: boolean) {
    this.#callback = callback;
    this.#delayMs = Math.max(1, Math.floor(delayMs ?? 1));
    this.#repeats = repeats;
    this.refresh();
  }

  refresh(): this {
    this.dueMs = nowMs + this.#delayMs;
    pending.add(this);
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  fire(): void {
    pending.delete(this);
    if (this.#repeats) this.refresh();
    this.#callback();
  }
}

const setter =
  (repeats: boolean) =>
  (callback: (...args: unknown[]) => void, delayMs?: number, ...args: unknown[]): Timer =>
    new Timer(() => callback(...args), delayMs, repeats);

/** Resolves after `ms` of virtual time, and so after all work that was in progress. */
export const sleep = <A>(ms: number, value?: A, options?: { readonly signal?: AbortSignal }): Promise<A | undefined> =>
  new Promise((resolve, reject) => {
    new Timer(() => resolve(value), ms, false);
    options?.signal?.addEventListener('abort', () => reject(options.signal?.reason), { once: true });
  });

const isWorking = (): boolean => process.getActiveResourcesInfo().some((name) => /Req|Immediate|WriteWrap/.test(name));

let seenEvents = -1;

/**
 * Fires the next timer once a whole turn of the event loop has passed without any work. Loopback data is readable as
 * soon as it is written, so that turn would have received it.
 */
const advanceWhenIdle = (): void => {
  const events = isWorking() ? -1 : performance.nodeTiming.uvMetricsInfo.events;
  const isIdle = events >= 0 && events === seenEvents;
  seenEvents = isIdle ? -1 : events;
  realTimeout(advanceWhenIdle, 1);
  if (!isIdle || pending.size === 0) return;
  const next = [...pending].reduce((first, timer) => (timer.dueMs < first.dueMs ? timer : first));
  nowMs = next.dueMs;
  next.fire();
};

/** For a node whose clients run in the same process. Call it before the node's code loads. */
export const useVirtualTime = (): void => {
  const clear = (timer: Timer): void => void pending.delete(timer);
  installClocks(() => nowMs);
  process.cpuUsage = (since) => ({ user: 1000 * cpuMs - (since?.user ?? 0), system: 0 });
  Object.assign(globalThis, {
    setTimeout: setter(false),
    setInterval: setter(true),
    clearTimeout: clear,
    clearInterval: clear,
  });
  Object.assign(timers, { setTimeout: sleep });
  syncBuiltinESMExports();
  advanceWhenIdle();
};
