/**
 * The virtual clock and the seeded randomness that a service gets in the checkers. A service on an engine may read
 * both, and a seed must still repeat its run.
 */
import { getCallSites } from 'node:util';
import { Random } from '../platform/random.js';
import { Probe, underProbe } from '../protocol/purity/ambient.js';
import { bytesIn, poolBytesMin } from '../protocol/purity/secrets.js';
import type { Request } from './api.js';
import type { Definition } from './definition.js';

/** The date at the service's time 0. */
const startMs = Date.UTC(2026, 0, 1);

/** The clock advances within a call too, or a loop that waits for it would never end. */
const readingsPerMs = 100;

/** The most calls of one `Readings` that get different random values. */
const callsMax = 2 ** 20;

/** Whether a package draws the random bytes, as opposed to the service's own code, which may keep them. */
const isDrawnByPackage = (): boolean => {
  const [own, ...scripts] = getCallSites(8, { sourceMap: false }).map(({ scriptName }) => scriptName);
  const drawer = scripts.find((script) => script !== own && !/^node:|[/\\]purity[/\\]ambient\.[jt]s$/.test(script));
  return /[/\\]node_modules[/\\]/.test(drawer ?? '');
};

/** The readings of one run of one call. */
class SeededProbe extends Probe {
  readonly #readings: Readings;
  readonly #call: number;
  #random: Random | undefined;
  #ticks = 0;
  readonly #pools: object[] = [];

  constructor(readings: Readings, call: number) {
    super(0);
    this.#readings = readings;
    this.#call = call;
  }

  override nowMs(): number {
    this.#readings.isUsed = true;
    return startMs + this.#readings.nowMs + Math.floor(this.#ticks++ / readingsPerMs);
  }

  override random(): number {
    this.#readings.isUsed = true;
    this.#random ??= new Random(new Random(this.#readings.seed).int(0, 2 ** 32) * callsMax + (this.#call % callsMax));
    return this.#random.next();
  }

  override secret(real: unknown, args: readonly unknown[]): unknown {
    if (typeof real === 'string') return this.#uuidLike(real);
    if (typeof real === 'number') {
      const [min, max] = (args[1] === undefined ? [0, args[0]] : args) as readonly [number, number];
      return min + Math.floor(this.random() * (max - min));
    }
    const bytes = bytesIn(real, args);
    bytes?.set(bytes.map(() => this.random() * 256));
    if (real === args[0] && (bytes?.length ?? 0) >= poolBytesMin && isDrawnByPackage()) {
      Reflect.deleteProperty(real as object, 'length');
      this.#pools.push(real as object);
    }
    return real;
  }

  /**
   * Libraries such as nanoid and uuid hand out a pool of bytes over many calls, so a repeated call would get the next
   * ones. They refill a pool whose length is used up, and the next run then draws from its own seed.
   */
  emptyPools(): void {
    for (const pool of this.#pools) Reflect.defineProperty(pool, 'length', { value: 0, configurable: true });
  }

  override mark(): () => void {
    // Each run of the service's own functions gets a new probe, which starts over.
    return () => undefined;
  }

  /** A UUID of the same version as `real`. Version 7 begins with the time. */
  #uuidLike(real: string): string {
    const version = real.charAt(14);
    const digits = (count: number): string =>
      Array.from({ length: count }, () => Math.floor(this.random() * 16).toString(16)).join('');
    const head = version === '7' ? this.nowMs().toString(16).padStart(12, '0') : digits(12);
    return `${head.slice(0, 8)}-${head.slice(8)}-${version}${digits(3)}-8${digits(3)}-${digits(12)}`;
  }
}

let current: { readonly readings: Readings; readonly call: number } | undefined;

/** What a series of calls reads. `nowMs` is the service's time. */
export class Readings {
  /** Whether a call has read a clock or a random source. */
  isUsed = false;
  readonly seed: number;
  readonly nowMs: number;
  #calls = 0;

  constructor(seed: number, nowMs: number) {
    this.seed = seed;
    this.nowMs = nowMs;
  }

  /** Runs the next call. Each run of a `seededService`'s function within `work` gets the same values. */
  call<A>(work: () => A): A {
    const outer = current;
    current = { readings: this, call: this.#calls++ };
    try {
      return underProbe(new SeededProbe(this, current.call), work, []);
    } finally {
      current = outer;
    }
  }

  /** The same readings, from the first call on. */
  again(): Readings {
    return new Readings(this.seed, this.nowMs);
  }
}

/** A generated request keeps its random values in each test, so that a later one can name the ID that it returned. */
export const requestSeeds: WeakMap<Request, number> = new WeakMap();

const seededServices = new WeakMap<Definition, Definition>();

/** For each seeded version, the names of the functions that have read a clock or a random source so far. */
const readers = new WeakMap<Definition, Set<string>>();

const originals = new WeakMap<Definition, Definition>();

/** The inverse of `seededService`, for what reads the source text of the user's functions. */
export const unseededService = (service: Definition): Definition => originals.get(service) ?? service;

/** `service` as an engine's application in the checkers: its functions get the readings of the present `call`. */
export const seededService = (service: Definition): Definition =>
  readers.has(service) ? service : seededServices.getOrInsertComputed(service, seededCopy);

const seededCopy = (service: Definition): Definition => {
  const names = new Set<string>();
  const seeded =
    <A extends readonly unknown[]>(name: string, run: (...args: A) => unknown) =>
    (...args: A): unknown => {
      const probe = new SeededProbe(current?.readings ?? new Readings(0, 0), current?.call ?? 0);
      try {
        return underProbe(probe, run, args);
      } finally {
        probe.emptyPools();
        if (probe.source !== undefined || probe.secretSource !== undefined) names.add(name);
      }
    };
  const { requests, previous, migrate } = service;
  const copy: Definition = {
    ...service,
    requests: new Map([...requests].map(([tag, one]) => [tag, { ...one, apply: seeded(tag, one.apply) }])),
    ...(previous && { previous: seededService(previous) }),
    ...(migrate && { migrate: seeded('migrate', migrate) }),
  };
  readers.set(copy, names);
  originals.set(copy, service);
  return copy;
};

/** The functions of this version that have read a clock or a random source. `undefined` unless it is seeded. */
export const readersOf = (service: Definition): ReadonlySet<string> | undefined => readers.get(service);

/** Runs a call of `service`. Any other than a seeded one must be pure, and so keeps the checks' own readings. */
export const callOf = <A>(service: Definition, seed: number, nowMs: number, work: () => A): A =>
  readers.has(service) ? new Readings(seed, nowMs).call(work) : work();
