/** Executes the commands of `redis.call` through the gateway's command table, on the script's copy of its keys. */
import { textOfKey } from '../../../key-value/commands.js';
import { type Args, databaseError, fitsArity, lower, wrongNumber } from '../../arguments.js';
import { expandsBeyond, type KeyCommand, keysOf } from '../../commands.js';
import type { ConnectionCommand, ConnectionState } from '../../connection-state.js';
import { commandTable } from '../../dispatch.js';
import { refusalOf, valueTooLarge } from '../../execution.js';
import { operandsOf } from '../../plans.js';
import { bulk, errorReply, ok, type Reply } from '../../resp-reply.js';
import type { Changes } from '../changes.js';
import { Abort, type StoreLimits } from '../jobs.js';

/** The state on which a script's commands run. */
export interface CallContext {
  readonly changes: Changes;
  readonly limits: StoreLimits;
  readonly isReadOnly: boolean;
}

/** Redis allows these in scripts. Here they could not be atomic, because a commit validates only named keys. */
const aboutAllKeys = new Set(['keys', 'scan', 'randomkey', 'dbsize', 'flushall', 'flushdb']);

/** The served command of this name, if there is one. */
export const commandNamed = (word: Uint8Array): KeyCommand | ConnectionCommand | undefined => {
  const name = lower(word);
  return name.length === word.length ? commandTable.get(name) : undefined;
};

const onKeys = (command: KeyCommand, words: Args, { changes, limits, isReadOnly }: CallContext): Reply => {
  if (isReadOnly && command.writes) return errorReply('ERR Write commands are not allowed from read-only scripts.');
  const args = words.slice(1);
  if (expandsBeyond(command, args, limits.valueBytesMax)) return valueTooLarge(limits);
  const planned = command.plan(args);
  if ('tag' in planned) return planned;
  const keys = keysOf(command, words);
  const refused = refusalOf(operandsOf(planned, keys), limits);
  if (refused !== undefined) return refused;
  const missing = keys.map(textOfKey).filter((key) => changes.get(key) === undefined);
  if (missing.length > 0) throw new Abort({ tag: 'needsKeys', keys: missing });
  return changes.run(planned, keys);
};

const withoutKeys = (name: string, command: ConnectionCommand, args: Args): Reply => {
  switch (name) {
    case 'echo':
    case 'time':
      // Both answer at once, and neither looks at its connection.
      return command.run(args, undefined as unknown as ConnectionState) as Reply;
    case 'ping':
      if (args.length > 1) return wrongNumber(name);
      return args[0] === undefined ? { tag: 'simple', text: 'PONG' } : bulk(args[0]);
    case 'select':
      return databaseError(args[0]) ?? ok;
    default:
      return errorReply(
        aboutAllKeys.has(name)
          ? `ERR ${name.toUpperCase()} is not allowed from scripts, which can only use keys by name; send it as a command of its own`
          : 'ERR This Redis command is not allowed from script',
      );
  }
};

/** The reply to a command, which has at least its name. Aborts the run if the command needs a key that was not read. */
export const callCommand = (words: Args, context: CallContext): Reply => {
  const command = commandNamed(words[0] as Uint8Array);
  if (command === undefined) return errorReply('ERR Unknown Redis command called from script');
  if (!fitsArity(command.arity, words.length))
    return errorReply('ERR Wrong number of args calling Redis command from script');
  return 'plan' in command ? onKeys(command, words, context) : withoutKeys(lower(words[0]), command, words.slice(1));
};
