/** What the commands of the Redis protocol that concern no key of their own know of their connection. */
import { E } from '../spec/prelude.js';
import type { StoreAt } from './backing.js';
import { type Args, quoted, textOf } from './commands.js';
import { errorReply, loadingReply, type Reply, type RespVersion } from './resp-reply.js';
import type { Transaction } from './transaction.js';
import type { Users } from './users.js';

/** A gateway as it tells of itself, and what it counted since it started. */
export interface GatewayFigures {
  /** Of this package. */
  readonly serverVersion: string;
  /** The cluster's name, by which clients that look for one find the gateway. */
  readonly cluster: string;
  readonly connected: number;
  readonly connections: number;
  readonly commands: number;
  readonly heldBytes: number;
}

/** The connection that a command is about. */
export interface ConnectionState {
  readonly id: number;
  version: RespVersion;
  name: string;
  /** Absent where everybody is served. */
  readonly users: Users | undefined;
  /** Who the client said that it is; `undefined` as long as it has not, and has to. */
  user: string | undefined;
  /** The client chose a database that there is not: it must not read and write in another one unaware. */
  isElsewhere: boolean;
  readonly transaction: Transaction;
  readonly figures: GatewayFigures;
  /** Where the client reached the gateway. */
  readonly address: { readonly host: string; readonly port: number };
  /** Bytes of the largest reply. */
  readonly replyBytesMax: number;
  /** Ends the connection once everything asked so far is answered. */
  end(): void;
  /** `Left`: why commands that need the store are not executed yet, in one sentence. */
  store(): E.Either<string, StoreAt>;
}

/** How such a command is written and run. Most answer at once. */
export interface ConnectionCommand {
  readonly arity: number;
  /** Not to be had between MULTI and EXEC. */
  readonly alone?: boolean;
  readonly run: (args: Args, connection: ConnectionState) => Reply | Promise<Reply>;
}

/** An argument in small letters. */
export const lower = (arg: Uint8Array | undefined): string => textOf(arg).toLowerCase();

/** The error for a command with too few or too many words. */
export const wrongNumber = (name: string): Reply => errorReply(`ERR wrong number of arguments for '${name}' command`);

/** The error for a subcommand that is not served. */
export const unknownSubcommand = (command: string, arg: Uint8Array | undefined): Reply =>
  errorReply(`ERR unknown subcommand '${quoted(arg)}'. Try ${command} HELP.`);

/** Runs only where the store is ready: in Redis these are the commands without the flag `loading`. */
export const onceReady =
  (run: (args: Args, at: StoreAt, connection: ConnectionState) => Reply | Promise<Reply>): ConnectionCommand['run'] =>
  (args, connection) => {
    const at = connection.store();
    return E.isLeft(at) ? loadingReply(at.left) : run(args, at.right, connection);
  };
