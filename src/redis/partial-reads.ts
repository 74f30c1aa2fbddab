/**
 * Lets a store send only the part of a value that a command needs. A plan marks its `get`, and a store that makes use
 * of the mark says so in the outcome. To everything else, it is an ordinary `get`.
 */
import { type ByteRange, partBytesMaxOf } from '../key-value/byte-range.js';
import type { Command, Outcome, RangedGet } from '../key-value/commands.js';

/** The mark is no field, because the stores' codecs refuse a command with an unknown one. */
const neededRanges = new WeakMap<Command, ByteRange>();

/** A `get` of whose value only `range` is needed. */
export const partialGet = (key: Uint8Array, range: ByteRange): Command => {
  const get: Command = { tag: 'get', key };
  neededRanges.set(get, range);
  return get;
};

/** `command`, or the `get` of the range that it needs. */
export const narrowed = <C extends Command>(command: C): C | RangedGet => {
  const range = command.tag === 'get' ? neededRanges.get(command) : undefined;
  return range === undefined ? command : { tag: 'get', key: command.key, range };
};

/** A shorter value costs less as a whole, because its `get` can share a request. */
const wholeBytesMax = 4096;

/** Every store can send a part of this length. */
const partBytesMaxOfAnyStore = 2 ** 19;

/** The `get` of the range that `command` needs, if that pays. `sizeOf` returns `undefined` for an unknown size. */
export const rangedGetOf = (
  command: Command,
  sizeOf: ((key: Uint8Array) => number | undefined) | undefined,
  partBytesMax = partBytesMaxOfAnyStore,
): RangedGet | undefined => {
  const range = command.tag === 'get' ? neededRanges.get(command) : undefined;
  if (range === undefined) return undefined;
  const { key } = command;
  const isShort = partBytesMaxOf(range) <= partBytesMax;
  return isShort && (sizeOf?.(key) ?? Infinity) > wholeBytesMax ? { tag: 'get', key, range } : undefined;
};

/** The outcome of a ranged `get`, as that of the `partialGet`. */
export const asPart = (outcome: Outcome): Outcome & { readonly isPart: true } => ({ ...outcome, isPart: true });

/** The outcome of `narrowed(command)`, as that of `command`. */
export const asOutcomeOf = (command: Command | undefined, outcome: Outcome): Outcome =>
  command?.tag === 'get' && neededRanges.has(command) ? asPart(outcome) : outcome;

/** Whether the outcome's value is already the needed range. */
export const isPart = (outcome: Outcome): boolean => 'isPart' in outcome;
