/** EVAL, EVALSHA, their read-only forms, and SCRIPT. */
import { randomInt } from 'node:crypto';
import { compact } from '../../spec/bytes.js';
import { type Args, int64Of, lower, notAnInteger } from '../arguments.js';
import { type ConnectionCommand, type ConnectionState, helpOf, onceReady } from '../connection-state.js';
import { array, bulk, errorReply, integer, ok, type Reply } from '../resp-reply.js';
import { type Step, scriptStep } from './steps.js';

const noScript = errorReply('NOSCRIPT No matching script. Please use EVAL.');

const shaLength = 40;

/** The commands that run a script. */
export const evalNames: ReadonlySet<string> = new Set(['eval', 'evalsha', 'eval_ro', 'evalsha_ro']);

/** The keys in the arguments of such a command, or the error. */
const keysAmong = (args: Args): Args | Reply => {
  const count = int64Of(args[1]);
  if (count === undefined) return notAnInteger;
  if (count > args.length - 2) return errorReply("ERR Number of keys can't be greater than number of args");
  return count < 0 ? errorReply("ERR Number of keys can't be negative") : args.slice(2, 2 + Number(count));
};

/** Finds or compiles the script of a command in `evalNames`. Returns the error if that fails. */
export const stepOfEval = async (name: string, args: Args, connection: ConnectionState): Promise<Step | Reply> => {
  const { scripts } = connection;
  const first = args[0] as Uint8Array;
  const isBySha = name.startsWith('evalsha');
  const isReadOnly = name.endsWith('_ro');
  const isOfReader = connection.login?.isReadOnly === true;
  if (isBySha && first.length !== shaLength) return noScript;
  const keys = keysAmong(args);
  if ('tag' in keys) return keys;
  const script = isBySha
    ? (scripts.cache.get(lower(first)) ?? noScript)
    : await scripts.load(first, 'eval', connection);
  if ('tag' in script) return script;
  if (isReadOnly && script.declaresWrites === true)
    return errorReply('ERR Can not execute a script with write flag using *_ro command.');
  return scriptStep({
    sha: script.sha,
    source: script.source,
    // Sending a view to another thread would copy the whole buffer behind it.
    keys: keys.map(compact),
    args: args.slice(2 + keys.length).map(compact),
    isReadOnly: isReadOnly || script.declaresWrites === false || isOfReader,
    isOfReader,
    seed: randomInt(2 ** 31),
    version: connection.version,
    replyBytesMax: connection.replyBytesMax,
  });
};

const evalCommand = (name: string): ConnectionCommand => ({
  arity: -3,
  keysIn: (words) => {
    const keys = keysAmong(words.slice(1));
    return 'tag' in keys ? [] : keys;
  },
  run: onceReady((args, _at, connection) =>
    connection.pipeline.add(() => stepOfEval(name, args, connection), connection),
  ),
});

const subcommands = new Map(Object.entries({ load: 3, exists: -3, flush: -2, kill: 2, debug: 3, help: 2 }));

const script: ConnectionCommand['run'] = ([subcommand, ...args], connection) => {
  const { scripts } = connection;
  switch (lower(subcommand)) {
    case 'load':
      return scripts
        .load(args[0] as Uint8Array, 'load', connection)
        .then((loaded) => ('tag' in loaded ? loaded : bulk(loaded.sha)));
    case 'exists':
      return array(args.map((sha) => integer(sha.length === shaLength && scripts.cache.get(lower(sha)) ? 1 : 0)));
    case 'flush':
      if (args.length > 1 || !args.every((mode) => ['sync', 'async'].includes(lower(mode))))
        return errorReply('ERR SCRIPT FLUSH only support SYNC|ASYNC option');
      scripts.cache.clear();
      return ok;
    case 'kill':
      return scripts.kill() ? ok : errorReply('NOTBUSY No scripts in execution right now.');
    case 'debug':
      return lower(args[0]) === 'no' ? ok : errorReply('ERR the Lua debugger is not supported');
    default:
      return helpOf('SCRIPT', subcommands);
  }
};

/** By name, in lower case. */
export const scriptCommands: Readonly<Record<string, ConnectionCommand>> = {
  ...Object.fromEntries([...evalNames].map((name) => [name, evalCommand(name)])),
  script: { arity: -2, alone: true, subcommands, run: script },
};
