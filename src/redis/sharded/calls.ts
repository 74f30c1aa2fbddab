/** A connection's calls of its store session, as values that can wait in a queue. */
import { type Command, isRead } from '../../key-value/commands.js';
import type { Slot } from '../slots.js';
import type {
  AllOptions,
  Condition,
  StoreFailure,
  StoreSession,
  StoreSettlement,
  StoreSettlements,
  StoreVersions,
} from '../store.js';

/** The memory for a connection's replies. */
export interface ReplyRoom {
  /** Whether the reply in `slot` may grow now. The oldest one can, once the client has read those before it. */
  has(slot: Slot): boolean;
  /** Calls `retry` once, when `has` may have changed. */
  wait(retry: () => void): void;
}

/** The Redis command behind some calls. If it makes several, they may execute in any order. */
export interface Origin {
  readonly slot: Slot;
  readonly room: ReplyRoom;
}

/** A call whose session runs it on all keys. */
export interface Finished {
  readonly tag: 'finished';
}

interface CallOf<Tag, Result> {
  readonly tag: Tag;
  /** Ascends with the connection's calls. */
  readonly number: number;
  /** When it entered a pipeline's queue, if it has. */
  sinceMs: number;
  readonly origin: Origin | undefined;
  /** The key by which it is routed. */
  readonly key: Uint8Array;
  readonly settled: (result: Result | StoreFailure) => void;
}

export type Call =
  | (CallOf<'one', StoreSettlement> & { readonly command: Command })
  | (CallOf<'all', StoreSettlements> & {
      readonly commands: readonly Command[];
      readonly expected: readonly Condition[];
      readonly options?: AllOptions | undefined;
    })
  | (CallOf<'versions', StoreVersions> & { readonly keys: readonly Uint8Array[] })
  | (CallOf<'whole', Finished> & { readonly run: (session: StoreSession) => Promise<void> });

export type CallResult = StoreSettlement | StoreSettlements | StoreVersions | Finished;

export const start = (call: Call, session: StoreSession, done: (result: CallResult) => void): void => {
  if (call.tag === 'one') session.request(call.command, done);
  else if (call.tag === 'all') session.all(call.commands, call.expected, done, call.options);
  else if (call.tag === 'versions') session.versions?.(call.keys, done);
  else void call.run(session).then(() => done({ tag: 'finished' }));
};

/** `result` must be a failure, or come from `start` of this call. */
export const settle = (call: Call, result: CallResult): void => (call.settled as (result: CallResult) => void)(result);

/** Whether the call's result may be dropped, and the call made again. */
export const isRepeatable = (call: Call): boolean =>
  call.tag === 'one' ? isRead(call.command) : call.tag === 'versions';

export const commandsOf = (call: Call): readonly Command[] => {
  if (call.tag === 'one') return [call.command];
  return call.tag === 'all' ? call.commands : [];
};

export const keysOf = (call: Call): readonly Uint8Array[] => {
  if (call.tag === 'all') return [...call.commands, ...call.expected].map(({ key }) => key);
  if (call.tag === 'versions') return call.keys;
  return call.tag === 'one' ? [call.key] : [];
};

export const returnsValues = (call: Call): boolean =>
  call.tag === 'one' ? call.command.tag === 'get' : commandsOf(call).some(({ tag }) => tag === 'get');

export const hasRoom = (call: Call): boolean =>
  call.origin === undefined || !returnsValues(call) || call.origin.room.has(call.origin.slot);
