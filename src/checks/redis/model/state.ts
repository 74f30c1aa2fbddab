/** The state of the Redis model, and one command's access to it. */
import { nullArray, nullBulk, type Words } from '../wire.js';
import type { Expected } from './expected.js';

/** What the model must know about the store and the gateway (docs/redis.md, "Differences from Redis"). */
export interface Setting {
  /** How far the store's clock may be from the model's. At 0, TTLs are compared exactly. */
  readonly slackMs: number;
  readonly isSharded: boolean;
  /** Whether KEYS and DBSIZE read one state of a sharded store. */
  readonly hasSnapshots?: boolean;
  readonly hasUsers: boolean;
  readonly keyBytesMax: number;
  readonly valueBytesMax: number;
}

/** `endsAtMs` is a date, or `Infinity`. */
export interface Entry {
  readonly value: string;
  readonly endsAtMs: number;
}

/** One connection. */
export interface Session {
  version: 2 | 3;
  name: string;
  /** Empty before AUTH. */
  user: string;
  isInOtherDatabase: boolean;
  queue: readonly Words[] | undefined;
  hasQueueError: boolean;
  watched: readonly string[];
  hasWatchedChanged: boolean;
  /**
   * `loaded` lists the scripts that the gateway must have cached, and `sent` those that it may have cached. No two
   * connections use the same script.
   */
  loaded: readonly string[];
  sent: readonly string[];
}

/** The fields of a connection outside a transaction. */
export const noTransaction = { queue: undefined, hasQueueError: false, watched: [], hasWatchedChanged: false } as const;

/** The fields after RESET. */
export const afterReset = { ...noTransaction, version: 2, name: '', user: '', isInOtherDatabase: false } as const;

/** A key maps to null after it has expired, because DBSIZE may still count it. */
export interface State {
  readonly keys: Map<string, Entry | null>;
  readonly sessions: readonly Session[];
}

/** An empty store with new connections. */
export const initialState = (length: number): State => ({
  keys: new Map(),
  sessions: Array.from({ length }, () => ({ ...afterReset, loaded: [], sent: [] })),
});

/** A copy that may be changed. */
export const copyOf = ({ keys, sessions }: State): State => ({
  keys: new Map(keys),
  sessions: sessions.map((session) => ({ ...session })),
});

/** Executes one command of one connection, on a copy of the state. */
export class Context {
  state: State;
  readonly setting: Setting;
  readonly nowMs: number;
  /** Makes a nondeterministic choice, where several behaviors are valid. The search tries `false`, then `true`. */
  readonly choose: () => boolean;
  readonly #connection: number;

  constructor(state: State, connection: number, setting: Setting, nowMs: number, choose: () => boolean) {
    this.state = copyOf(state);
    this.#connection = connection;
    this.setting = setting;
    this.nowMs = nowMs;
    this.choose = choose;
    for (const [key, entry] of state.keys)
      if (entry && entry.endsAtMs <= nowMs + setting.slackMs && (entry.endsAtMs <= nowMs || choose()))
        this.put(key, '', nowMs);
  }

  get session(): Session {
    return this.state.sessions[this.#connection] as Session;
  }

  get nullArray(): string {
    return this.session.version === 3 ? '_' : nullArray;
  }

  get liveKeys(): readonly string[] {
    return [...this.state.keys.keys()].filter((key) => this.has(key));
  }

  bulk(value: string | undefined): string {
    if (value !== undefined) return `$${value}`;
    return this.session.version === 3 ? '_' : nullBulk;
  }

  has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  get(key: string): string | undefined {
    return this.state.keys.get(key)?.value;
  }

  endOf(key: string): number {
    return this.state.keys.get(key)?.endsAtMs ?? Infinity;
  }

  put(key: string, value: string, endsAtMs = Infinity): void {
    this.state.keys.set(key, endsAtMs > this.nowMs ? { value, endsAtMs } : null);
    for (const session of this.state.sessions) session.hasWatchedChanged ||= session.watched.includes(key);
  }

  remove(key: string): boolean {
    if (!this.has(key)) return false;
    this.put(key, '');
    return this.state.keys.delete(key);
  }
}

/** A command's arity, which is a minimum if negative, and its effect. */
export type Modeled = readonly [arity: number, run: (c: Context, ...args: string[]) => Expected];

/** Commands by name in lower case. */
export type Commands = Readonly<Record<string, Modeled>>;

/** Whether a command has a valid number of words. */
export const hasArity = ([arity]: Modeled, { length }: Words): boolean =>
  arity < 0 ? length >= -arity : length === arity;
