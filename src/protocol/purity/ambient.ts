/**
 * Replaces the process's clocks and random sources while a user's step runs. The clocks and `Math.random` give the same
 * readings in every call, so a WAL replay reaches the same result and verdict as the original step. For cryptographic
 * sources, see secrets.ts.
 */
/// <reference lib="esnext.temporal" />
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { Secrets } from './secrets.js';

/** A clock or a random source. `secret` is cryptographic randomness. */
export interface Source {
  readonly name: string;
  readonly kind: 'clock' | 'random' | 'secret';
}

/**
 * The first clock reading at level 1: a Saturday in 2200. In milliseconds and in seconds, it has no prime factor below
 * 100. A step that uses a remainder such as `now % 60` therefore gets a different result than at time 0.
 */
const latestMs = 7_274_155_067_009;

/** Supplies fake clock readings and random numbers to one run of a step, and records which sources the run used. */
export class Probe {
  /** The source that the run has read: `Math.random` if it called that, and otherwise the last clock. */
  source: Source | undefined;
  secretSource: Source | undefined;
  secrets: Secrets | undefined;
  readonly #level: number;
  readonly #ofSecrets: Probe | undefined;
  #ticks = 0;
  #draws = 0;

  /**
   * `level`, from 0 to 1, selects the fake values. At 0 the clock starts in 1970 and `Math.random` near 0, and at 1
   * they start in 2200 and near 1. These two runs thus fall on opposite sides of any realistic deadline or probability.
   * `secretLevel` does the same for cryptographic values, which are real if it is omitted.
   */
  constructor(level: number, secretLevel?: number) {
    this.#level = level;
    this.#ofSecrets = secretLevel === undefined ? undefined : new Probe(secretLevel);
  }

  /** The value that the run gets from a cryptographic generator, which was called with `args` and returned `real`. */
  secret(real: unknown, args: readonly unknown[]): unknown {
    this.secrets ??= new Secrets();
    return this.secrets.draw(real, args, this.#ofSecrets?.random());
  }

  /** Returns a function that makes the readings from here on repeat. */
  mark(): () => void {
    const ticks = this.#ticks;
    const draws = this.#draws;
    const rewindSecrets = this.#ofSecrets?.mark();
    return () => {
      this.#ticks = ticks;
      this.#draws = draws;
      rewindSecrets?.();
    };
  }

  /** Milliseconds since 1970, or since the process started. */
  nowMs(): number {
    return Math.floor(this.#level * (latestMs + 1_000_002 * this.#ticks)) + this.#ticks++;
  }

  /**
   * Replaces `Math.random`. Successive numbers differ, or a loop that retries until it gets a suitable one would hang.
   */
  random(): number {
    const offset = this.#draws++ * (0.618_033_988_749_895 + this.#level / Math.PI);
    return (1e-12 + this.#level * (1 - 2e-12) + offset) % 1;
  }
}

/** Bounds the memory of a call that polls a clock. Its later readings are not repeated. */
const tapedMax = 10_000;

/** Gives one run the real readings, and each later run the same ones. Bytes that a generator fills are not repeated. */
class Tape extends Probe {
  readonly #readings: (readonly [source: string, value: unknown])[] = [];
  #next = 0;

  constructor() {
    super(0);
  }

  rewind(): void {
    this.#next = 0;
  }

  read<A>({ name }: Source, real: () => A): A {
    const known = this.#readings[this.#next++];
    if (known?.[0] === name && typeof known[1] !== 'object') return known[1] as A;
    const value = real();
    if (known === undefined && this.#readings.length < tapedMax) this.#readings.push([name, value]);
    return value;
  }
}

type Reader = (...args: unknown[]) => unknown;
type Fake = (probe: Probe, args: readonly unknown[]) => unknown;

let active: Probe | undefined;
/** Chooses the probe for a reading outside any step, while a module loads. */
let probeOfModule: (() => Probe | undefined) | undefined;

const probeFor = (source: Source): Probe | undefined => {
  const probe = active ?? probeOfModule?.();
  if (probe === undefined) return undefined;
  if (source.kind === 'secret') probe.secretSource = source;
  else if (probe.source?.kind !== 'random') probe.source = source;
  return probe;
};

const watched = <F>(real: F, source: Source, fake?: Fake): F =>
  new Proxy(real as Reader, {
    apply: (target, self, args) => {
      const probe = probeFor(source);
      if (probe === undefined) return Reflect.apply(target, self, args);
      if (probe instanceof Tape) return probe.read(source, () => Reflect.apply(target, self, args));
      return fake === undefined ? probe.secret(Reflect.apply(target, self, args), args) : fake(probe, args);
    },
  }) as F;

const clock = (name: string): Source => ({ name, kind: 'clock' });
const nowMs: Fake = (probe) => probe.nowMs();

const performanceMethods = Object.getPrototypeOf(performance) as { now: () => number };

type Globals = readonly [date: DateConstructor, random: () => number, now: () => number];

const currentGlobals = (): Globals => [Date, Math.random, performanceMethods.now];

const install = (globals: Globals): void => {
  globalThis.Date = globals[0];
  Math.random = globals[1];
  performanceMethods.now = globals[2];
};

const watchedGlobals = ([date, random, now]: Globals): Globals => {
  const dateNow = watched(date.now, clock('Date.now()'), nowMs);
  const callable = watched(date, clock('Date()'), (probe) => new date(probe.nowMs()).toString());
  const watchedDate = new Proxy(callable, {
    get: (_, key) => (key === 'now' ? dateNow : Reflect.get(date, key)),
    construct: (_, args, target) => {
      const probe = args.length === 0 ? probeFor(clock('new Date()')) : undefined;
      if (probe instanceof Tape) return Reflect.construct(date, [probe.read(clock('new Date()'), date.now)], target);
      return Reflect.construct(date, probe === undefined ? args : [probe.nowMs()], target);
    },
  });
  return [
    watchedDate,
    watched(random, { name: 'Math.random()', kind: 'random' }, (probe) => probe.random()),
    watched(now, clock('performance.now()'), nowMs),
  ];
};

const globalsInStep = watchedGlobals(currentGlobals());

const instantOf = (probe: Probe): Temporal.Instant => Temporal.Instant.fromEpochMilliseconds(probe.nowMs());

const zonedOf = (probe: Probe, [zone = Temporal.Now.timeZoneId()]: readonly unknown[]): Temporal.ZonedDateTime =>
  instantOf(probe).toZonedDateTimeISO(zone as Temporal.TimeZoneLike);

/** The clocks of `Temporal.Now`. */
const temporalClocks: Readonly<Record<string, Fake>> = {
  instant: instantOf,
  zonedDateTimeISO: zonedOf,
  plainDateTimeISO: (probe, args) => zonedOf(probe, args).toPlainDateTime(),
  plainDateISO: (probe, args) => zonedOf(probe, args).toPlainDate(),
  plainTimeISO: (probe, args) => zonedOf(probe, args).toPlainTime(),
};

const originals = new WeakMap<object, object>();

/** The function of Node's modules that `fn` watches, or else `fn`. */
export const unwatched = (fn: object): object => originals.get(fn) ?? fn;

/** Watches the sources in Node's modules, including their named imports. Returns the function that undoes it. */
const watchBuiltIns = (): (() => void) => {
  const undo: (() => void)[] = [];
  const watch = (owner: object, key: string, source: Source, fake?: Fake): void => {
    const real: object = Reflect.get(owner, key);
    const wrapper = watched(real, source, fake);
    originals.set(wrapper, real);
    Reflect.set(owner, key, wrapper);
    undo.push(() => Reflect.set(owner, key, real));
  };
  for (const key of ['randomBytes', 'randomFillSync', 'randomInt', 'randomUUID', 'randomUUIDv7'])
    watch(crypto, key, { name: `crypto.${key}()`, kind: 'secret' });
  for (const key of ['getRandomValues', 'randomUUID'])
    watch(Object.getPrototypeOf(crypto.webcrypto), key, { name: `crypto.${key}()`, kind: 'secret' });
  watch(process.hrtime, 'bigint', clock('process.hrtime.bigint()'), (probe) => BigInt(probe.nowMs()) * 1_000_001n);
  watch(process, 'hrtime', clock('process.hrtime()'), (probe) => [probe.nowMs(), probe.nowMs() % 1e9]);
  watch(process, 'uptime', clock('process.uptime()'), nowMs);
  // Node.js can be built without Temporal.
  if ('Temporal' in globalThis)
    for (const [key, fake] of Object.entries(temporalClocks))
      watch(Temporal.Now, key, clock(`Temporal.Now.${key}()`), fake);
  syncBuiltinESMExports();
  return () => {
    for (const restore of undo) restore();
    syncBuiltinESMExports();
  };
};

let hasRunStep = false;
let unwatchBuiltIns: (() => void) | undefined;

/** Runs the synchronous function `run` with the readings of `probe`. */
export const underProbe = <A extends readonly unknown[], R>(probe: Probe, run: (...args: A) => R, args: A): R => {
  // The wrappers stay installed, because updating named imports on every step is too slow. Outside a step they only
  // forward the call.
  unwatchBuiltIns ??= watchBuiltIns();
  hasRunStep = true;
  const outer = active;
  const globals = currentGlobals();
  active = probe;
  install(globalsInStep);
  try {
    return run(...args);
  } finally {
    probe.secrets?.restore();
    active = outer;
    install(globals);
  }
};

/** Runs the node's own code in the middle of a user's call, with the real clocks. The call's probe notices nothing. */
export const outsideProbe = (work: () => void): void => {
  const outer = active;
  active = undefined;
  try {
    work();
  } finally {
    active = outer;
  }
};

/** Runs `trial` before a step's real call. That call must still get the extreme readings, which come first. */
export const withoutUsingReadings = <R>(trial: () => R): R => {
  const rewind = active?.mark();
  try {
    return trial();
  } finally {
    rewind?.();
  }
};

/** Returns a function under which every run gets the same readings as the first. Outside a probe, those are real. */
export const sameReadings = (): (<R>(run: () => R) => R) => {
  const rewind = active?.mark();
  const tape = new Tape();
  return (run) => {
    tape.rewind();
    rewind?.();
    return rewind === undefined ? underProbe(tape, run, []) : run();
  };
};

/** Returns the function that restores the present probe, clocks and random source after a step was terminated. */
export const saveAmbient = (): (() => void) => {
  const outer = active;
  const globals = currentGlobals();
  return () => {
    if (active !== outer) active?.secrets?.restore();
    active = outer;
    install(globals);
  };
};

/**
 * Loads a module while the sources are watched, so that a reference such as `const now = Date.now` is watched too.
 * `onRead` is called at each reading, and may return a probe to replace it. If loads overlap, only the first one's
 * `onRead` is used.
 */
export const loadWatched = async <A>(load: () => Promise<A>, onRead: () => Probe | undefined): Promise<A> => {
  if (probeOfModule !== undefined) return load();
  const globals = currentGlobals();
  unwatchBuiltIns ??= watchBuiltIns();
  install(watchedGlobals(globals));
  probeOfModule = onRead;
  try {
    return await load();
  } finally {
    probeOfModule = undefined;
    install(globals);
    // A client program loads a system but never runs a step, so remove the wrappers from Node's modules again.
    if (!hasRunStep) {
      unwatchBuiltIns();
      unwatchBuiltIns = undefined;
    }
  }
};
