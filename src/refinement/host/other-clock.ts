/**
 * Gives the protocol a fake clock and random source while the judge runs it. An application runs in both host and
 * protocol. If its result depends on either source, the two then differ immediately, rather than only when replicas
 * happen to disagree (src/REDUCTION.md, "Macro step").
 */

const realDate = globalThis.Date;
const realRandom = Math.random;
const performanceMethods = Object.getPrototypeOf(performance) as { now: () => number };
const realNow = performanceMethods.now;

/** The first reading is far in the past, so that it differs from the host's. */
const beginMs = Date.UTC(2001, 0, 1);
/** Successive readings differ in both their seconds and their milliseconds. */
const tickMs = 1_000_003;

let readings = 0;

const otherMs = (): number => beginMs + tickMs * readings++;

class OtherDate extends realDate {
  // Only `new Date()` without arguments reads the clock.
  constructor(...args: readonly unknown[]) {
    super(...((args.length === 0 ? [otherMs()] : args) as [number]));
  }

  static override now(): number {
    return otherMs();
  }
}

// `Date()` without `new` is a reading too, and a class cannot be called.
const otherDate = new Proxy(OtherDate, { apply: () => new OtherDate().toString() });

const otherRandom = (): number => (readings++ * 0.618_033_988_749_895) % 1;

const use = (date: DateConstructor, random: () => number, now: () => number): void => {
  globalThis.Date = date;
  Math.random = random;
  performanceMethods.now = now;
};

/**
 * Calls the synchronous `run` with fake `Date`, `Math.random` and `performance.now`, and then restores them. It does
 * not affect references captured earlier (`const { now } = Date`), or the sources in `node:` modules.
 */
export const underOtherClock = <A>(run: () => A): A => {
  use(otherDate as unknown as DateConstructor, otherRandom, otherMs);
  try {
    return run();
  } finally {
    use(realDate, realRandom, realNow);
  }
};

/** For the node's own code when it interrupts a step, which may be under the fake clock at that moment. */
export const outsideOtherClock = (work: () => void): void => {
  const interrupted = [Date, Math.random, performanceMethods.now] as const;
  use(realDate, realRandom, realNow);
  try {
    work();
  } finally {
    use(...interrupted);
  }
};
