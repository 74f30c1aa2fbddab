/** How the leader tells a client that the `apply` of an application over bytes has failed. */
import { equalBytes } from '../../spec/bytes.js';
import { E } from '../../spec/prelude.js';

const mark = new TextEncoder().encode('\0ironkeel.reply\0');

/** The byte after the mark. An application's own reply may begin with the mark too, for example with a user's data. */
const kinds = { failure: 0, escaped: 1 } as const;

const isMarked = (bytes: Uint8Array): boolean =>
  bytes[1] === mark[1] && equalBytes(bytes.subarray(0, mark.length), mark);

const marked = (kind: number, bytes: Uint8Array): Uint8Array => Buffer.concat([mark, Uint8Array.of(kind), bytes]);

export const failedReply = (why: string): Uint8Array => marked(kinds.failure, Buffer.from(why));

export const escapedReply = (reply: Uint8Array): Uint8Array => (isMarked(reply) ? marked(kinds.escaped, reply) : reply);

/** The inverse of both. `Left`: why the request has failed. */
export const replyIn = (bytes: Uint8Array): E.Either<string, Uint8Array> => {
  if (!isMarked(bytes)) return E.right(bytes);
  const rest = bytes.subarray(mark.length + 1);
  return bytes[mark.length] === kinds.failure ? E.left(new TextDecoder().decode(rest)) : E.right(rest);
};
