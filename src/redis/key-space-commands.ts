/** Commands on the whole key space, and WATCH. They make their own requests to the store. */

import { Budget } from '../key-value/budget.js';
import { bytesOfKey } from '../key-value/commands.js';
import { compact } from '../spec/bytes.js';
import { type Args, int64Of, lower, notAnInteger, quoted, syntaxError, textOf } from './arguments.js';
import type { StoreAt } from './backing.js';
import { type ConnectionCommand, type ConnectionState, onceReady } from './connection-state.js';
import { refusalOf, storeError } from './execution.js';
import { costlyPattern, isMatch, literalPrefixOf } from './glob.js';
import { keysAtOnce, listKeys, storeSize } from './key-space.js';
import { watchKeys } from './observe.js';
import { array, bulk, errorReply, integer, ok, type Reply } from './resp-reply.js';
import { partBytes } from './slots.js';
import { isOutage } from './store.js';

const failed = (why: string): Reply => errorReply(isOutage(why) ? why : `ERR ${why}`);

const dbsize = async (_args: Args, { session }: StoreAt): Promise<Reply> => {
  const keys = await storeSize(session);
  return typeof keys === 'string' ? failed(keys) : integer(keys);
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
      const wanted = int64Of(value);
      if (wanted === undefined) return notAnInteger;
      if (wanted < 1n) return syntaxError;
      count = Number(wanted);
    } else return syntaxError;
  }
  return { pattern, count, isString };
};

/** `undefined` if matching this page exceeds a budget. */
const matching = (keys: readonly Uint8Array[], pattern: string): readonly Uint8Array[] | undefined => {
  if (pattern === '*') return keys;
  const budget = new Budget();
  const found = keys.filter((key) => isMatch(pattern, textOf(key), budget));
  return budget.isExceeded ? undefined : found;
};

/** Redis reads a cursor with C's `strtoul`, which accepts a sign, leading zeros and the empty string. */
const cursorOf = (arg: Uint8Array | undefined): string | undefined => {
  const text = quoted(arg);
  if (!/^(?:[+-]?\d+)?$/.test(text)) return undefined;
  const cursor = BigInt(text);
  return cursor >= 2n ** 64n || cursor <= -(2n ** 64n) ? undefined : String(BigInt.asUintN(64, cursor));
};

const scan = async (args: Args, { session }: StoreAt): Promise<Reply> => {
  const cursor = cursorOf(args[0]);
  if (cursor === undefined) return errorReply('ERR invalid cursor');
  const search = searchOf(args.slice(1));
  if ('tag' in search) return search;
  const prefix = bytesOfKey(literalPrefixOf(search.pattern));
  const found = await session.keys(cursor, Math.min(search.count, keysAtOnce), prefix);
  if (typeof found === 'string') return failed(found);
  const keys = search.isString ? matching(found.keys, search.pattern) : [];
  return keys === undefined ? costlyPattern : array([bulk(found.next), array(keys.map(compact).map(bulk))]);
};

const tooManyKeys = errorReply('ERR the reply would be larger than this gateway allows; use SCAN instead of KEYS');

const keys = async (args: Args, { session, reads }: StoreAt, { replyBytesMax }: ConnectionState): Promise<Reply> => {
  const pattern = textOf(args[0]);
  const prefix = bytesOfKey(literalPrefixOf(pattern));
  const matches = new Set<string>();
  let bytes = 0;
  let refusal: Reply | undefined;
  const why = await listKeys(session, prefix, (listed) => {
    const page = matching(listed, pattern);
    const bytesBefore = bytes;
    for (const key of page ?? []) {
      matches.add(textOf(key));
      bytes += key.length + partBytes;
    }
    reads.add(bytes - bytesBefore);
    if (page === undefined) refusal = costlyPattern;
    else if (bytes > replyBytesMax) refusal = tooManyKeys;
    return refusal === undefined;
  });
  if (why !== undefined) return failed(why);
  return refusal ?? array(Array.from(matches, (key) => bulk(bytesOfKey(key))));
};

const randomkey = async (_args: Args, { session }: StoreAt): Promise<Reply> => {
  const key = await session.randomKey();
  return typeof key === 'string' ? failed(key) : bulk(key);
};

/** The only user that may run FLUSHALL and FLUSHDB if authentication is on. */
export const administrator = 'admin';

const flush =
  (name: string) =>
  async (args: Args, { session }: StoreAt, { users, user }: ConnectionState): Promise<Reply> => {
    if (users !== undefined && user !== administrator)
      return errorReply(`NOPERM this user has no permissions to run the '${name}' command; use '${administrator}'`);
    if (args.length > 1 || (args.length === 1 && !['async', 'sync'].includes(lower(args[0])))) return syntaxError;
    const why = await session.clear();
    return why === undefined ? ok : failed(why);
  };

/** Comparing values is not enough: a client could read a value that is changed back before its EXEC. */
const noVersions = errorReply(
  'ERR this store has no key versions, so WATCH would miss a change that is undone; nothing was executed. Start the gateway with --resp-watch-values to accept that',
);

const watch = async (args: Args, at: StoreAt, { transaction }: ConnectionState): Promise<Reply> => {
  if (at.store.lacksVersions === true && at.relaxations.watchesValues !== true) return noVersions;
  // A key stays watched from its first WATCH on, however often it is named.
  const keys = [...new Map(args.map((key) => [textOf(key), key])).values()].filter(
    (key) => !transaction.isWatching(key),
  );
  const refused = refusalOf(
    keys.map((key) => ({ key, value: null })),
    at.store,
  );
  if (refused !== undefined) return refused;
  // A sharded store makes one request for each key, which takes far more memory than the key.
  const step = at.store.apart === true ? keysAtOnce : keys.length;
  for (let from = 0; from < keys.length; from += step) {
    const watched = await watchKeys(at, keys.slice(from, from + step));
    if (watched.tag === 'failed') return storeError(watched);
    for (const condition of watched.conditions) transaction.watch(condition);
  }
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
  flushall: { arity: -1, alone: true, run: onceReady(flush('flushall')) },
  flushdb: { arity: -1, alone: true, run: onceReady(flush('flushdb')) },
  watch: { arity: -2, alone: true, keys: [1, -1, 1], run: onceReady(watch) },
  unwatch: { arity: 1, run: unwatch },
};
