/**
 * The scripts of locks and rate limiters that everyday libraries send, known by their text and done by the store's own
 * commands. There is no interpreter: whatever else a client sends is refused.
 */
import { createHash } from 'node:crypto';
import { type Command, type Outcome, ttlMsMax } from '../key-value/commands.js';
import { type Args, int64Of, lower, textOf } from './arguments.js';
import type { StoreAt } from './backing.js';
import { type ConnectionCommand, onceReady, unknownSubcommand } from './connection-state.js';
import { execute, refusalOf } from './execution.js';
import type { Plan } from './plans.js';
import { array, bulk, errorReply, integer, ok, type Reply } from './resp-reply.js';
import type { StoreSettlements } from './store.js';

/** What has to be read before there is a plan. */
interface Reading {
  readonly reads: readonly Command[];
  readonly plan: (outcomes: readonly Outcome[]) => Plan | Reply;
}

/** What a script does with its keys and arguments. */
type Script = (keys: Args, args: Args) => Plan | Reply | Reading;

const notAnInteger = errorReply('ERR value is not an integer or out of range');
const ttlUntil = (unit: 'EX' | 'PX', text: string): number | undefined => {
  const time = int64Of(Buffer.from(text));
  return time === undefined ? undefined : Math.min(Number(time) * (unit === 'EX' ? 1000 : 1), ttlMsMax);
};
const [no, yes] = [integer(0), integer(1)];

/** Does `command` if the first key holds the first argument: what only the holder of a lock may do. */
const ifHeld =
  (command: (key: Uint8Array, args: Args) => Command | undefined): ((keys: Args, args: Args) => Plan | Reply) =>
  ([key = new Uint8Array()], args) => {
    const asked = command(key, args);
    if (asked === undefined) return notAnInteger;
    const expected = [{ key, value: args[0] ?? new Uint8Array() }];
    return { commands: [asked], expected, otherwise: no, reply: () => yes };
  };

const released = ifHeld((key) => ({ tag: 'delete', key }));

/** With the TTL that the second argument gives, in milliseconds. */
const prolonged = ifHeld((key, args) => {
  const ttlMs = ttlUntil('PX', textOf(args[1]));
  return ttlMs === undefined ? undefined : { tag: 'expire', key, ttlMs: Math.max(0, ttlMs), when: 'always' };
});

/** Replaces the TTL where the third argument says so; else what is left goes on top, if the lock ends at all. */
const extended: Script = (keys, args) => {
  if (textOf(args[2]) !== '0') return prolonged(keys, args);
  return {
    reads: [{ tag: 'ttl', key: keys[0] ?? new Uint8Array() }],
    plan: ([ttl]) => {
      const leftMs = ttl?.tag === 'ttl' ? ttl.endsInMs : null;
      if (leftMs === null) return no;
      const more = ttlUntil('PX', textOf(args[1]));
      return more === undefined
        ? notAnInteger
        : prolonged(keys, [args[0] ?? new Uint8Array(), Buffer.from(String(leftMs + more))]);
    },
  };
};

const sumIn = (told: Outcome | undefined): Reply =>
  told?.tag === 'sum' ? integer(told.sum) : errorReply('ERR value is not an integer or out of range');

/** Counts points within a time that begins with the first of them; tells the sum and what is left of the time. */
const counted: Script = ([key = new Uint8Array()], [points, seconds]) => {
  const ttlMs = ttlUntil('EX', textOf(seconds));
  if (ttlMs === undefined || !/^-?\d{1,19}$/.test(textOf(points))) return notAnInteger;
  if (ttlMs <= 0) return errorReply("ERR invalid expire time in 'set' command");
  return {
    commands: [
      { tag: 'setWithTtl', key, value: Buffer.from('0'), when: 'absent', ttlMs },
      { tag: 'add', key, by: points as Uint8Array, kind: 'integer' },
      { tag: 'expire', key, ttlMs, when: 'endless' },
      { tag: 'ttl', key },
    ],
    reply: ([, sum, , ttl]) => array([sumIn(sum), integer(ttl?.tag === 'ttl' ? (ttl.endsInMs ?? -1) : -2)]),
  };
};

const unlessHeld = `local token = redis.call('get', KEYS[1]) if not token or token ~= ARGV[1] then return 0 end`;
const whereHeld = `if redis.call('get',KEYS[1]) == ARGV[1] then return`;

/** By what is left of their text without comments, line breaks and the choice of quotes. */
const scripts: ReadonlyMap<string, Script> = new Map([
  // The lock of the documents of Redis, "Distributed Locks with Redis".
  [`${whereHeld} redis.call('del',KEYS[1]) else return 0 end`, released],
  [`${whereHeld} redis.call('pexpire',KEYS[1],ARGV[2]) else return 0 end`, prolonged],
  // redis-py, `redis.lock`.
  [`${unlessHeld} redis.call('del', KEYS[1]) return 1`, released],
  [`${unlessHeld} redis.call('pexpire', KEYS[1], ARGV[2]) return 1`, prolonged],
  [
    `${unlessHeld} local expiration = redis.call('pttl', KEYS[1]) if not expiration then expiration = 0 end if expiration < 0 then return 0 end local newttl = ARGV[2] if ARGV[3] == '0' then newttl = ARGV[2] + expiration end redis.call('pexpire', KEYS[1], newttl) return 1`,
    extended,
  ],
  // rate-limiter-flexible, `RateLimiterRedis`.
  [
    `redis.call('set', KEYS[1], 0, 'EX', ARGV[2], 'NX') local consumed = redis.call('incrby', KEYS[1], ARGV[1]) local ttl = redis.call('pttl', KEYS[1]) if ttl == -1 then redis.call('expire', KEYS[1], ARGV[2]) ttl = 1000 * ARGV[2] end return {consumed, ttl}`,
    counted,
  ],
]);

/** Texts that clients sent and may name by their SHA-1. */
const loaded = new Map<string, Script>();

/** One text can be written in so many ways before the first of them have to be sent again. */
const loadedMax = 1000;

const sha1Of = (text: Uint8Array): string => createHash('sha1').update(text).digest('hex');

/** The script in a text, which from now on is known by its SHA-1. */
const load = (text: Uint8Array): Script | undefined => {
  const plain = textOf(text)
    .replace(/--[^\n]*/g, ' ')
    .replace(/"/g, "'")
    .replace(/\s+/g, ' ')
    .trim();
  const script = scripts.get(plain);
  if (script === undefined) return undefined;
  loaded.set(sha1Of(text), script);
  const [oldest] = loaded.keys();
  if (loaded.size > loadedMax && oldest !== undefined) loaded.delete(oldest);
  return script;
};

const unknownScript = errorReply(
  'ERR scripts are not served, but for those of redis-py locks, of the lock in the documents of Redis and of rate-limiter-flexible',
);

const executed = async (plan: Plan | Reply | Reading, at: StoreAt, replyBytesMax: number): Promise<Reply> => {
  if ('tag' in plan) return plan;
  const io = { gathered: () => undefined, replyBytesMax, ...at };
  if ('commands' in plan) return new Promise((resolve) => execute(plan, io, resolve));
  const refused = refusalOf(plan.reads, at.store);
  if (refused !== undefined) return refused;
  const read = await new Promise<StoreSettlements>((resolve) => at.session.all(plan.reads, [], resolve));
  if (read.tag === 'failed') return errorReply(`ERR ${read.error.message}`);
  return executed(plan.plan(read.outcomes ?? []), at, replyBytesMax);
};

const run = (script: Script, args: Args, at: StoreAt, replyBytesMax: number): Reply | Promise<Reply> => {
  const count = textOf(args[1]);
  if (!/^\d{1,9}$/.test(count)) return notAnInteger;
  if (Number(count) > args.length - 2) return errorReply("ERR Number of keys can't be greater than number of args");
  const from = 2 + Number(count);
  return executed(script(args.slice(2, from), args.slice(from)), at, replyBytesMax);
};

const noScript = errorReply('NOSCRIPT No matching script. Please use EVAL.');

const scriptCommand = (args: Args): Reply => {
  const [what, ...rest] = args;
  switch (lower(what)) {
    case 'load':
      return rest[0] === undefined || load(rest[0]) === undefined ? unknownScript : bulk(sha1Of(rest[0]));
    case 'exists':
      return array(rest.map((sha) => (loaded.has(lower(sha)) ? yes : no)));
    case 'flush':
      return ok;
    default:
      return unknownSubcommand('SCRIPT', what);
  }
};

/** By name, in lower case. */
export const scriptCommands: Readonly<Record<string, ConnectionCommand>> = {
  eval: {
    ...{ arity: -3, alone: true },
    run: onceReady((args, at, { replyBytesMax }) => {
      const script = load(args[0] as Uint8Array);
      return script === undefined ? unknownScript : run(script, args, at, replyBytesMax);
    }),
  },
  evalsha: {
    ...{ arity: -3, alone: true },
    run: onceReady((args, at, { replyBytesMax }) => {
      const script = loaded.get(lower(args[0]));
      return script === undefined ? noScript : run(script, args, at, replyBytesMax);
    }),
  },
  script: { arity: -2, alone: true, run: scriptCommand },
};
