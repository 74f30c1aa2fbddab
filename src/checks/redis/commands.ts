/** Generates a Redis connection's commands: transactions, scripts, and everything else that the gateway serves. */
import type { Random } from '../../platform/random.js';
import { KeyCommands, type Scope } from './key-commands.js';
import { fixedLines, passwords } from './model/connection.js';
import { scriptCodes, scriptText, shaOf } from './model/scripts.js';
import type { Words } from './wire.js';

const line = (text: string): Words => text.split(' ');

const patterns = ['*', '*', 'k?', 'k[12]', 'k[^1]*', 'k[1-3]', '*1', 'k\\*', '?*\n*', 'k1'];
const mistakes = ['nothing a', 'no\r\nthing', 'get', 'echo a b', 'client nothing', 'watch'].map(line);
const greetings = [
  '',
  ' 2',
  ' 3',
  ' 3',
  ' 4',
  ' a',
  ' 3 setname b',
  ' 2 setname',
  ' 3 auth admin sesame',
  ' 2 auth a b',
];
const logins = ['auth open', 'auth wrong', 'auth admin open', 'auth admin sesame', 'auth a b c'].map(line);

/** Generates the commands of one connection. */
export class RedisCommands {
  readonly #random: Random;
  readonly #scope: Scope;
  readonly #keyed: KeyCommands;
  readonly #scripts: readonly string[];
  readonly #kinds: readonly (() => readonly Words[])[];

  /** `name` is unique among the connections of a run. */
  constructor(random: Random, scope: Scope, name: string) {
    this.#random = random;
    this.#scope = scope;
    this.#keyed = new KeyCommands(random, scope);
    const shebang = (): string => (random.chance(0.8) ? '' : random.pick(['#!lua', '#!lua flags=no-writes']));
    const codes = [...scriptCodes.slice(0, 2), random.pick(scriptCodes)];
    this.#scripts = codes.map((code) => scriptText(shebang(), code, name));
    const weighted: readonly (readonly [number, () => readonly Words[]])[] = [
      [6, () => this.#times(1, 4, () => this.#keyed.next())],
      [1, () => this.#times(2, 12, () => this.#getOrSet())],
      [4, () => this.#transaction()],
      [2, () => this.#times(1, 3, () => this.#eval())],
      [scope.isAlone ? 3 : 1, () => [this.#onKeySpace()]],
      [3, () => this.#onConnection()],
    ];
    this.#kinds = weighted.flatMap(([weight, draw]) => Array(weight * random.pick([1, 1, 3])).fill(draw));
  }

  /** A few commands that leave the connection logged in, on database 0 and outside a transaction. */
  next(): readonly Words[] {
    if (this.#scope.hasBursts && this.#random.chance(0.85)) return this.#burst();
    return this.#random.pick(this.#kinds)();
  }

  /** The first commands of a connection, and those after RESET. */
  login(): readonly Words[] {
    if (!this.#scope.hasUsers) return [];
    const early = this.#random.pick([
      ['set', this.#keyed.key(), 'a'],
      ['multi'],
      ['exec'],
      ['hello', '3'],
      ['auth', 'a'],
    ]);
    return [early, ['get', this.#keyed.key()], ['auth', ...this.#random.pick(Object.entries(passwords))]];
  }

  /** Reads the value and TTL of every key. */
  readAll(): readonly Words[] {
    return this.#scope.keys.flatMap((key) => ['get', 'pttl'].map((name) => [name, key]));
  }

  #times(min: number, max: number, draw: () => Words): readonly Words[] {
    return Array.from({ length: this.#random.int(min, max) }, draw);
  }

  #getOrSet(): Words {
    return this.#random.chance(0.5) ? ['get', this.#keyed.key()] : ['set', this.#keyed.key(), this.#keyed.value()];
  }

  /** Values rarely repeat, so that replies reveal the order of execution. */
  #burst(): readonly Words[] {
    const [random, keyed, { keys, isContended }] = [this.#random, this.#keyed, this.#scope];
    const value = (): string => String(random.int(0, 9999)).padEnd(random.pick([0, 150, 150]), 'v');
    const readAll = isContended
      ? []
      : [
          ['strlen', keyed.key()],
          ['mget', ...keys],
        ];
    const read = (): Words => (random.chance(0.7) ? ['get', keyed.key()] : ['mget', ...keyed.someKeys()]);
    const write = (): Words => (random.chance(0.8) ? ['set', keyed.key(), value()] : ['append', keyed.key(), '1']);
    // Each reply gives a write's position on its key. If two connections take the keys in opposite orders, a command
    // that overtakes one on another key closes a cycle.
    if (isContended && random.chance(0.6)) {
      const inTurn = random.chance(0.5) ? keys : keys.toReversed();
      return inTurn.flatMap((key) => this.#times(2, 3, () => ['append', key, '1']));
    }
    return random.pick([
      () => this.#times(3, 6, read),
      () => this.#times(2, 4, write),
      // SETRANGE makes the values larger than the gateway expects.
      () => [...keys.map((key) => ['setrange', key, '4200', 'v']), ...readAll, ...this.#times(2, 3, read)],
      () => this.#times(3, 5, read).flatMap((words) => [words, write()]),
    ])();
  }

  #mistake(): Words {
    const [random, { keyBytesMax, valueBytesMax }] = [this.#random, this.#scope];
    if (random.chance(0.1)) return ['set', 'k'.repeat(keyBytesMax + 1), 'a'];
    if (random.chance(0.03)) return ['set', this.#keyed.key(), 'v'.repeat(valueBytesMax + random.pick([1, 70_000]))];
    return random.pick(mistakes);
  }

  #watch(): readonly Words[] {
    const random = this.#random;
    const between = (): Words => {
      if (random.chance(0.6)) return this.#keyed.next();
      const flush = this.#scope.isAlone ? [['flushall'], ['flushdb']] : [];
      return random.pick([['unwatch'], ['exec'], ['discard'], ['watch', this.#keyed.key()], this.#eval(), ...flush]);
    };
    return this.#scope.hasVersions() ? [['watch', ...this.#keyed.someKeys()], ...this.#times(0, 2, between)] : [];
  }

  #transaction(): readonly Words[] {
    const random = this.#random;
    const queued = (): Words => {
      if (random.chance(0.7)) return this.#keyed.next();
      const misplaced = random.pick(['multi', 'watch a', 'unwatch', 'dbsize', 'script kill']);
      return random.pick([() => this.#eval(), () => this.#mistake(), () => this.#fixed(), () => line(misplaced)])();
    };
    const body = this.#times(0, 5, queued);
    const elsewhere = random.chance(0.04) ? [line('select 1'), this.#keyed.next(), line('select 0')] : [];
    const end = random.chance(0.85) ? 'exec' : random.pick(['discard', 'discard', 'exec now', 'reset']);
    const watch = random.chance(0.5) ? this.#watch() : [];
    return [...watch, ['multi'], ...body, ...elsewhere, line(end), ...(end === 'reset' ? this.login() : [])];
  }

  #eval(): Words {
    const random = this.#random;
    const text = random.pick(this.#scripts);
    const name = random.pick(['eval', 'eval', 'evalsha']) + (random.chance(0.12) ? '_ro' : '');
    const script = name.includes('sha') ? random.pick([shaOf(text), shaOf(text).toUpperCase()]) : text;
    if (random.chance(0.03)) return [name, script, random.pick(['-1', '1', 'a'])];
    if (!text.includes('unpack(ARGV')) return [name, script, '1', this.#keyed.key()];
    const calls = this.#times(1, 4, () => (random.chance(0.03) ? [random.pick(['multi', 'no'])] : this.#keyed.next()));
    const declared = this.#scope.keys.filter((key) => calls.flat().includes(key) && random.chance(0.9));
    return [
      name,
      script,
      `${declared.length}`,
      ...declared,
      ...calls.flatMap((words) => [`${words.length}`, ...words]),
    ];
  }

  /** A scan of several pages or hosts is not atomic, so SCAN is used only on uncontended keys. */
  #onKeySpace(): Words {
    const [random, { prefix, isAlone, isContended, isSharded }] = [this.#random, this.#scope];
    if (isAlone && random.chance(0.6)) {
      const flush = random.pick(['flushall', 'flushdb']) + random.pick(['', '', ' async', ' SYNC', ' a', ' sync sync']);
      return line(random.pick([flush, flush, 'dbsize', 'dbsize', 'randomkey', 'randomkey', 'script flush', 'scan 0']));
    }
    const pattern = prefix + random.pick(patterns);
    const listsOneState = this.#scope.listsOneState?.() === true;
    // Without a literal prefix, KEYS needs all owners, and so a snapshot.
    if (listsOneState && random.chance(0.7)) return ['keys', pattern.replace(/^[a-c]/, '[$&]')];
    if (isContended && isSharded && !listsOneState) return this.#keyed.next();
    if (isContended || random.chance(0.5)) return ['keys', pattern];
    const option = random.pick(['count 1', 'COUNT 2', 'count 1000', 'count 0', 'type string', 'type list', 'count']);
    return ['scan', random.chance(0.05) ? 'a' : '0', 'match', pattern, ...line(option)];
  }

  #fixed(): Words {
    return line(this.#random.pick(Object.keys(fixedLines)));
  }

  #onConnection(): readonly Words[] {
    const random = this.#random;
    const text = random.pick(this.#scripts);
    return random.pick<() => readonly Words[]>([
      () => this.#times(1, 6, () => this.#fixed()),
      () => [line(`hello${random.pick(greetings)}`), line('client getname')],
      () => [random.pick(logins), ['echo', this.#keyed.value()], this.#mistake()],
      () => [['select', random.pick(['1', '-1', 'a'])], this.#keyed.next(), this.#eval(), line('select 0')],
      () => [...(random.chance(0.3) ? this.#watch() : []), ['reset'], ...this.login(), line('client getname')],
      () => [
        random.pick([['script', 'load', text], line(`script ${random.pick(['kill', 'help', 'debug no'])}`)]),
        ['script', 'exists', shaOf(text), 'a'],
      ],
    ])();
  }
}
