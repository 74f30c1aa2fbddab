/**
 * The timers, clocks and randomness of the Redis gateway and its sessions. The simulator replaces them while it runs
 * that code, so a direct call of Node's functions there would make simulated runs nondeterministic.
 */

/** These functions behave like Node's, except that timers return a function that cancels them. */
export interface EventLoop {
  nextTick(callback: () => void): void;
  setImmediate(callback: () => void): void;
  /** Unlike Node's, this timer does not keep the process alive. */
  setTimeout(callback: () => void, ms: number): () => void;
  setInterval(callback: () => void, ms: number): () => void;
  /** An interval that wakes no process while it is paused. It starts unpaused. */
  setPausableInterval(callback: () => void, ms: number): PausableInterval;
  /** Monotonic, with fractions. */
  nowMs(): number;
  /** Since 1970. */
  dateMs(): number;
  /** In [0, 1). It is not for secrets. */
  random(): number;
}

/** All methods are idempotent. After `resume`, the next call comes within one period. */
export interface PausableInterval {
  pause(): void;
  resume(): void;
  /** Ends it for good. */
  cancel(): void;
}

const pausableInterval = (callback: () => void, ms: number): PausableInterval => {
  let timer: NodeJS.Timeout | undefined = setInterval(callback, ms);
  let isCanceled = false;
  return {
    pause: () => {
      clearInterval(timer);
      timer = undefined;
    },
    resume: () => {
      if (!isCanceled) timer ??= setInterval(callback, ms);
    },
    cancel: () => {
      clearInterval(timer);
      isCanceled = true;
    },
  };
};

const ofNode: EventLoop = {
  nextTick: (callback) => process.nextTick(callback),
  setImmediate: (callback) => void setImmediate(callback),
  setTimeout: (callback, ms) => {
    const timer = setTimeout(callback, ms).unref();
    return () => clearTimeout(timer);
  },
  setInterval: (callback, ms) => {
    const timer = setInterval(callback, ms);
    return () => clearInterval(timer);
  },
  setPausableInterval: pausableInterval,
  nowMs: () => performance.now(),
  dateMs: () => Date.now(),
  random: () => Math.random(),
};

let current = ofNode;

/** The event loop in use. */
export const eventLoop: EventLoop = {
  nextTick: (callback) => current.nextTick(callback),
  setImmediate: (callback) => current.setImmediate(callback),
  setTimeout: (callback, ms) => current.setTimeout(callback, ms),
  setInterval: (callback, ms) => current.setInterval(callback, ms),
  setPausableInterval: (callback, ms) => current.setPausableInterval(callback, ms),
  nowMs: () => current.nowMs(),
  dateMs: () => current.dateMs(),
  random: () => current.random(),
};

/** Replaces the event loop, or restores Node's. */
export const useEventLoop = (loop: EventLoop = ofNode): void => {
  current = loop;
};

/** The event loop's clock in whole milliseconds, as client cores take it. */
export const loopNowMs = (): number => Math.floor(eventLoop.nowMs());
