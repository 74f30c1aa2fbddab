/** Checks a Redis command, and decides whether it is answered at once, queued, or passed to the store. */

import { E } from '../spec/prelude.js';
import { type Args, fitsArity, lower, quoted, wrongNumber } from './arguments.js';
import type { StoreAt } from './backing.js';
import { CommandNames } from './command-names.js';
import { expandsBeyond, isKeyAt, type KeyCommand, keyCommands, keysOf } from './commands.js';
import { connectionCommands } from './connection-commands.js';
import {
  type ConnectionCommand,
  type ConnectionState,
  isSubscriber,
  otherDatabase,
  type ServedCommand,
  unknownSubcommand,
} from './connection-state.js';
import { executeTransaction, pipelinedPlans } from './exec.js';
import { keyTooLong, refusalOf, valueTooLarge } from './execution.js';
import { type CommandTable, introspection } from './introspection.js';
import { keySpaceCommands } from './key-space-commands.js';
import { evalNames, scriptCommands } from './lua/commands.js';
import { executeDependent } from './optimistic.js';
import { operandsOf, type Plan } from './plans.js';
import { refusalToReader } from './read-only-users.js';
import { errorReply, loadingReply, type Reply } from './resp-reply.js';
import { refusalToSubscriber, sentinelCommands } from './sentinel/commands.js';
import { serverCommands } from './server-commands.js';
import type { Gathered, Queued } from './transaction.js';

/** How the connection must handle a command. */
export type Course =
  | { readonly tag: 'reply'; readonly reply: Reply }
  /** Later commands must wait for the reply. `bytes` is the memory of the transaction that is being executed. */
  | { readonly tag: 'later'; readonly reply: Promise<Reply>; readonly bytes?: number }
  | {
      readonly tag: 'plan';
      readonly plan: Plan;
      readonly at: StoreAt;
      readonly writes: boolean;
      readonly extraBytes: number;
    }
  /** Later commands must wait too: a read of several keys on a sharded store, or a write that such a read holds up. */
  | { readonly tag: 'snapshot' | 'held'; readonly plan: Plan; readonly at: StoreAt; readonly extraBytes: number }
  | {
      readonly tag: 'together';
      readonly plans: readonly Plan[];
      readonly gathered: Gathered<ServedCommand>;
      readonly at: StoreAt;
    };

const replied = (reply: Reply): Course => ({ tag: 'reply', reply });

const ownCommands: Readonly<Record<string, ConnectionCommand>> = {
  ...connectionCommands,
  ...serverCommands,
  ...sentinelCommands,
  ...keySpaceCommands,
  ...scriptCommands,
  command: introspection(() => commandTable),
  multi: { arity: 1, run: (_args, { transaction }) => transaction.begin() },
  discard: { arity: 1, run: (_args, { transaction }) => transaction.discard() },
  // Inside a transaction, `courseOf` handles EXEC itself.
  exec: { arity: 1, run: () => errorReply('ERR EXEC without MULTI') },
};

/** Every served command. */
export const commandTable: CommandTable = new Map<string, ServedCommand>([
  ...keyCommands,
  ...Object.entries(ownCommands),
]);

const names = new CommandNames(commandTable.keys());

/** Whether the command runs a script. Such commands need not wait for each other, since their pipeline orders them. */
export const runsScript = (words: Args): boolean => evalNames.has(names.find(words[0] as Uint8Array) ?? '');

const unknownCommand = (name: Uint8Array, args: Args): Reply => {
  let shown = '';
  for (const arg of args) {
    if (shown.length >= 128) break;
    shown += `'${quoted(arg, 128 - shown.length)}' `;
  }
  return errorReply(`ERR unknown command '${quoted(name)}', with args beginning with: ${shown}`);
};

const allowedBeforeAuth: ReadonlySet<string> = new Set(['auth', 'hello', 'quit', 'reset']);

const neverQueued: ReadonlySet<string> = new Set(['multi', 'discard', 'quit', 'reset']);

/** The reply to a command with an argument that the parser skipped, because the store would never accept it. */
const tooLong = (connection: ConnectionState, isKey: boolean): Reply => {
  const at = connection.store();
  if (E.isLeft(at)) return loadingReply(at.left);
  return (isKey ? keyTooLong : valueTooLarge)(at.right.store);
};

/** The error for an unknown subcommand or a wrong number of arguments. */
const syntaxErrorOf = (name: string, command: ServedCommand, words: Args): Reply | undefined => {
  if ('plan' in command || command.subcommands === undefined || words.length < 2)
    return fitsArity(command.arity, words.length) ? undefined : wrongNumber(name);
  const subcommand = lower(words[1]);
  // Unlike an option, a subcommand does not end at a NUL byte.
  const arity = subcommand.length === words[1]?.length ? command.subcommands.get(subcommand) : undefined;
  if (arity === undefined) return unknownSubcommand(name.toUpperCase(), words[1]);
  return fitsArity(arity, words.length) ? undefined : wrongNumber(`${name}|${subcommand}`);
};

const onKeys = (command: KeyCommand, args: Args, connection: ConnectionState): Course => {
  const at = connection.store();
  if (E.isLeft(at)) return replied(loadingReply(at.left));
  if (connection.isElsewhere) return replied(otherDatabase);
  if (expandsBeyond(command, args, at.right.store.valueBytesMax)) return replied(valueTooLarge(at.right.store));
  const plan = command.plan(args);
  if ('tag' in plan) return replied(plan);
  if ('reads' in plan) return { tag: 'later', reply: executeDependent(plan, at.right, connection.replyBytesMax) };
  const { store, holds, relaxations } = at.right;
  const extraBytes = command.extraBytes?.(args) ?? 0;
  if (command.writes) {
    if (holds.isInUse && holds.isBusy(plan.commands.map(({ key }) => key)))
      return { tag: 'held', plan, at: at.right, extraBytes };
  } else if (plan.loose === true && plan.commands.length > 1 && store.apart === true && relaxations.splits !== true)
    return { tag: 'snapshot', plan, at: at.right, extraBytes };
  return { tag: 'plan', plan, at: at.right, writes: command.writes, extraBytes };
};

const own = (name: string, command: ConnectionCommand, args: Args, connection: ConnectionState): Course => {
  if (connection.isElsewhere && (name in keySpaceCommands || name in scriptCommands)) return replied(otherDatabase);
  const reply = command.run(args, connection);
  return reply instanceof Promise ? { tag: 'later', reply } : replied(reply);
};

const exec = (connection: ConnectionState): Course => {
  const gathered = connection.transaction.take();
  if ('tag' in gathered) return replied(gathered);
  const at = connection.store();
  if (E.isLeft(at)) return replied(loadingReply(at.left));
  const plans = pipelinedPlans(gathered);
  if (plans !== undefined) return { tag: 'together', plans, gathered, at: at.right };
  return { tag: 'later', reply: executeTransaction(gathered, at.right, connection), bytes: gathered.bytes };
};

/** Why a command cannot be part of a transaction. Invalid options are no reason: Redis reports them in EXEC's reply. */
const queueingErrorOf = (
  { name, command, args }: Queued<ServedCommand>,
  words: Args,
  connection: ConnectionState,
): Reply | undefined => {
  if ('run' in command)
    return command.alone === true ? errorReply(`ERR ${name.toUpperCase()} inside MULTI is not allowed`) : undefined;
  const at = connection.store();
  if (E.isLeft(at)) return loadingReply(at.left);
  if (connection.isElsewhere) return otherDatabase;
  if (expandsBeyond(command, args, at.right.store.valueBytesMax)) return valueTooLarge(at.right.store);
  return refusalOf(operandsOf(command.plan(args), keysOf(command, words)), at.right.store);
};

/** A refused command makes its transaction fail. A refused EXEC ends the transaction at once. */
const refused = ({ transaction }: ConnectionState, name: string | undefined, error: Reply): Course => {
  if (name !== 'exec' || error.tag !== 'error') {
    transaction.spoil();
    return replied(error);
  }
  transaction.end();
  return replied(errorReply(`EXECABORT Transaction discarded because of: ${error.message.replace(/^ERR /, '')}`));
};

const inTransaction = (queued: Queued<ServedCommand>, words: Args, connection: ConnectionState): Course => {
  if (queued.name === 'exec') return exec(connection);
  const error = queueingErrorOf(queued, words, connection);
  const extraBytes = 'plan' in queued.command ? queued.command.extraBytes?.(queued.args) : 0;
  if (error === undefined) return replied(connection.transaction.add(queued, extraBytes));
  // As in Redis, a misplaced WATCH leaves the transaction intact.
  return queued.name === 'watch' ? replied(error) : refused(connection, queued.name, error);
};

/** Decides what happens to a command. `skipped` is the position of an argument that the parser skipped, or -1. */
export const courseOf = (words: Args, skipped: number, connection: ConnectionState): Course => {
  const first = words[0] as Uint8Array;
  const args = words.slice(1);
  const name = names.find(first);
  if (name === undefined) return refused(connection, name, unknownCommand(first, args));
  const command = commandTable.get(name) as ServedCommand;
  const error = syntaxErrorOf(name, command, words);
  if (error !== undefined) return refused(connection, name, error);
  if (connection.user === undefined && !allowedBeforeAuth.has(name))
    return refused(connection, name, errorReply('NOAUTH Authentication required.'));
  const forbidden = connection.login?.isReadOnly ? refusalToReader(name, command, args) : undefined;
  if (forbidden !== undefined) return refused(connection, name, forbidden);
  const misplaced = isSubscriber(connection) ? refusalToSubscriber(name) : undefined;
  if (misplaced !== undefined) return replied(misplaced);
  if (skipped >= 0)
    return refused(connection, name, tooLong(connection, 'plan' in command && isKeyAt(command, words.length, skipped)));
  if (connection.transaction.isOpen && !neverQueued.has(name))
    return inTransaction({ name, command, args }, words, connection);
  return 'plan' in command ? onKeys(command, args, connection) : own(name, command, args, connection);
};
