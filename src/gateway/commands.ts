/** The commands of the Redis protocol that concern keys of strings, as what they ask of the store. */
import type { Command, CommandError, Outcome, When } from '../key-value/commands.js';
import { compact } from '../spec/bytes.js';
import type { Plan } from './execution.js';
import { type Expiry, expiryOf, expiryWords, ttlUntil } from './expiry.js';
import { array, bulk, errorReply, integer, nil, ok, type Reply } from './resp-reply.js';

/** A command's arguments, without its name. */
export type Args = readonly Uint8Array[];

/** How a command is written, and what it asks. */
export interface KeyCommand {
  /** Words, the name included; at least as many if negative. */
  readonly arity: number;
  readonly writes: boolean;
  /** Where the keys are: the first, the last (from the end if negative), and the step; the name is at 0. */
  readonly keys: readonly [number, number, number];
  /** A reply where the arguments are wrong. */
  readonly plan: (args: Args) => Plan | Reply;
}

/** Whether the word at `place` of a command of so many words is a key. */
export const isKeyAt = ({ keys: [from, to, step] }: KeyCommand, words: number, place: number): boolean =>
  place >= from && place <= (to < 0 ? words + to : to) && (place - from) % step === 0;

const failures: Readonly<Record<CommandError, string>> = {
  NOT_AN_INTEGER: 'ERR value is not an integer or out of range',
  OUT_OF_RANGE: 'ERR increment or decrement would overflow',
  VALUE_TOO_LARGE: 'ERR VALUE_TOO_LARGE: string exceeds maximum allowed size',
  NOT_A_NUMBER: 'ERR value is not a valid float',
  KEYS_APART: 'ERR KEYS_APART: the keys are with different hosts, and nothing was executed',
};

/** Text of an argument, a unit for each byte. */
export const textOf = (arg: Uint8Array | undefined): string => Buffer.from(arg ?? []).toString('latin1');

/** As much of an argument as an error shows. Cut before it is text: a part of a text keeps all of it in memory. */
export const quoted = (arg: Uint8Array | undefined): string => textOf(arg?.subarray(0, 128));

const wordOf = (arg: Uint8Array | undefined): string => textOf(arg).toUpperCase();

const notAnInteger = errorReply(failures.NOT_AN_INTEGER);
const syntaxError = errorReply('ERR syntax error');

/** What an outcome says as an integer, a value or a state; an error where the command failed. */
const plainly = (outcome: Outcome | undefined): Reply => {
  switch (outcome?.tag) {
    case 'value':
      return bulk(outcome.value);
    case 'done':
      return integer(outcome.done ? 1 : 0);
    case 'number':
      return integer(outcome.number);
    case 'length':
      return integer(outcome.length ?? 0);
    case 'sum':
      return integer(outcome.sum);
    case 'failed':
      return errorReply(failures[outcome.error]);
    default:
      return nil;
  }
};

const isDone = (outcome: Outcome | undefined): boolean => outcome?.tag === 'done' && outcome.done;

const first = (args: Args): Uint8Array => args[0] as Uint8Array;
const second = (args: Args): Uint8Array => args[1] as Uint8Array;
const third = (args: Args): Uint8Array => args[2] as Uint8Array;

const firstPlainly: Plan['reply'] = (told) => plainly(told[0]);

/** A plan of one command, or of some that are answered with what the first of them told. */
const asking = (...commands: readonly Command[]): Plan => ({ commands, reply: firstPlainly });

const replyToSet: Plan['reply'] = (told) => (told[0]?.tag === 'done' ? (told[0].done ? ok : nil) : plainly(told[0]));

const answering = (command: Command, reply: (outcome: Outcome) => Reply): Plan => ({
  commands: [command],
  reply: ([told]) => (told === undefined || told.tag === 'failed' ? plainly(told) : reply(told)),
});

const get = (key: Uint8Array): Command => ({ tag: 'get', key });
const set = (key: Uint8Array, value: Uint8Array, when: When = 'always'): Command => ({ tag: 'set', key, value, when });

/** How many of the keys are there, or were. */
const counting =
  (command: (key: Uint8Array) => Command): KeyCommand['plan'] =>
  (args) => ({
    commands: args.map(command),
    loose: true,
    reply: (told) => integer(told.filter((one) => isDone(one) || (one.tag === 'length' && one.length !== null)).length),
  });

const lent = (key: Uint8Array, value: Uint8Array, when: When, expiry: Expiry | undefined): Command =>
  expiry === undefined ? set(key, value, when) : { tag: 'setWithTtl', key, value, when, ttlMs: expiry.ttlMs };

/** SET with its options in any order. */
const planSet = (args: Args): Plan | Reply => {
  let when: When = 'always';
  let tells = false;
  let expiry: Expiry | undefined;
  for (let i = 2; i < args.length; i++) {
    const word = wordOf(args[i]);
    if (word === 'GET') tells = true;
    else if (word === 'NX' && when !== 'present') when = 'absent';
    else if (word === 'XX' && when !== 'absent') when = 'present';
    else if (word === 'KEEPTTL' && expiry === undefined) expiry = { ttlMs: null };
    else if (expiryWords.has(word) && expiry === undefined && i + 1 < args.length) {
      const read = expiryOf(word, textOf(args[++i]), 'set');
      if ('tag' in read) return read;
      expiry = read;
    } else return syntaxError;
  }
  const command = lent(first(args), second(args), when, expiry);
  return tells ? asking(get(first(args)), command) : { commands: [command], reply: replyToSet };
};

const planSetFor =
  (word: 'EX' | 'PX', name: string): KeyCommand['plan'] =>
  (args) => {
    const expiry = expiryOf(word, textOf(second(args)), name);
    return 'tag' in expiry ? expiry : answering(lent(first(args), third(args), 'always', expiry), () => ok);
  };

const planGetex = (args: Args): Plan | Reply => {
  const key = first(args);
  if (args.length === 1) return asking(get(key));
  const word = wordOf(args[1]);
  if (word === 'PERSIST' && args.length === 2)
    return asking(get(key), { tag: 'expire', key, ttlMs: null, when: 'always' });
  if (!expiryWords.has(word) || args.length !== 3) return syntaxError;
  const expiry = expiryOf(word, textOf(args[2]), 'getex');
  return 'tag' in expiry ? expiry : asking(get(key), { tag: 'expire', key, ...expiry, when: 'always' });
};

const whens = { NX: 'endless', XX: 'ending', GT: 'longer', LT: 'shorter' } as const;

/** EXPIRE and its like: unlike SET they take a time that is past, and remove the key. */
const planExpire =
  (word: 'EX' | 'PX' | 'EXAT' | 'PXAT'): KeyCommand['plan'] =>
  (args) => {
    const ttlMs = ttlUntil(word, textOf(second(args)));
    if (ttlMs === undefined) return notAnInteger;
    const option = args.length > 2 ? wordOf(args[2]) : undefined;
    if (args.length > 3 || (option !== undefined && !(option in whens)))
      return errorReply(`ERR Unsupported option ${quoted(args.at(-1))}`);
    const when = option === undefined ? 'always' : whens[option as keyof typeof whens];
    return asking({ tag: 'expire', key: first(args), ttlMs: Math.max(0, ttlMs), when });
  };

/** What is left of a TTL, or when it ends, in units of so many milliseconds. */
const planTtl =
  (unitMs: 1 | 1000, from: () => number): KeyCommand['plan'] =>
  (args) =>
    answering({ tag: 'ttl', key: first(args) }, (o) => {
      if (o.tag !== 'ttl' || !o.present) return integer(-2);
      return integer(o.endsInMs === null ? -1 : Math.floor((from() + o.endsInMs + unitMs / 2) / unitMs));
    });

const fromNow = (): number => 0;

const long = /^-?[0-9]{1,19}$/;

const planAdd =
  (by: (args: Args) => string, kind: 'integer' | 'decimal' = 'integer'): KeyCommand['plan'] =>
  (args) => {
    const text = by(args);
    if (kind === 'integer' && !long.test(text)) return notAnInteger;
    const command = { tag: 'add', key: first(args), by: Buffer.from(text.slice(0, 128), 'latin1'), kind } as const;
    return kind === 'integer' ? asking(command) : answering(command, (o) => (o.tag === 'sum' ? bulk(o.sum) : nil));
  };

/** The text of the integer with the other sign. */
const negated = (text: string): string => {
  if (!long.test(text)) return text;
  return String(-BigInt(text));
};

/** The bytes from one place to another, both in the range; from the end where they are negative. */
const planRange = (args: Args): Plan | Reply => {
  if (!long.test(textOf(args[1])) || !long.test(textOf(args[2]))) return notAnInteger;
  const [from, to] = [Number(textOf(args[1])), Number(textOf(args[2]))];
  return answering(get(first(args)), (o) => {
    const value = (o.tag === 'value' ? o.value : null) ?? new Uint8Array();
    const start = Math.max(0, from < 0 ? value.length + from : from);
    const end = to < 0 ? value.length + to : to;
    return bulk(compact(value.subarray(start, Math.max(start, end + 1))));
  });
};

const planSetrange = (args: Args): Plan | Reply => {
  const at = textOf(args[1]);
  if (!long.test(at)) return notAnInteger;
  if (Number(at) < 0) return errorReply('ERR offset is out of range');
  if (!Number.isSafeInteger(Number(at))) return errorReply(failures.VALUE_TOO_LARGE);
  return asking({ tag: 'overwrite', key: first(args), at: Number(at), value: third(args) });
};

const pairsOf = (args: Args): readonly Command[] | undefined => {
  if (args.length % 2 !== 0) return undefined;
  return args.flatMap((key, i) => (i % 2 === 0 ? [set(key, args[i + 1] as Uint8Array)] : []));
};

const planMset = (args: Args): Plan | Reply => {
  const commands = pairsOf(args);
  if (commands === undefined) return errorReply("ERR wrong number of arguments for 'mset' command");
  return { commands, loose: true, reply: () => ok };
};

const planMsetnx = (args: Args): Plan | Reply => {
  const commands = pairsOf(args);
  if (commands === undefined) return errorReply("ERR wrong number of arguments for 'msetnx' command");
  const expected = commands.map(({ key }) => ({ key, value: null }));
  return { commands, expected, otherwise: integer(0), reply: () => integer(1) };
};

const one = [1, 1, 1] as const;
const every = [1, -1, 1] as const;

const reads = (arity: number, plan: KeyCommand['plan'], keys: KeyCommand['keys'] = one): KeyCommand => ({
  ...{ arity, writes: false, keys, plan },
});
const writes = (arity: number, plan: KeyCommand['plan'], keys: KeyCommand['keys'] = one): KeyCommand => ({
  ...{ arity, writes: true, keys, plan },
});

const exists = counting((key) => ({ tag: 'length', key }));
const removes = counting((key) => ({ tag: 'delete', key }));

/** By name, in lower case. */
export const keyCommands: ReadonlyMap<string, KeyCommand> = new Map<string, KeyCommand>(
  Object.entries({
    get: reads(2, (a) => asking(get(first(a)))),
    set: writes(-3, planSet),
    setnx: writes(3, (a) => asking(set(first(a), second(a), 'absent'))),
    setex: writes(4, planSetFor('EX', 'setex')),
    psetex: writes(4, planSetFor('PX', 'psetex')),
    getset: writes(3, (a) => asking(get(first(a)), set(first(a), second(a)))),
    getdel: writes(2, (a) => asking(get(first(a)), { tag: 'delete', key: first(a) })),
    getex: writes(-2, planGetex),
    append: writes(3, (a) => asking({ tag: 'append', key: first(a), value: second(a) })),
    strlen: reads(2, (a) => asking({ tag: 'length', key: first(a) })),
    getrange: reads(4, planRange),
    substr: reads(4, planRange),
    setrange: writes(4, planSetrange),
    incr: writes(
      2,
      planAdd(() => '1'),
    ),
    decr: writes(
      2,
      planAdd(() => '-1'),
    ),
    incrby: writes(
      3,
      planAdd((a) => textOf(second(a))),
    ),
    decrby: writes(
      3,
      planAdd((a) => negated(textOf(second(a)))),
    ),
    incrbyfloat: writes(
      3,
      planAdd((a) => textOf(second(a)), 'decimal'),
    ),
    expire: writes(-3, planExpire('EX')),
    pexpire: writes(-3, planExpire('PX')),
    expireat: writes(-3, planExpire('EXAT')),
    pexpireat: writes(-3, planExpire('PXAT')),
    persist: writes(2, (a) => asking({ tag: 'expire', key: first(a), ttlMs: null, when: 'ending' })),
    ttl: reads(2, planTtl(1000, fromNow)),
    pttl: reads(2, planTtl(1, fromNow)),
    expiretime: reads(2, planTtl(1000, Date.now)),
    pexpiretime: reads(2, planTtl(1, Date.now)),
    type: reads(2, (a) =>
      answering({ tag: 'length', key: first(a) }, (o) => ({
        tag: 'simple',
        text: o.tag === 'length' && o.length !== null ? 'string' : 'none',
      })),
    ),
    del: writes(-2, removes, every),
    unlink: writes(-2, removes, every),
    exists: reads(-2, exists, every),
    touch: reads(-2, exists, every),
    mget: reads(-2, (a) => ({ commands: a.map(get), loose: true, reply: (o) => array(o.map(plainly)) }), every),
    mset: writes(-3, planMset, [1, -1, 2]),
    msetnx: writes(-3, planMsetnx, [1, -1, 2]),
  }),
);
