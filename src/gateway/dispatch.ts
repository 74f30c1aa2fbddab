/** What becomes of a command of the Redis protocol: a reply at once or later, or something for the store to do. */
import { E } from '../spec/prelude.js';
import type { StoreAt } from './backing.js';
import { CommandNames } from './command-names.js';
import { type Args, isKeyAt, type KeyCommand, keyCommands, quoted, textOf } from './commands.js';
import { connectionCommands } from './connection-commands.js';
import {
  type ConnectionCommand,
  type ConnectionState,
  lower,
  unknownSubcommand,
  wrongNumber,
} from './connection-state.js';
import { keyTooLong, type Plan, refusalOf, valueTooLarge } from './execution.js';
import { keySpaceCommands } from './key-space-commands.js';
import { array, bulk, errorReply, integer, loadingReply, type Reply } from './resp-reply.js';
import { scriptCommands } from './scripts.js';
import { serverCommands } from './server-commands.js';
import type { Gathered } from './transaction.js';

/** What is to be done for a command. */
export type Course =
  | { readonly tag: 'reply'; readonly reply: Reply }
  /** What comes behind it has to wait. */
  | { readonly tag: 'later'; readonly reply: Promise<Reply> }
  | { readonly tag: 'plan'; readonly plan: Plan; readonly at: StoreAt; readonly writes: boolean }
  | { readonly tag: 'together'; readonly gathered: Gathered; readonly at: StoreAt };

const replied = (reply: Reply): Course => ({ tag: 'reply', reply });

/** The keys of a command, as COMMAND GETKEYS tells them. */
const keysIn = (words: Args): Reply => {
  const command = keyCommands.get(lower(words[0]));
  if (command === undefined) return errorReply('ERR Invalid command specified');
  const isRight = command.arity >= 0 ? words.length === command.arity : words.length >= -command.arity;
  if (!isRight) return errorReply('ERR Invalid number of arguments specified for command');
  return array(words.filter((_, i) => isKeyAt(command, words.length, i)).map(bulk));
};

const command = (args: Args): Reply => {
  const all = [...keyCommands.keys(), ...Object.keys(ownCommands)];
  if (args.length === 0) return array(all.map(described));
  switch (lower(args[0])) {
    case 'count':
      return integer(all.length);
    case 'list':
      return array(all.map(bulk));
    case 'info':
      return array((args.length === 1 ? all : args.slice(1).map(lower)).map(described));
    case 'docs':
      return { tag: 'map', pairs: [] };
    case 'getkeys':
      return keysIn(args.slice(1));
    default:
      return unknownSubcommand('COMMAND', args[0]);
  }
};

const multi: ConnectionCommand['run'] = (_args, { transaction }) => transaction.begin();
const discard: ConnectionCommand['run'] = (_args, { transaction }) => transaction.discard();

/** Commands that are no plan, by name. EXEC is the dispatcher's own. */
const ownCommands: Readonly<Record<string, ConnectionCommand>> = {
  ...connectionCommands,
  ...serverCommands,
  ...keySpaceCommands,
  ...scriptCommands,
  command: { arity: -1, run: command },
  multi: { arity: 1, run: multi },
  discard: { arity: 1, run: discard },
  exec: { arity: 1, run: (_args, { transaction }) => transaction.take() as Reply },
};

/** What COMMAND tells of one command. */
const described = (name: string): Reply => {
  const key = keyCommands.get(name);
  const own = ownCommands[name];
  if (key === undefined && own === undefined) return { tag: 'array', items: null };
  const [from, to, step] = key?.keys ?? [0, 0, 0];
  const flags = key === undefined ? ['fast'] : [key.writes ? 'write' : 'readonly'];
  return array([
    bulk(name),
    integer((key ?? own)?.arity ?? 0),
    array(flags.map((text): Reply => ({ tag: 'simple', text }))),
    ...[from, to, step].map(integer),
  ]);
};

const names = new CommandNames([...keyCommands.keys(), ...Object.keys(ownCommands)]);

/** The error for what is no command. */
const unknownCommand = (name: Uint8Array, args: Args): Reply => {
  let shown = '';
  for (const arg of args) {
    if (shown.length >= 128) break;
    shown += `'${textOf(arg.subarray(0, 128 - shown.length))}' `;
  }
  const behind = shown === '' ? '' : `, with args beginning with: ${shown}`;
  return errorReply(`ERR unknown command '${quoted(name)}'${behind}`);
};

/** What may be asked by who has not said who it is. */
const openToAll: ReadonlySet<string | undefined> = new Set(['auth', 'hello', 'quit', 'reset']);

/** What is done at once between MULTI and EXEC. */
const never: ReadonlySet<string> = new Set(['multi', 'exec', 'discard', 'quit', 'reset']);

const elsewhere = errorReply('ERR DB index is out of range: there is database 0 alone; SELECT 0 goes back to it');

/** The answer to a command of which an argument was read over, since it is longer than any that would be kept. */
const tooLong = (connection: ConnectionState, isKey: boolean): Reply => {
  const at = connection.store();
  if (E.isLeft(at)) return loadingReply(at.left);
  return errorReply(`ERR ${(isKey ? keyTooLong : valueTooLarge)(at.right.store)}`);
};

const onKeys = (command: KeyCommand, args: Args, connection: ConnectionState): Course => {
  const at = connection.store();
  if (E.isLeft(at)) return replied(loadingReply(at.left));
  if (connection.isElsewhere) return replied(elsewhere);
  const plan = command.plan(args);
  return 'tag' in plan ? replied(plan) : { tag: 'plan', plan, at: at.right, writes: command.writes };
};

const own = (name: string, args: Args, connection: ConnectionState): Course => {
  const command = ownCommands[name] as ConnectionCommand;
  if (connection.isElsewhere && (name in keySpaceCommands || name in scriptCommands)) return replied(elsewhere);
  if (name !== 'exec') {
    const reply = command.run(args, connection);
    return reply instanceof Promise ? { tag: 'later', reply } : replied(reply);
  }
  const gathered = connection.transaction.take();
  if ('tag' in gathered) return replied(gathered);
  const at = connection.store();
  return E.isLeft(at) ? replied(loadingReply(at.left)) : { tag: 'together', gathered, at: at.right };
};

/** A command between MULTI and EXEC. What could not be executed with the others is refused, and EXEC with it. */
const queued = (name: string, given: Args, connection: ConnectionState): Reply => {
  const { transaction } = connection;
  const isAlone = ownCommands[name]?.alone === true;
  if (isAlone) {
    // As in Redis: the keys would be watched from too late on, and the rest is as it was meant.
    if (name !== 'watch') transaction.spoil();
    return errorReply(`ERR ${name.toUpperCase()} inside MULTI is not allowed`);
  }
  const args = transaction.keep(given);
  if (!keyCommands.has(name)) {
    const run = (): Reply => {
      const made = directly(name, args, connection);
      return made.tag === 'reply' ? made.reply : errorReply(`ERR ${name.toUpperCase()} was not executed`);
    };
    return transaction.add({ commands: [], reply: run });
  }
  const made = directly(name, args, connection);
  if (made.tag !== 'plan') {
    const reply = made.tag === 'reply' ? made.reply : errorReply('ERR it was not executed');
    const isLater = reply.tag === 'error' && !reply.message.startsWith('ERR ');
    if (isLater || connection.isElsewhere) transaction.spoil();
    return isLater || connection.isElsewhere ? reply : transaction.add({ commands: [], reply: () => reply });
  }
  const refused = refusalOf(made.plan.commands, made.at.store);
  if (refused === undefined && made.plan.expected === undefined) return transaction.add(made.plan);
  transaction.spoil();
  return refused ?? errorReply(`ERR ${name.toUpperCase()} inside MULTI is not served: WATCH its keys instead`);
};

const refused = (connection: ConnectionState, reply: Reply): Course => {
  connection.transaction.spoil();
  return replied(reply);
};

const directly = (name: string, args: Args, connection: ConnectionState): Course => {
  const key = keyCommands.get(name);
  return key === undefined ? own(name, args, connection) : onKeys(key, args, connection);
};

/** Decides what becomes of a command. `skipped`: the place of an argument that was read over, or -1. */
export const courseOf = (words: Args, skipped: number, connection: ConnectionState): Course => {
  const first = words[0] as Uint8Array;
  const args = words.slice(1);
  const name = names.find(first);
  if (connection.user === undefined && !openToAll.has(name))
    return refused(connection, errorReply('NOAUTH Authentication required.'));
  if (name === undefined) return refused(connection, unknownCommand(first, args));
  const key = keyCommands.get(name);
  const { arity } = key ?? (ownCommands[name] as ConnectionCommand);
  if (arity >= 0 ? words.length !== arity : words.length < -arity) return refused(connection, wrongNumber(name));
  if (skipped >= 0)
    return refused(connection, tooLong(connection, key !== undefined && isKeyAt(key, words.length, skipped)));
  if (!connection.transaction.isOpen || never.has(name)) return directly(name, args, connection);
  return replied(queued(name, args, connection));
};
