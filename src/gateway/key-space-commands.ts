/** The commands of the Redis protocol that concern all keys, or that have to look at a key before they write. */
import type { Command, Expected, Outcome } from '../key-value/commands.js';
import { compact } from '../spec/bytes.js';
import type { StoreAt } from './backing.js';
import { type Args, textOf } from './commands.js';
import { type ConnectionCommand, type ConnectionState, lower, onceReady } from './connection-state.js';
import { refusalOf, tooLargeReply } from './execution.js';
import { isMatch } from './glob.js';
import { array, bulk, errorReply, integer, ok, type Reply } from './resp-reply.js';
import type { StoreSettlements } from './store.js';

const syntaxError = errorReply('ERR syntax error');

const failed = (why: string): Reply => errorReply(`ERR ${why}`);

const dbsize = async (_args: Args, { session }: StoreAt): Promise<Reply> => {
  const keys = await session.countKeys();
  return keys === undefined ? failed('a host of the cluster does not answer') : integer(keys);
};

/** What SCAN looks for. */
interface Search {
  readonly pattern: string;
  readonly count: number;
  /** Every key is a string. */
  readonly isString: boolean;
}

const searchOf = (options: Args): Search | Reply => {
  let [pattern, count, isString] = ['*', 10, true];
  for (let i = 0; i < options.length; i += 2) {
    const [word, value] = [lower(options[i]), options[i + 1]];
    if (value === undefined) return syntaxError;
    if (word === 'match') pattern = textOf(value);
    else if (word === 'type') isString = lower(value) === 'string';
    else if (word === 'count') {
      if (!/^-?\d{1,9}$/.test(textOf(value))) return errorReply('ERR value is not an integer or out of range');
      count = Number(textOf(value));
      if (count < 1) return syntaxError;
    } else return syntaxError;
  }
  return { pattern, count, isString };
};

const matching = (keys: readonly Uint8Array[], pattern: string): readonly Uint8Array[] =>
  pattern === '*' ? keys : keys.filter((key) => isMatch(pattern, textOf(key)));

/** Keys that one step of a search looks at, at most. */
const keysAtOnce = 1000;

const scan = async (args: Args, { session }: StoreAt): Promise<Reply> => {
  const cursor = textOf(args[0]);
  if (!/^\d{1,20}$/.test(cursor)) return errorReply('ERR invalid cursor');
  const search = searchOf(args.slice(1));
  if ('tag' in search) return search;
  const found = await session.keys(String(BigInt(cursor)), Math.min(search.count, keysAtOnce));
  if (typeof found === 'string') return failed(found);
  const keys = search.isString ? matching(found.keys, search.pattern).map(compact) : [];
  return array([bulk(found.next), array(keys.map(bulk))]);
};

const keys = async (args: Args, { session }: StoreAt, { replyBytesMax }: ConnectionState): Promise<Reply> => {
  const pattern = textOf(args[0]);
  const told = new Map<string, Uint8Array>();
  let bytes = 0;
  for (let cursor = '0'; ; ) {
    const found = await session.keys(cursor, keysAtOnce);
    if (typeof found === 'string') return failed(found);
    for (const key of matching(found.keys, pattern)) {
      told.set(textOf(key), compact(key));
      bytes += key.length + 64;
    }
    if (bytes > replyBytesMax) return tooLargeReply;
    if (found.next === '0') return array([...told.values()].map(bulk));
    cursor = found.next;
  }
};

const randomkey = async (_args: Args, { session }: StoreAt): Promise<Reply> => {
  const key = await session.randomKey();
  return typeof key === 'string' ? failed(key) : bulk(key);
};

/** Who may remove all there is: where there are users, the one of this name. */
export const administrator = 'admin';

const flush = async (args: Args, { session }: StoreAt, connection: ConnectionState): Promise<Reply> => {
  if (args.length > 1 || (args.length === 1 && !['async', 'sync'].includes(lower(args[0])))) return syntaxError;
  if (connection.users !== undefined && connection.user !== administrator)
    return errorReply(`NOPERM only the user '${administrator}' may remove all keys`);
  const why = await session.clear();
  return why === undefined ? ok : failed(why);
};

/** Asks the store at one moment. */
const allOf = (
  { session }: StoreAt,
  commands: readonly Command[],
  expected: readonly Expected[] = [],
): Promise<StoreSettlements> => new Promise((resolve) => session.all(commands, expected, resolve));

const valueIn = (outcome: Outcome | undefined): Uint8Array | null => (outcome?.tag === 'value' ? outcome.value : null);

/** What a move of a value is to do: whether the old key stays, and a value at the new one may be replaced. */
interface Moving {
  readonly keeps: boolean;
  readonly replaces: boolean;
  readonly absent: Reply;
  readonly moved: Reply;
  readonly occupied: Reply;
}

/** Puts the value of one key at another, with its TTL: reads, and writes if nothing came between, until that is so. */
const move = async (at: StoreAt, from: Uint8Array, to: Uint8Array, moving: Moving): Promise<Reply> => {
  const refused = refusalOf(
    [
      { tag: 'get', key: from },
      { tag: 'get', key: to },
    ],
    at.store,
  );
  if (refused !== undefined) return refused;
  for (;;) {
    const read = await allOf(at, [
      { tag: 'get', key: from },
      { tag: 'ttl', key: from },
      { tag: 'get', key: to },
    ]);
    if (read.tag === 'failed') return failed(read.error.message);
    const [value, ttl, there] = read.outcomes ?? [];
    const old = valueIn(value);
    const other = valueIn(there);
    if (old === null) return moving.absent;
    if (other !== null && !moving.replaces) return moving.occupied;
    if (textOf(from) === textOf(to)) return moving.moved;
    const ttlMs = ttl?.tag === 'ttl' ? ttl.endsInMs : null;
    const write: Command =
      ttlMs === null
        ? { tag: 'set', key: to, value: old, when: 'always' }
        : { tag: 'setWithTtl', key: to, value: old, when: 'always', ttlMs };
    const expected = [{ key: from, value: old }, ...(moving.replaces ? [] : [{ key: to, value: null }])];
    const written = await allOf(at, moving.keeps ? [write] : [write, { tag: 'delete', key: from }], expected);
    if (written.tag === 'failed') return failed(written.error.message);
    if (written.outcomes !== null) return moving.moved;
  }
};

const noKey = errorReply('ERR no such key');

const renaming = (replaces: boolean): ConnectionCommand['run'] =>
  onceReady((args, at) =>
    move(at, args[0] as Uint8Array, args[1] as Uint8Array, {
      ...{ keeps: false, replaces, absent: noKey, occupied: integer(0) },
      moved: replaces ? ok : integer(1),
    }),
  );

const copy = (args: Args, at: StoreAt): Reply | Promise<Reply> => {
  const [from, to, option] = args;
  if (args.length > 3 || (option !== undefined && lower(option) !== 'replace')) return syntaxError;
  const [no, yes] = [integer(0), integer(1)];
  const moving = { keeps: true, replaces: option !== undefined, absent: no, occupied: no, moved: yes };
  return move(at, from as Uint8Array, to as Uint8Array, moving);
};

/** Remembers what the keys hold: EXEC compares. So a key that was written, and holds the same again, is as before. */
const watch = async (args: Args, at: StoreAt, { transaction }: ConnectionState): Promise<Reply> => {
  // Each once: a long value that is named a thousand times would be kept a thousand times.
  const keys = [...new Map(args.map((key) => [textOf(key), key])).values()];
  const gets = keys.map((key): Command => ({ tag: 'get', key }));
  const refused = refusalOf(gets, at.store);
  if (refused !== undefined) return refused;
  const read = await allOf(at, gets);
  if (read.tag === 'failed') return failed(read.error.message);
  for (const [i, key] of keys.entries()) transaction.watch({ key, value: valueIn(read.outcomes?.[i]) });
  return ok;
};

const unwatch = (_args: Args, { transaction }: ConnectionState): Reply => {
  transaction.unwatch();
  return ok;
};

/** By name, in lower case. */
export const keySpaceCommands: Readonly<Record<string, ConnectionCommand>> = {
  dbsize: { arity: 1, alone: true, run: onceReady(dbsize) },
  keys: { arity: 2, alone: true, run: onceReady(keys) },
  scan: { arity: -2, alone: true, run: onceReady(scan) },
  randomkey: { arity: 1, alone: true, run: onceReady(randomkey) },
  flushall: { arity: -1, alone: true, run: onceReady(flush) },
  flushdb: { arity: -1, alone: true, run: onceReady(flush) },
  rename: { arity: 3, alone: true, run: renaming(true) },
  renamenx: { arity: 3, alone: true, run: renaming(false) },
  copy: { arity: -3, alone: true, run: onceReady(copy) },
  watch: { arity: -2, alone: true, run: onceReady(watch) },
  unwatch: { arity: 1, run: unwatch },
};
