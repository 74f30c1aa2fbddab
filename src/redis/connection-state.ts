/** The connection state that commands can read and change. */
import { E } from '../spec/prelude.js';
import { type Args, databaseError, notAnInteger, quoted } from './arguments.js';
import type { StoreAt } from './backing.js';
import type { KeyCommand, KeyPositions } from './commands.js';
import type { ScriptPipeline } from './lua/pipeline.js';
import type { Caller, Scripts } from './lua/scripts.js';
import { array, errorReply, loadingReply, type Reply, type RespVersion } from './resp-reply.js';
import type { SentinelSession } from './sentinel/session.js';
import type { Transaction } from './transaction.js';
import type { Login, Users } from './users.js';

/** A gateway's identity, and its counters since it started. */
export interface GatewayMetrics {
  /** The version of this package. */
  readonly serverVersion: string;
  /** The cluster's name, which Sentinel clients use as the master name. */
  readonly cluster: string;
  /** The names of the clusters from which it was restored. */
  readonly formerNames?: readonly string[] | undefined;
  /** Set while the node cannot reach a quorum. */
  readonly isCutOff?: boolean;
  /** The store's memory quota. Both fields are absent until one is set. */
  readonly quota?: () => { readonly limitBytes?: number; readonly usedBytes?: number } | undefined;
  readonly connected: number;
  readonly connections: number;
  readonly connectionsMax: number;
  readonly rejected: number;
  readonly commands: number;
  readonly heldBytes: number;
}

/** The names by which Sentinel clients may ask for the master. */
export const masterNamesOf = ({ cluster, formerNames = [] }: GatewayMetrics): readonly string[] => [
  ...new Set([cluster, ...formerNames]),
];

/** The connection that a command is about. */
export interface ConnectionState extends Caller {
  readonly id: number;
  version: RespVersion;
  name: string;
  /** Absent if authentication is off. */
  users: Users | undefined;
  /** The authenticated user; `undefined` while the client still has to authenticate. */
  user: string | undefined;
  /** Absent until a password was accepted. */
  login: Login | undefined;
  /** The client tried to select another database. Key commands then fail, instead of silently using database 0. */
  isElsewhere: boolean;
  readonly transaction: Transaction<ServedCommand>;
  readonly figures: GatewayMetrics;
  readonly scripts: Scripts;
  readonly pipeline: ScriptPipeline;
  /** The local address at which the client reached the gateway. */
  readonly address: { readonly host: string; readonly port: number };
  /** Bytes of the largest reply. */
  replyBytesMax: number;
  /** Absent until the connection first uses Sentinel. */
  sentinelSession: SentinelSession | undefined;
  /** Returns `sentinelSession`, and creates it if necessary. */
  sentinel(): SentinelSession;
  /** Ends the connection once everything asked so far is answered. */
  end(): void;
  /** `Left`: why commands that need the store are not executed yet, in one sentence. */
  store(): E.Either<string, StoreAt>;
}

/** Whether the connection is limited to the commands of a subscriber, as it is in RESP2. */
export const isSubscriber = ({ sentinelSession, version }: ConnectionState): boolean =>
  sentinelSession !== undefined && version === 2 && sentinelSession.count > 0;

/** The syntax and handler of a command that has no plan. Most answer at once. */
export interface ConnectionCommand {
  readonly arity: number;
  /** The command is refused inside MULTI. */
  readonly alone?: boolean;
  /** The arity of each subcommand, by its name in lower case. `run` gets no other subcommand. */
  readonly subcommands?: ReadonlyMap<string, number>;
  /** For COMMAND: the positions of the keys, or a function that finds keys whose positions vary. */
  readonly keys?: KeyPositions;
  readonly keysIn?: (words: Args) => Args;
  readonly run: (args: Args, connection: ConnectionState) => Reply | Promise<Reply>;
}

/** An entry in the command table. */
export type ServedCommand = KeyCommand | ConnectionCommand;

/** The error for a command on keys after the client has selected a database other than 0. */
export const otherDatabase = errorReply(
  'ERR DB index is out of range: only database 0 exists; run SELECT 0 to continue',
);

/** Whether SELECT with this argument asks for a database other than 0; `undefined` if the argument is no number. */
export const selectsOtherDatabase = (arg: Uint8Array | undefined): boolean | undefined => {
  const error = databaseError(arg);
  return error === notAnInteger ? undefined : error !== undefined;
};

/** The reply to a command's HELP. */
export const helpOf = (command: string, subcommands: ReadonlyMap<string, number>): Reply => {
  const lines = [`${command} <subcommand> [<arg> ...]. Subcommands are:`];
  for (const name of subcommands.keys()) lines.push(name.toUpperCase());
  return array(lines.map((text): Reply => ({ tag: 'simple', text })));
};

/** The error for a subcommand that is not served. */
export const unknownSubcommand = (command: string, arg: Uint8Array | undefined): Reply =>
  errorReply(`ERR unknown subcommand '${quoted(arg)}'. Try ${command} HELP.`);

/** Answers LOADING until the store is ready, as Redis does for commands without the `loading` flag. */
export const onceReady =
  (run: (args: Args, at: StoreAt, connection: ConnectionState) => Reply | Promise<Reply>): ConnectionCommand['run'] =>
  (args, connection) => {
    const at = connection.store();
    return E.isLeft(at) ? loadingReply(at.left) : run(args, at.right, connection);
  };
