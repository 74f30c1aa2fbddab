/**
 * Names and calls of earlier releases of `ironkeel/systems/ironrsm`. Each forwards to its successor. Only `index.ts`
 * imports this file.
 */
import { type WithText, withBytes } from '../../src/key-value/text-arguments.js';
import type { HostRefinement } from '../../src/refinement/host/host-refinement.js';
import {
  type CommandError,
  KvClient as CurrentKvClient,
  type RequestOptions,
} from '../../src/replication/client/typed.js';
import {
  encodeCommand as encodeCurrent,
  type KvCommand,
  type KvError,
  type KvKeyCommand,
  type KvKeyReply,
} from '../../src/replication/shared/applications/kv.js';
import { E } from '../../src/spec/prelude.js';
import {
  type DefinitionMembers,
  type ParameterRanges,
  rangesOf,
  withDefinitionMembers,
} from '../../src/system/define/deprecated.js';
import { ironrsmDefinition } from './refinement/host.js';
import type { RsmTypes } from './refinement/types.js';
import { type Parameters, parameterTable } from './shared/configuration.js';
import { ironrsm as system } from './system.js';

/** IronRSM, the replicated state machine. Its deprecated members are those of `ironrsmDefinition`. */
export const ironrsm: typeof system & DefinitionMembers<RsmTypes> = withDefinitionMembers(system, ironrsmDefinition);

/**
 * What the judge of a replica needs.
 * @deprecated Use `ironrsmDefinition.refinement`.
 */
export const ironrsmRefinement: HostRefinement<RsmTypes> = ironrsmDefinition.refinement;

/**
 * The bounds of each parameter.
 * @deprecated Use `parameterTable`.
 */
export const parameterRanges: ParameterRanges<Parameters> = rangesOf(parameterTable);

/**
 * A command on one key, as the first release spelled it.
 * @deprecated Use `KvKeyCommand`.
 */
export type LegacyKvKeyCommand = { readonly key: Uint8Array } & (
  | { readonly tag: 'get' | 'del' | 'incr' | 'length' }
  | { readonly tag: 'set' | 'swap' | 'append'; readonly value: Uint8Array }
  | { readonly tag: 'cas'; readonly old: Uint8Array | null; readonly new: Uint8Array }
  | { readonly tag: 'setIf'; readonly value: Uint8Array; readonly when: 'absent' | 'present' }
  | { readonly tag: 'add'; readonly by: number }
);

/**
 * The reply to a `LegacyKvKeyCommand`.
 * @deprecated Use `KvKeyReply`.
 */
export type LegacyKvKeyReply =
  | Extract<KvKeyReply, { readonly tag: 'value' | 'done' | 'number' | 'length' }>
  | { readonly tag: 'ok' }
  | { readonly tag: 'error'; readonly error: KvError };

type EitherKeyCommand = KvKeyCommand | LegacyKvKeyCommand;

/** The commands that do what a legacy command did. Undefined for a command that is already current. */
const translated = (command: EitherKeyCommand): readonly KvKeyCommand[] | undefined => {
  const { key } = command;
  switch (command.tag) {
    case 'set':
      return 'when' in command ? undefined : [{ tag: 'set', key, value: command.value, when: 'always' }];
    case 'setIf':
      return [{ tag: 'set', key, value: command.value, when: command.when }];
    case 'swap':
      return [
        { tag: 'get', key },
        { tag: 'set', key, value: command.value, when: 'always' },
      ];
    case 'del':
      return [{ tag: 'delete', key }];
    case 'cas':
      return [{ tag: 'compareAndSet', key, old: command.old, value: command.new }];
    case 'incr':
      return [{ tag: 'increment', key, by: 1 }];
    case 'add':
      // Adding 0 turns -0, which the wire cannot carry, into 0.
      return typeof command.by === 'number' ? [{ tag: 'increment', key, by: command.by + 0 }] : undefined;
    default:
      return undefined;
  }
};

const current = (command: EitherKeyCommand): readonly KvKeyCommand[] =>
  translated(command) ?? [command as KvKeyCommand];

/** One reply for each of `commands`, from the replies to their translation. */
const legacyReplies = (
  commands: readonly EitherKeyCommand[],
  replies: readonly KvKeyReply[],
): readonly (KvKeyReply | LegacyKvKeyReply)[] => {
  let next = 0;
  return commands.map((command) => {
    const reply = replies[next] as KvKeyReply;
    next += current(command).length;
    if (reply.tag === 'failed') return { tag: 'error', error: reply.error };
    return command.tag === 'set' && !('when' in command) ? { tag: 'ok' } : reply;
  });
};

/** A client of the key-value application. Each call except `keys` is one operation, executed at most once. */
export class KvClient extends CurrentKvClient {
  /** Executes `commands` in order, with nothing else in between. Returns the reply to each. */
  override all(
    commands: readonly WithText<KvKeyCommand>[],
    options?: RequestOptions,
  ): Promise<E.Either<CommandError, readonly KvKeyReply[]>>;
  /** @deprecated Pass commands of the type `KvKeyCommand`. */
  override all(
    commands: readonly LegacyKvKeyCommand[],
    options?: RequestOptions,
  ): Promise<E.Either<CommandError, readonly LegacyKvKeyReply[]>>;
  override async all(
    given: readonly WithText<EitherKeyCommand>[],
    options?: RequestOptions,
  ): Promise<E.Either<CommandError, readonly (KvKeyReply | LegacyKvKeyReply)[]>> {
    const commands = given.map(withBytes<EitherKeyCommand>);
    const isLegacy = commands.some((command) => translated(command) !== undefined);
    const result = await super.all(commands.flatMap(current), options);
    return isLegacy && E.isRight(result) ? E.right(legacyReplies(commands, result.right)) : result;
  }
}

type LegacyKvCommand = LegacyKvKeyCommand | { readonly tag: 'all'; readonly commands: readonly LegacyKvKeyCommand[] };

/** Encodes a command as the bytes of a request. Throws if a key or value is too long. */
export function encodeCommand(command: KvCommand): Uint8Array;
/** @deprecated Pass a `KvCommand`. Either way, the reply decodes to a `KvReply`. */
export function encodeCommand(command: LegacyKvCommand): Uint8Array;
export function encodeCommand(command: KvCommand | LegacyKvCommand): Uint8Array {
  const single = (one: EitherKeyCommand): KvKeyCommand => {
    // A swap has two replies, which would shift the later ones. Only `KvClient` can realign them.
    if (one.tag === 'swap')
      throw new Error(
        'encodeCommand cannot encode "swap" any more. Use KvClient.swap, or "get" and "set" in an "all".',
      );
    return current(one)[0] as KvKeyCommand;
  };
  if (command.tag === 'all') return encodeCurrent({ expected: [], ...command, commands: command.commands.map(single) });
  return encodeCurrent('key' in command ? single(command) : command);
}
