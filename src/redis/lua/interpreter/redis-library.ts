/** The `redis` table of scripts. */

import { createHash } from 'node:crypto';
import { lower } from '../../arguments.js';
import { redisVersion } from '../../info.js';
import { refusalToReader } from '../../read-only-users.js';
import { errorReply, type Reply, type RespVersion } from '../../resp-reply.js';
import { Abort, overBudget } from '../jobs.js';
import { type CallContext, callCommand, commandNamed } from './calls.js';
import { pushReply, pushTagged } from './conversions.js';
import { type Lua, type LuaFunction, LuaType } from './lua.js';
import { argumentText } from './numbers.js';

/** The state of the script that is running. */
export interface Run extends CallContext {
  /** Set by `redis.setresp`. */
  version: RespVersion;
  readonly isOfReader: boolean;
}

const raiseError = (lua: Lua, message: string): never => {
  pushTagged(lua, 'err', message);
  return lua.raise();
};

/** The arguments of `redis.call` as the words of a command, or the error. */
const wordsOf = (lua: Lua): readonly Uint8Array[] | Extract<Reply, { tag: 'error' }> => {
  const refuse = (message: string) => ({ tag: 'error', message }) as const;
  const count = lua.top;
  if (count === 0) return refuse('ERR Please specify at least one argument for this redis lib call');
  const words: Uint8Array[] = [];
  let bytes = 0;
  for (let at = 1; at <= count; at++) {
    if (!lua.isTextual(at)) return refuse('ERR Lua redis lib command arguments must be strings or integers');
    const word = lua.type(at) === LuaType.number ? Buffer.from(argumentText(lua, lua.number(at))) : lua.view(at);
    bytes += word.length;
    lua.limitBytes(bytes);
    words.push(new Uint8Array(word));
  }
  return words;
};

const calling =
  (current: () => Run, onError: 'raise' | 'return'): LuaFunction =>
  (lua) => {
    const run = current();
    const words = wordsOf(lua);
    const reply = 'tag' in words ? words : callCommand(words, run);
    if (run.changes.isOverBudget) throw new Abort(overBudget);
    lua.limitBytes(run.changes.bytes);
    pushReply(lua, reply, run.version);
    return reply.tag === 'error' && onError === 'raise' ? lua.raise() : 1;
  };

/** `redis.error_reply` and `redis.status_reply`, which return an error for bad arguments instead of raising it. */
const replying =
  (replyOf: (text: string) => Reply): LuaFunction =>
  (lua) => {
    const isValid = lua.top === 1 && lua.type(1) === LuaType.string;
    pushReply(lua, isValid ? replyOf(lua.text(1)) : errorReply('ERR wrong number or type of arguments'), 2);
    return 1;
  };

/** The first word of an error is its code, so a single word gets the default one. */
const withCode = (text: string): Reply => {
  const message = text.replace(/^-/, '');
  return errorReply(message.includes(' ') ? message : `ERR ${message}`);
};

const sha1hex: LuaFunction = (lua) => {
  if (lua.top !== 1) raiseError(lua, 'ERR wrong number of arguments');
  return lua.returns(createHash('sha1').update(lua.view(1)).digest('hex'));
};

/** Discards the message: a script may run several times, and clients must not be able to fill the node's log. */
const log: LuaFunction = (lua) => {
  if (lua.top < 2) raiseError(lua, 'ERR redis.log() requires two arguments or more.');
  if (!lua.isNumeric(1)) raiseError(lua, 'ERR First argument must be a number (log level).');
  const level = Math.trunc(lua.number(1));
  if (!(level >= 0 && level <= 3)) raiseError(lua, 'ERR Invalid debug level.');
  return 0;
};

/** Has no effect, because every write is replicated. */
const setRepl: LuaFunction = (lua) => {
  if (lua.top !== 1) raiseError(lua, 'ERR redis.set_repl() requires two arguments.');
  if ((lua.number(1) & ~3) !== 0)
    raiseError(lua, 'ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.');
  return 0;
};

/** As in Redis, only the user's rights count, and not whether the script is read-only. */
const aclCheckCmd =
  (current: () => Run): LuaFunction =>
  (lua) => {
    const words = wordsOf(lua);
    if ('tag' in words) return raiseError(lua, words.message);
    const command = commandNamed(words[0] as Uint8Array);
    if (command === undefined) return raiseError(lua, 'ERR Invalid command passed to redis.acl_check_cmd()');
    return lua.returns(
      !current().isOfReader || refusalToReader(lower(words[0]), command, words.slice(1)) === undefined,
    );
  };

/** The fields of `redis`. `current` returns the run in progress. */
export const redisLibrary = (current: () => Run): Readonly<Record<string, LuaFunction | string | number>> => ({
  call: calling(current, 'raise'),
  pcall: calling(current, 'return'),
  error_reply: replying(withCode),
  status_reply: replying((text) => ({ tag: 'simple', text })),
  sha1hex,
  log,
  setresp: (lua) => {
    if (lua.top !== 1) raiseError(lua, 'ERR redis.setresp() requires one argument.');
    const version = Math.trunc(lua.number(1));
    if (version !== 2 && version !== 3) return raiseError(lua, 'ERR RESP version must be 2 or 3.');
    current().version = version;
    return 0;
  },
  set_repl: setRepl,
  replicate_commands: (lua) => lua.returns(true),
  acl_check_cmd: aclCheckCmd(current),
  breakpoint: (lua) => lua.returns(false),
  debug: () => 0,
  LOG_DEBUG: 0,
  LOG_VERBOSE: 1,
  LOG_NOTICE: 2,
  LOG_WARNING: 3,
  REPL_NONE: 0,
  REPL_AOF: 1,
  REPL_SLAVE: 2,
  REPL_REPLICA: 2,
  REPL_ALL: 3,
  REDIS_VERSION: redisVersion,
  REDIS_VERSION_NUM: redisVersion.split('.').reduce((sum, part) => 256 * sum + Number(part), 0),
});
