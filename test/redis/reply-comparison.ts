/**
 * Compares a gateway's replies with Redis's. They must be identical, except as docs/redis.md lists or Redis leaves
 * open.
 */
import { isDeepStrictEqual } from 'node:util';
import { ttlMsMax } from '../../src/key-value/commands.js';
import { decodePayload } from '../../src/redis/dump/payload.js';
import type { Value, Words } from './pipelined-client.js';

/** A command, and the replies of Redis and of a gateway. */
export interface Exchange {
  readonly connection: number;
  readonly words: Words;
  readonly expected: Value;
  readonly actual: Value;
}

const itemsOf = (value: Value | undefined): readonly Value[] => (typeof value === 'object' ? value.items : []);

const sorted = (value: Value): Value =>
  typeof value === 'string' ? value : { type: value.type, items: value.items.map(sorted).toSorted() };

/** Only the RESP types of a reply. */
const shape = (value: Value): Value =>
  typeof value === 'string' ? value.slice(0, 1) : { type: value.type, items: value.items.map(shape) };

/** HELLO's reply without the values of `version` and `id`. */
const anonymous = (value: Value): Value =>
  typeof value === 'string'
    ? value
    : { type: value.type, items: value.items.map((item, i) => (i === 3 || i === 7 ? shape(item) : item)) };

/** CONFIG GET's reply without the number of `maxmemory`, which is the store's quota. */
const withoutQuota = (value: Value): Value => {
  if (typeof value === 'string') return value;
  const isQuota = (i: number): boolean => /^\$maxmemory,\$\d+$/i.test(`${value.items[i - 1]},${value.items[i]}`);
  return { type: value.type, items: value.items.map((item, i) => (isQuota(i) ? shape(item) : item)) };
};

/** COMMAND INFO's reply with each command's name, arity and key positions, and whether it writes. */
const briefInfo = (value: Value): Value => {
  const brief = (entry: Value): Value => {
    if (typeof entry === 'string') return entry;
    const field = (item: Value, i: number): Value => (i === 2 ? String(itemsOf(item).includes('+write')) : item);
    return { type: entry.type, items: entry.items.slice(0, 6).map(field) };
  };
  return typeof value === 'string' ? value : { type: value.type, items: value.items.map(brief) };
};

/** DUMP's reply without its encoding and version. */
const dumped = (value: Value): Value => {
  const decoded = decodePayload(Buffer.from(String(value).slice(1), 'latin1'));
  return 'tag' in decoded ? value : Buffer.from(decoded).toString('hex');
};

const unitsMs = new Map(Object.entries({ ttl: 1000, pttl: 1, expiretime: 1000, pexpiretime: 1 }));

/** The two servers execute a command at different times, and the gateway caps a TTL. */
const isSameTime = (expected: string, actual: string, unitMs: number, elapsedMs: number): boolean => {
  const [a, b] = [Number(expected.slice(1)), Number(actual.slice(1))];
  if (!actual.startsWith(':') || b < 0) return false;
  const slackMs = elapsedMs + 2 * unitMs;
  // Redis's rounding of the very last date overflows to a negative number.
  if (Math.abs(a) * unitMs > ttlMsMax) return b * unitMs >= ttlMsMax - slackMs;
  return a >= 0 && Math.abs(a - b) * unitMs <= slackMs;
};

/** Judges the exchanges of one sequence, in order. */
export class ReplyComparison {
  readonly #elapsedMs: number;
  readonly #queued = new Map<number, Words[]>();
  #lastKeys: readonly Value[] = [];

  /** `elapsedMs` is the time that both servers took for the sequence. */
  constructor(elapsedMs: number) {
    this.#elapsedMs = elapsedMs;
  }

  /** Whether the gateway's reply is right. */
  accepts({ connection, words, expected, actual }: Exchange): boolean {
    const name = words[0]?.toLowerCase();
    const queued = this.#queued.get(connection) ?? [];
    if (name === 'multi' && expected === '+OK') this.#queued.set(connection, []);
    else if (expected === '+QUEUED') queued.push(words);
    if (name !== 'exec' || typeof expected === 'string' || typeof actual === 'string')
      return this.#matches(words, expected, actual);
    if (actual.type !== expected.type || actual.items.length !== expected.items.length) return false;
    return expected.items.every((item, i) => this.#matches(queued[i] ?? [], item, actual.items[i] as Value));
  }

  #matches(words: Words, expected: Value, actual: Value): boolean {
    const [name = '', subcommand] = words.map((word) => word.toLowerCase());
    // The generated scripts run the command that follows their keys.
    if (name === 'eval') return this.#matches(words.slice(3 + Number(words[2])), expected, actual);
    if (name === 'keys') this.#lastKeys = itemsOf(expected);
    if (isDeepStrictEqual(expected, actual)) return true;
    if (typeof expected === 'string' && /^(?:[-+_]|null)/.test(expected)) return false;
    const same = (form: (value: Value) => Value): boolean => isDeepStrictEqual(form(expected), form(actual));
    const unitMs = unitsMs.get(name);
    if (unitMs !== undefined) return isSameTime(String(expected), String(actual), unitMs, this.#elapsedMs);
    if (name === 'keys' || name === 'scan') return same(sorted);
    if (name === 'randomkey') return this.#lastKeys.includes(actual);
    if (name === 'dump') return same(dumped);
    if (name === 'hello') return same(anonymous);
    if (name === 'config') return same(withoutQuota);
    if (name === 'command' && subcommand === 'info') return same(briefInfo);
    const isAboutServer =
      ['time', 'info'].includes(name) ||
      ['client id', 'client info', 'command count'].includes(`${name} ${subcommand}`);
    return isAboutServer && same(shape);
  }
}
