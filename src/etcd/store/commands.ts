/** The entries of the log and their replies. A command is one byte for its kind, followed by its request. */
import { bytes, type Decoded, int, message, text } from '../api/protobuf.js';

/** The kinds of commands. The log stores their indexes. `barrier` and `clock` only read. */
export const commandKinds = [
  'barrier',
  'clock',
  'put',
  'deleteRange',
  'txn',
  'compact',
  'grant',
  'renew',
  'revoke',
  'alarm',
  'announce',
  'date',
] as const;

/** One of `commandKinds`. */
export type CommandKind = (typeof commandKinds)[number];

/** Encodes a command. */
export const commandOf = (kind: CommandKind, request: Uint8Array = bytes.absent): Uint8Array => {
  const command = Buffer.allocUnsafe(1 + request.length);
  command[0] = commandKinds.indexOf(kind);
  command.set(request, 1);
  return command;
};

/** The request of `announce`, with which a gateway enters the member list. */
export const announcement = message({ address: [1, text], url: [2, text] });

/** The response of `clock`. */
export const clockReading = message({ timeMs: [1, int] });

/** The reply to a command: the store's position after it, and either a response without its header, or an error. */
export const commandReply = message({
  sequence: [1, int],
  revision: [2, int],
  body: [3, bytes],
  code: [4, int],
  details: [5, text],
});

/** A decoded `commandReply`. */
export type CommandReply = Decoded<typeof commandReply>;
