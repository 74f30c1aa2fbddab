/**
 * Generates sequences of valid and invalid Redis commands for several connections. It avoids only the differences
 * that docs/redis.md lists, and replies that depend on timing: a TTL has either ended or lasts for hours.
 */
import { payloadOf } from '../../src/checks/redis/model/payloads.js';
import type { Random } from '../../src/platform/random.js';
import type { Words } from './pipelined-client.js';

/** Commands that one connection sends at once. */
export interface Burst {
  readonly connection: number;
  readonly commands: readonly Words[];
}

/** The number of connections that a sequence uses. */
export const connections = 3;

const split = (text: string): readonly string[] => text.split(' ');

const keys = ['a', 'a', 'a', 'b', 'b', 'c', 'n', 'n', 'ab', '', '\x00\xff\r\n', '[a]'];
const notIntegers = [
  ...split('x 1.5 +1 01 -0 - 1e3 0x10 9223372036854775808 -9223372036854775809'),
  '',
  ' 1',
  '1 ',
  '1\0',
];
const extremes = split(
  '9223372036854775807 9223372036854775806 -9223372036854775808 -9223372036854775807 9007199254740993 -9007199254740993 4294967296 2147483648 -2147483649',
);
const floats = split(
  '0.1 -0.1 1000.1 .5 5. -.0 1e-17 5e-18 -4e-18 1E+3 1e 1e30 1e308 1e400 -1e400 1.1e4932 -1.1e4932 1.2e4932 1e-4940 1e-4951 1e-5000 0e99999 1e99999999999 inf -INF +Infinity infinit nan 0x1p-1 0X.8P4 0x 0x1p 0x1p16383 0x1p16384 0x1p-16446 0x1.1p-16446 18446744073709551617 18446744073709551619 . 1..2 1,5',
);
const texts = ['hello', 'hello', 'v', '', '\x00\xff\r\n', 'x'.repeat(300), `0.${'3'.repeat(5117)}`, '0'.repeat(5120)];
const junk = [...split('FOO nx XX get REPLACE persist KEEPTTL ex'), '', 'a\r\nb', '\xe9\x01', 'xx\0y'];
const patternParts = [...split('* * ? a b c n [ ] ^ - \\ [a-c] [^a] [b-a]'), '\xff', '\x00'];
const names = ['me', 'app-1', '', 'a b', '\xe9', 'a\n'];

/** Times that have passed or overflow, in any unit. */
const invalidTimes = split('0 -1 -100 -9223372036854775 -9223372036854776 -9223372036854775808 -9000000000000000000');
/** Times around the limits of each unit. Those that are valid exceed the gateway's longest TTL. */
const hugeTimes = split('9223372036854775807 9223372036854776 9223372036854775 9223370000000000 9000000000000000000');

/** Any two TTLs of a sequence differ by at least this much, so that latency cannot change their order. */
const ttlStepSeconds = 10_000;

const forwardingScript = 'return redis.pcall(unpack(ARGV))';

type Template = () => Words;

/** Generates one sequence, which expects an empty store and fresh connections. */
export class SequenceGenerator {
  readonly #random: Random;
  readonly #nowSeconds: number;
  readonly #usedTtls = new Set<number>();
  readonly #inMulti: boolean[] = Array(connections).fill(false);
  readonly #keyTemplates = Object.entries({ ...this.#valueTemplates(), ...this.#keyAndExpiryTemplates() });
  readonly #otherTemplates = Object.entries(this.#connectionTemplates());

  constructor(random: Random, nowMs: number) {
    this.#random = random;
    this.#nowSeconds = Math.floor(nowMs / 1000);
  }

  /** Bursts with at least `count` commands in all. */
  bursts(count: number): Burst[] {
    const bursts: Burst[] = [];
    for (let total = 0; total < count;) {
      const connection = this.#random.int(0, connections - 1);
      const steps = this.#random.chance(0.6) ? this.#random.int(1, 3) : this.#random.int(4, 30);
      const generated = this.#random.chance(0.15)
        ? this.#watchProbe(connection)
        : [{ connection, commands: Array.from({ length: steps }, () => this.#step(connection)).flat() }];
      bursts.push(...generated);
      for (const { commands } of generated) total += commands.length;
    }
    return bursts;
  }

  /** Watches a key across a single command, so that a missed or a false conflict is not hidden by other writes. */
  #watchProbe(connection: number): Burst[] {
    const other = this.#random.int(0, connections - 1);
    if (this.#inMulti[connection] || this.#inMulti[other]) return [];
    const words = this.#fromTemplate(this.#keyTemplates);
    const key = words[this.#random.pick([1, 1, 2])] ?? 'a';
    return [
      { connection, commands: [['UNWATCH'], ['WATCH', keys.includes(key) ? key : 'a']] },
      { connection: other, commands: [words] },
      { connection, commands: [['MULTI'], this.#fromTemplate(this.#keyTemplates), ['EXEC']] },
    ];
  }

  #step(connection: number): readonly Words[] {
    const random = this.#random;
    const inMulti = this.#inMulti[connection] === true;
    if (random.chance(inMulti ? 0.2 : 0.07)) return [this.#transactionCommand(connection)];
    if (!inMulti && random.chance(0.06)) return this.#keySpaceCommands();
    // The gateway refuses commands on keys between a failed SELECT and SELECT 0.
    if (random.chance(0.005)) return [['SELECT', this.#integer()], split('SELECT 0')];
    if (random.chance(0.03)) return [this.#script()];
    const words = this.#fromTemplate(random.chance(0.9) ? this.#keyTemplates : this.#otherTemplates);
    return [random.chance(inMulti ? 0.02 : 0.08) ? this.#damaged(words) : words];
  }

  /** A command on keys, run by a script. */
  #script(): Words {
    const words = this.#fromTemplate(this.#keyTemplates);
    const declared = [...new Set(words.filter((word) => keys.includes(word)))];
    return ['EVAL', forwardingScript, String(declared.length), ...declared, ...words];
  }

  #fromTemplate(templates: readonly (readonly [string, Template])[]): Words {
    const [group, template] = this.#random.pick(templates);
    return [this.#anyCase(this.#random.pick(split(group))), ...template()];
  }

  #transactionCommand(connection: number): Words {
    const usual = this.#inMulti[connection] ? 'EXEC' : this.#random.pick(['MULTI', 'MULTI', 'WATCH']);
    const name = this.#random.chance(0.8) ? usual : this.#random.pick(split('MULTI EXEC DISCARD WATCH UNWATCH RESET'));
    if (name === 'WATCH') return [name, ...this.#some(0, 3, () => this.#key())];
    const isValid = this.#random.chance(0.95);
    if (name === 'EXEC' || (isValid && name !== 'UNWATCH')) this.#inMulti[connection] = name === 'MULTI';
    return isValid ? [name] : [name, 'x'];
  }

  #keySpaceCommands(): readonly Words[] {
    const random = this.#random;
    const pattern = (): string => this.#some(0, 4, () => random.pick(patternParts)).join('');
    const scanOption = (): Words =>
      random.pick([
        ['MATCH', pattern()],
        ['TYPE', random.pick(split('string STRING hash x'))],
        ['COUNT', this.#integer()],
        [random.pick(junk)],
      ]);
    const cursor = random.pick([...split('0 0 0 0 00 +0 -0 x 1.5 - 18446744073709551616'), '', ' 0']);
    // Each SCAN covers all keys in one step, since Redis does not specify how it divides them.
    const scanAll = split('SCAN 0 COUNT 1000');
    return random.pick<readonly Words[]>([
      [['KEYS', pattern()]],
      [['KEYS', ...this.#some(0, 2, pattern)]],
      [['SCAN', cursor, ...this.#some(0, 2, scanOption).flat(), 'COUNT', '1000']],
      // SCAN makes Redis remove the expired keys that DBSIZE would count.
      [scanAll, ['DBSIZE']],
      [['KEYS', '*'], ['RANDOMKEY']],
      [[random.pick(['FLUSHALL', 'FLUSHDB']), ...this.#some(0, 2, () => random.pick(split('SYNC async x')))]],
    ]);
  }

  /** Templates are listed under the names of the commands that share them. */
  #valueTemplates(): Record<string, Template> {
    const key = (): string => this.#key();
    const set = (): Words => [key(), this.#value(), ...this.#options(split('NX XX GET KEEPTTL'))];
    return {
      GET: () => [key()],
      'GET GETDEL STRLEN': () => [key()],
      SET: set,
      'SET SET': set,
      'SET SETNX GETSET APPEND': () => [key(), this.#value()],
      SETEX: () => [key(), this.#time('EX', true), this.#value()],
      PSETEX: () => [key(), this.#time('PX', true), this.#value()],
      GETEX: () => [key(), ...this.#options(['PERSIST'])],
      'GETRANGE SUBSTR': () => [key(), this.#integer(), this.#integer()],
      SETRANGE: () => [key(), this.#integer(), this.#value()],
      'INCR DECR': () => [key()],
      'INCRBY DECRBY': () => [key(), this.#integer()],
      INCRBYFLOAT: () => [key(), this.#float()],
      'MSET MSETNX': () => this.#some(1, 3, () => [key(), this.#value()]).flat(),
    };
  }

  #keyAndExpiryTemplates(): Record<string, Template> {
    const key = (): string => this.#key();
    const expire = (unit: string) => (): Words => {
      const options = this.#some(0, this.#random.pick([1, 2, 3]), () => this.#random.pick(split('NX XX XX GT LT LT')));
      const compares = options.includes('GT') || options.includes('LT');
      return [key(), this.#time(unit, !compares), ...options.map((option) => this.#anyCase(option))];
    };
    const copyOption = (): Words =>
      this.#random.chance(0.6) ? ['REPLACE'] : ['DB', this.#random.pick(['0', this.#integer()])];
    const restoreOption = (): Words =>
      this.#random.chance(0.7) ? ['REPLACE'] : [this.#random.pick(['IDLETIME', 'FREQ']), this.#integer()];
    const restore = (): Words => {
      const isDate = this.#random.chance(0.3);
      const time = this.#random.chance(0.3) ? '0' : this.#time(isDate ? 'PXAT' : 'PX', false);
      const payload = this.#random.chance(0.9) ? payloadOf(this.#value()) : this.#value();
      return [key(), time, payload, ...(isDate ? ['ABSTTL'] : []), ...this.#some(0, 3, restoreOption).flat()];
    };
    return {
      DUMP: () => [key()],
      'RESTORE RESTORE-ASKING': restore,
      EXPIRE: expire('EX'),
      PEXPIRE: expire('PX'),
      EXPIREAT: expire('EXAT'),
      PEXPIREAT: expire('PXAT'),
      'TTL PTTL': () => [key()],
      'EXPIRETIME PEXPIRETIME': () => [key()],
      'PERSIST TYPE': () => [key()],
      'DEL UNLINK': () => this.#some(1, 3, key),
      'MGET EXISTS TOUCH': () => this.#some(1, 4, key),
      'RENAME RENAMENX': () => [key(), key()],
      COPY: () => [key(), key(), ...this.#some(0, 2, copyOption).flat()],
    };
  }

  #connectionTemplates(): Record<string, Template> {
    const pick = <T>(...items: readonly T[]): T => this.#random.pick(items);
    const user = (): string => pick('default', 'default', 'nobody');
    const helloOption = (): Words => pick(['SETNAME', pick(...names)], ['AUTH', user(), 'secret']);
    const lines = (...all: readonly string[]): Words => split(pick(...all));
    return {
      'PING ECHO': () => this.#some(0, 2, () => this.#value()),
      HELLO: () => [pick('2', '3', '3', this.#integer()), ...this.#some(0, 2, helloOption).flat()],
      'HELLO ROLE TIME INFO READONLY READWRITE': () => [],
      AUTH: () => pick(['secret'], [user(), 'secret']),
      CLIENT: () =>
        pick(
          ['SETNAME', pick(...names)],
          lines('GETNAME', 'getname', 'ID', 'INFO', 'NOPE'),
          lines('NO-EVICT off', 'REPLY ON', 'REPLY x', 'TRACKING OFF', 'TRACKING off NOLOOP', 'TRACKING x'),
        ),
      CONFIG: () => ['GET', pick(...split('maxmemory MAXMEMORY appendonly databases save maxmemory-pol* nope'))],
      COMMAND: () =>
        pick(
          ['GETKEYS', ...this.#fromTemplate(this.#keyTemplates)],
          lines('COUNT', 'INFO nope', 'GETKEYS PING x', 'GETKEYS nope x', 'GETKEYS WATCH a b', 'NOPE'),
          lines('LIST FILTERBY PATTERN getr*', 'LIST FILTERBY MODULE x'),
        ),
      // Redis would wait for a positive number of replicas.
      WAIT: () => [pick('0', '-1', 'x'), this.#integer()],
      'NOPE GETT': () => this.#some(0, 3, () => this.#value()),
    };
  }

  /** Removes an argument, or inserts a word. */
  #damaged(words: Words): Words {
    // A long value that moves into the place of a key would exceed the store's limit on keys.
    if (words.some((word) => word.length > 1000)) return words;
    // Without ABSTTL, a date in 1970 would become a TTL that ends during the sequence.
    if (words.includes('ABSTTL')) return words;
    const at = this.#random.int(1, words.length);
    // Without its first argument, WAIT or COMMAND could become one of the listed differences.
    if (this.#random.chance(0.5) && !/^(?:wait|command)$/i.test(words[0] as string)) return words.toSpliced(at, 1);
    return words.toSpliced(at, 0, this.#random.pick(junk));
  }

  #options(flags: readonly string[]): Words {
    const option = (): Words => {
      if (this.#random.chance(0.5)) return [this.#anyCase(this.#random.pick(flags))];
      const unit = this.#random.pick(split('EX EX PX EXAT PXAT'));
      return [this.#anyCase(unit), this.#time(unit, true)];
    };
    return this.#some(0, this.#random.pick([1, 2, 4]), option).flat();
  }

  /** `mayBeHuge` is false where the time is compared with another: the gateway cannot order two capped TTLs. */
  #time(unit: string, mayBeHuge: boolean): string {
    const random = this.#random;
    if (random.chance(0.2)) return random.pick(random.pick([notIntegers, invalidTimes, mayBeHuge ? hugeTimes : ['0']]));
    if (unit.endsWith('AT') && random.chance(0.1)) return random.pick(['1', '1000000000']);
    let step = random.int(1, 100_000);
    while (this.#usedTtls.has(step)) step++;
    this.#usedTtls.add(step);
    const seconds = step * ttlStepSeconds + (unit.endsWith('AT') ? this.#nowSeconds : 0);
    return String(unit.startsWith('P') ? seconds * 1000 : seconds);
  }

  #key(): string {
    return this.#random.pick(keys);
  }

  #value(): string {
    const kind = this.#random.next();
    if (kind < 0.35) return this.#random.pick(texts);
    return kind < 0.8 ? this.#integer() : this.#float();
  }

  #integer(): string {
    if (this.#random.chance(0.7)) return String(this.#random.int(-7, 7));
    return this.#random.pick(this.#random.pick([extremes, extremes, notIntegers]));
  }

  #float(): string {
    const random = this.#random;
    if (random.chance(0.5)) return random.chance(0.7) ? random.pick(floats) : this.#integer();
    const digits = (): string => this.#some(1, random.pick([3, 22]), () => random.int(0, 9)).join('');
    return `${random.pick(['', '-', '+'])}${digits()}.${digits()}${random.chance(0.3) ? `e${random.int(-25, 25)}` : ''}`;
  }

  #anyCase(word: string): string {
    return this.#random.chance(0.2) ? word.toLowerCase() : word;
  }

  #some<T>(min: number, max: number, item: () => T): T[] {
    return Array.from({ length: this.#random.int(min, max) }, item);
  }
}
