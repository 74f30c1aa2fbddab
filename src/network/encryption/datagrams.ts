/**
 * The datagrams of the encryption layer, by byte offset. Numbers are big-endian, except for the counter.
 *
 *     0  magic 'IK'    2  version    3  kind    4  the receiver's channel index, unless noted below
 *
 *     hello:   4  the sender's index for the new channel    8  cookie, or a mark and zeros    24  first Noise message
 *     answer:  8  second Noise message, which carries a status and the responder's index
 *     cookie:  8  cookie
 *     lost:    4  the index for which the sender has no session keys; no body
 *     sealed:  8  counter (u64, little-endian)    16  an encrypted frame (../frame.ts); if empty, it confirms the keys
 *
 * No handshake reply is longer than its request, which prevents amplification attacks.
 */
import { magic, wireVersion } from '../frame.js';
import { noiseBytes, tagBytes } from './noise.js';

export const kinds = { hello: 16, answer: 17, cookie: 18, lost: 19, sealed: 20 } as const;

/** The name of a kind. */
export type SealedKind = keyof typeof kinds;

/** The offsets of a datagram's index and body. */
export const indexAt = 4;
export const bodyAt = 8;

export const cookieBytes = 16;

/** The first payload byte of an answer: whether the initiator's key is authorized for its address. */
export const statuses = { taken: 0, refused: 1 } as const;

/** The Noise prologue. It binds a handshake to the cluster name and the initiator's index. */
export const prologueOf = (clusterName: string, index: number): Buffer =>
  Buffer.from(`ironkeel ${clusterName} ${index}`);

/** The size of an answer's payload: a status and an index. */
const answerPayloadBytes = 5;

/** Bytes of each kind whose length is fixed. */
export const lengthOf = {
  hello: bodyAt + cookieBytes + noiseBytes.hello,
  answer: bodyAt + noiseBytes.answer + answerPayloadBytes,
  cookie: bodyAt + cookieBytes,
  lost: bodyAt,
} as const;

const sealedAt = 16;

/** The bytes that encryption adds to a frame. */
export const sealedOverheadBytes = sealedAt + tagBytes;

/** The first four bytes of a kind, as a number. */
export const headOf = (kind: SealedKind): number => magic * 65_536 + wireVersion * 256 + kinds[kind];

/** A datagram of `length` bytes, its body unwritten. */
export const datagramOf = (kind: SealedKind, index: number, length: number): Buffer => {
  const datagram = Buffer.allocUnsafe(length);
  datagram.writeUInt32BE(headOf(kind), 0);
  datagram.writeUInt32BE(index, indexAt);
  return datagram;
};

export const uint32 = (b: Uint8Array, at: number): number =>
  (((b[at] as number) << 24) | ((b[at + 1] as number) << 16) | ((b[at + 2] as number) << 8) | (b[at + 3] as number)) >>>
  0;

const hasHead = (b: Uint8Array): boolean => b[0] === magic >> 8 && b[1] === (magic & 255) && b[2] === wireVersion;

/** The kind of an untrusted datagram, or `undefined` if its header or length is invalid. */
export const kindOf = (datagram: Uint8Array): SealedKind | undefined => {
  if (datagram.length < bodyAt || !hasHead(datagram)) return undefined;
  const kind = datagram[3];
  if (kind === kinds.sealed) return datagram.length >= sealedOverheadBytes ? 'sealed' : undefined;
  for (const name of ['hello', 'answer', 'cookie', 'lost'] as const) {
    if (kind === kinds[name]) return datagram.length === lengthOf[name] ? name : undefined;
  }
  return undefined;
};

/** Whether a datagram looks like an unencrypted frame. */
export const isPlain = (datagram: Uint8Array): boolean =>
  datagram.length > bodyAt && hasHead(datagram) && (datagram[3] as number) < kinds.hello;
