/** Reads the arguments of commands the way Redis does, and holds the errors that many commands share. */
import { textOfKey } from '../key-value/commands.js';
import { errorReply, type Reply } from './resp-reply.js';

/** A command's arguments, without its name. */
export type Args = readonly Uint8Array[];

/** An argument as text, with one code unit per byte. */
export const textOf = (arg: Uint8Array | undefined): string => (arg === undefined ? '' : textOfKey(arg));

/**
 * The start of an argument, for error messages. Redis treats options as C strings, so they end at a NUL byte. The bytes
 * are cut before they become text, because a substring would keep the whole text in memory.
 */
export const quoted = (arg: Uint8Array | undefined, bytesMax = 128): string => {
  const text = textOf(arg?.subarray(0, bytesMax));
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
};

/** An option or a name, in lower case. */
export const lower = (arg: Uint8Array | undefined): string => quoted(arg).toLowerCase();

/** The range of Redis's integers. */
export const int64Max = 2n ** 63n - 1n;
export const int64Min = -(2n ** 63n);

/** A signed 64-bit integer in canonical form: no plus sign, leading zero, blank or `-0`. Otherwise `undefined`. */
export const int64Of = (arg: Uint8Array | undefined): bigint | undefined => {
  if (arg === undefined || arg.length > 20) return undefined;
  const text = textOf(arg);
  if (!/^(?:0|-?[1-9][0-9]*)$/.test(text)) return undefined;
  const value = BigInt(text);
  return value >= int64Min && value <= int64Max ? value : undefined;
};

export const syntaxError = errorReply('ERR syntax error');
export const notAnInteger = errorReply('ERR value is not an integer or out of range');

/** The error for a command with too few or too many arguments. */
export const wrongNumber = (name: string): Reply => errorReply(`ERR wrong number of arguments for '${name}' command`);

/** Whether a command may have this many words. A negative arity is a minimum. */
export const fitsArity = (arity: number, words: number): boolean => (arity >= 0 ? words === arity : words >= -arity);

/** The error for a database index, or `undefined` for 0, the only database. */
export const databaseError = (arg: Uint8Array | undefined): Reply | undefined => {
  const index = int64Of(arg);
  if (index === undefined) return notAnInteger;
  if (index !== BigInt.asIntN(32, index))
    return errorReply('ERR value is out of range, value must between -2147483648 and 2147483647');
  return index === 0n ? undefined : errorReply('ERR DB index is out of range');
};
