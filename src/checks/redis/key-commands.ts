/** Generates the Redis commands on named keys, with every option, valid and invalid. */
import type { Random } from '../../platform/random.js';
import { payloadOf } from './model/payloads.js';
import type { Setting } from './model/state.js';
import type { Words } from './wire.js';

/** The keys and features that a group of connections may use. */
export interface Scope extends Setting {
  readonly prefix: string;
  readonly keys: readonly string[];
  /** Whether several connections use the keys at once. */
  readonly isContended: boolean;
  /** Whether no other client has keys in the store, or scripts in the gateway. */
  readonly isAlone: boolean;
  /** Before protocol version 2, transactions only compare values, so they can miss a rewrite or an expiry. */
  readonly hasVersions: () => boolean;
  /** Whether KEYS reads one state of a sharded store by now. `hasSnapshots` says whether it did from the start. */
  readonly listsOneState?: (() => boolean) | undefined;
  /** Whether most commands come in the bursts that a sharded store's gateway sends in few rounds. */
  readonly hasBursts?: boolean;
  /** Whether to send DUMP and RESTORE. Their model needs an exact clock. */
  readonly hasDumps?: boolean;
  readonly dateMs: () => number;
}

const [int64Max, int64Min] = ['9223372036854775807', '-9223372036854775808'];
const oddIntegers = [int64Max, int64Min, '9223372036854775808', '9007199254740993', '01', '+1', '-0', ' 1', '1.5', ''];
const oddValues = [...oddIntegers, '', "it's", 'a\r\n\0\xff', 'abcd'];
/** The digest of `1` in both cases, one that matches no value, and one that is too short. */
const digests = ['65cd25028f98f158', '65CD25028F98F158', 'f'.repeat(16), '1'];
const floats = ['0.1', '-0.5', '3', '-3', '1e2', '5e-20', '.25', '0x10', 'inf', 'nan', '1 '];

/** Generates the key commands of one connection. */
export class KeyCommands {
  readonly #random: Random;
  readonly #scope: Scope;
  readonly #names: readonly string[];

  readonly #arguments: Readonly<Record<string, (name: string) => Words>> = {
    'get get get digest strlen type getdel incr incr decr persist ttl pttl pttl expiretime pexpiretime': () => [
      this.key(),
    ],
    'set set setnx getset append': () => [this.key(), this.value()],
    'set set set': () => [this.key(), this.value(), ...this.#options('nx xx get keepttl ex px exat pxat')],
    set: () => [this.key(), this.value(), ...this.#options('ifeq ifeq ifne ifdeq ifdne get px keepttl nx')],
    delex: () => [this.key(), ...this.#options('ifeq ifeq ifne ifdeq ifdne')],
    getex: () => [this.key(), ...this.#options('persist ex px exat pxat')],
    'setex psetex': (name) => [this.key(), this.#time(name), this.value()],
    'expire pexpire expireat pexpireat': (name) => [this.key(), this.#time(name), ...this.#options('nx xx gt lt')],
    'getrange substr': () => [this.key(), this.#integer(), this.#integer()],
    setrange: () => [this.key(), this.#random.chance(0.1) ? String(2 ** 28) : this.#integer(), this.value()],
    'incrby decrby': () => [this.key(), this.#integer()],
    incrbyfloat: () => [this.key(), this.#random.pick(floats)],
    'del unlink exists touch mget': () => this.someKeys(),
    'mset msetnx': () => this.someKeys().flatMap((key) => [key, this.value()]),
    'rename renamenx': () => [this.key(), this.key()],
    copy: () => [this.key(), this.key(), ...this.#options('replace replace db')],
  };

  constructor(random: Random, scope: Scope) {
    this.#random = random;
    this.#scope = scope;
    this.#names = Object.keys(this.#arguments).flatMap((names) => names.split(' ').map(() => names));
  }

  next(): Words {
    if (this.#scope.hasDumps && this.#random.chance(0.2)) return this.#dumpOrRestore();
    const names = this.#random.pick(this.#names);
    const name = this.#random.pick(names.split(' '));
    const words = [this.#anyCase(name), ...(this.#arguments[names]?.(name) ?? [])];
    return this.#random.chance(0.02) ? words.slice(0, -1) : words;
  }

  key(): string {
    return this.#random.pick(this.#scope.keys);
  }

  someKeys(): Words {
    return Array.from({ length: this.#random.int(1, 3) }, () => this.key());
  }

  value(): string {
    const random = this.#random;
    if (random.chance(0.01)) return 'v'.repeat(random.pick([1100, 4200]));
    return random.chance(0.25) ? random.pick(oddValues) : String(random.int(0, random.pick([2, 99])));
  }

  #dumpOrRestore(): Words {
    const random = this.#random;
    const name = random.pick(['dump', 'restore', 'restore-asking']);
    if (name === 'dump') return [name, this.key()];
    const options = random.chance(0.3) ? ['absttl'] : [];
    const time = random.chance(0.3) ? '0' : this.#time(options.length > 0 ? 'pxat' : 'px');
    const payload = payloadOf(this.value()) + (random.chance(0.1) ? 'x' : '');
    return [name, this.key(), time, payload, ...options, ...this.#options('replace')];
  }

  #anyCase(word: string): string {
    return this.#random.chance(0.5) ? word.toUpperCase() : word;
  }

  #integer(): string {
    return this.#random.chance(0.2) ? this.#random.pick(oddIntegers) : String(this.#random.int(-3, 4));
  }

  #options(names: string): Words {
    const random = this.#random;
    return Array.from({ length: random.pick([0, 1, 1, 1, 2, 2, 3]) }).flatMap(() => {
      const name = random.pick(random.chance(0.04) ? ['other', 'persist', 'keepttl'] : names.split(' '));
      if (name.startsWith('if')) return [this.#anyCase(name), name[2] === 'd' ? random.pick(digests) : this.value()];
      if (name === 'db') return [name, random.pick(['0', '0', '1', 'a'])];
      return /^(ex|px)/.test(name) ? [this.#anyCase(name), this.#time(name)] : [this.#anyCase(name)];
    });
  }

  /** A time for the command or option `name`. Without an exact clock, it either outlasts the run or is very short. */
  #time(name: string): string {
    const [random, { slackMs, dateMs, hasVersions }] = [this.#random, this.#scope];
    const [unitMs, fromMs] = [name.startsWith('p') ? 1 : 1000, name.endsWith('at') ? dateMs() : 0];
    // The largest date in milliseconds is valid, but above the stores' limit on TTLs.
    if (random.chance(0.12)) return random.pick(['0', '-1', '1.5', int64Min, unitMs === 1 && fromMs ? '1' : int64Max]);
    let ttlMs = random.pick([1, 499, 500, 1000, 1000, 1500, 2000, 3000, 2 ** 32 + 1000]);
    if (slackMs > 0)
      ttlMs = hasVersions() && random.chance(0.3) ? random.pick([1, 20, 100]) : random.int(1, 3) * 10 * slackMs;
    return String(Math.ceil((fromMs + ttlMs) / unitMs));
  }
}
