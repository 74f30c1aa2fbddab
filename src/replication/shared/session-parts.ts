/** The encoded sessions of a transfer in parts, which refer to the long cached replies instead of copying them. */
import { codecOf } from '../../network/codec/message-codec.js';
import { schema } from '../../network/codec/schema.js';
import { type DoneRecord, type SessionsRecord, sessionsCodec } from './requests.js';

/** A longer reply is in memory only once: a host shares it with its judge, and with the states that it sends. */
const shortReplyBytesMax = 1024;

/** A byte string that begins with `head`, and continues with the parts of `tail`. */
export interface ByteParts {
  readonly head: Uint8Array;
  readonly tail?: readonly Uint8Array[] | undefined;
}

/** Copies `parts` into one buffer of its own. */
export const concatenated = (parts: readonly Uint8Array[]): Uint8Array => {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
};

/** Up to `bytesMax` bytes from `offset` on, and whether more follow. */
export const sliceOfParts = (
  { head, tail = [] }: ByteParts,
  offset: number,
  bytesMax: number,
): { readonly bytes: Uint8Array; readonly hasMore: boolean } => {
  const taken: Uint8Array[] = [];
  let at = -offset;
  for (let i = 0; i <= tail.length && at <= bytesMax; i++) {
    const part = i === 0 ? head : (tail[i - 1] as Uint8Array);
    if (at + part.length > 0) taken.push(part.subarray(Math.max(0, -at), bytesMax - at));
    at += part.length;
  }
  return { bytes: concatenated(taken), hasMore: at > bytesMax };
};

const doneCodec = codecOf(
  schema((S) =>
    S.struct<DoneRecord>({
      session: S.nat,
      seqno: S.nat,
      digest: S.nat,
      reply: S.nullable(S.bytes(shortReplyBytesMax)),
    }),
  ),
);

/** MessagePack's codes. The form with a 32-bit length has the code after the 16-bit one. */
const [fixedArray, array16, binary16] = [0x90, 0xdc, 0xc5];

const lengthHeader = (code: number, n: number): Uint8Array =>
  n < 0x1_0000 ? Uint8Array.of(code, n >>> 8, n) : Uint8Array.of(code + 1, n >>> 24, n >>> 16, n >>> 8, n);

export const hasLongReply = (record: DoneRecord): record is DoneRecord & { readonly reply: Uint8Array } =>
  record.reply !== null && record.reply.length > shortReplyBytesMax;

/** The bytes of `sessionsCodec.encode(record)`. There is a `tail` only if a reply is long. */
export const sessionParts = (record: SessionsRecord): ByteParts => {
  const { done } = record;
  if (!done.some(hasLongReply)) return { head: sessionsCodec.encode(record) };
  // These two encodings first differ at the header of the list `done`.
  const bare = sessionsCodec.encode({ ...record, done: [] });
  const other = sessionsCodec.encode({ ...record, done: [{ session: 0, seqno: 0, digest: 0, reply: null }] });
  const at = bare.findIndex((byte, i) => byte !== other[i]);
  const tail: Uint8Array[] = [];
  let short = [done.length < 16 ? Uint8Array.of(fixedArray + done.length) : lengthHeader(array16, done.length)];
  for (const one of done) {
    if (hasLongReply(one)) {
      // The reply is the last field, and null takes one byte.
      short.push(doneCodec.encode({ ...one, reply: null }).subarray(0, -1), lengthHeader(binary16, one.reply.length));
      tail.push(concatenated(short), one.reply);
      short = [];
    } else short.push(doneCodec.encode(one));
  }
  return { head: bare.subarray(0, at), tail: [...tail, concatenated(short), bare.subarray(at + 1)] };
};
