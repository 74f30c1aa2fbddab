/**
 * Frames: what a datagram looks like. All numbers are big-endian.
 *
 *     0  magic 'IK'    2  version    3  kind    4  cluster    8  checksum of all that follows
 *     12  who speaks: configuration (u32), birth (u64) and life (u64), all 0 for who is no member    32  body
 *
 *     a bundle's body: messages, each its length (u32) and its bytes
 *     a chunk's body:  message id (u48), whether an answer is wanted (u8: 0 or 1), index (u32), count (u32),
 *                      length (u32) and checksum (u32) of the whole, bytes
 *     an ack's body:   message id (u48), assembly (u48), status (u8), index of the first chunk that is missing (u32),
 *                      a bit for each chunk after that one, set where it is held, without trailing zero bytes
 *     an aside's body: one message about who takes part (src/birth), which stands outside of every birth
 *
 * The sender of a frame is the address that its datagram came from.
 */
import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { E } from '../spec/prelude.js';
import { checksumOf } from './checksum.js';
import type { DatagramDrop } from './counters.js';

/** The first two bytes of every datagram. */
export const magic = 0x494b;

/**
 * The version of the wire that this build speaks. Whatever else a later one changes, its datagrams begin with `magic`
 * and their version, so that nodes of two builds can tell their operators why they do not hear each other.
 */
export const wireVersion = 3;

/** Bytes of the shortest datagram of any version. */
const shortestBytes = 8;

/** The version of the wire in which a datagram of any bytes speaks, if that is not this build's. */
export const otherVersionIn = (datagram: Uint8Array): number | undefined => {
  const isOurs = datagram.length >= shortestBytes && uint16(datagram, 0) === magic;
  return isOurs && datagram[2] !== wireVersion ? datagram[2] : undefined;
};
const bundleKind = 1;
const chunkKind = 2;
const ackKind = 3;
const asideKind = 4;

/** Where the part of a frame starts that its checksum covers. */
const checkedFrom = 12;

/** Where the body of a frame starts. */
export const frameHeaderBytes = 32;

/** A speaker's life ends the header. */
const lifeBytes = 8;

/** What a message costs in a bundle besides its own bytes. */
export const bundledMessageHeaderBytes = 4;

const chunkHeaderBytes = 23;
const ackHeaderBytes = 17;

/** What a chunk costs besides its bytes: the rest of the datagram carries them. */
export const chunkFrameBytes = frameHeaderBytes + chunkHeaderBytes;

/** Bytes of an ack's bitmap, at most: an ack fits every datagram. */
export const ackBitmapBytesMax = 128;

/** The limit of UDP over IPv4. */
export const datagramBytesLimit = 65_507;

/** Message ids are below this. */
export const messageIdSpan = 2 ** 48;

/**
 * A part of a message that is larger than a datagram. All parts but the last are of one size, which follows from
 * `length` and `count`.
 */
export interface Chunk {
  readonly tag: 'chunk';
  readonly id: number;
  /** Whether the receiver is to answer with an ack. */
  readonly ackWanted: boolean;
  readonly index: number;
  readonly count: number;
  /** Bytes of the whole message, and their crc32. */
  readonly length: number;
  readonly digest: number;
  readonly bytes: Uint8Array;
}

const ackStatuses = ['partial', 'complete', 'refused'] as const;

/**
 * What a receiver holds of a message that comes in chunks. It is an answer to a chunk, and is itself never answered.
 */
export interface Ack {
  readonly tag: 'ack';
  readonly id: number;
  /** Names the receiver's attempt to put the message together; another one starts from nothing. */
  readonly assembly: number;
  /**
   * `complete`: the message arrived; `refused`: it never will, for it is beyond the receiver's limits. Neither has a
   * bitmap.
   */
  readonly status: (typeof ackStatuses)[number];
  /** The first chunk that is missing. */
  readonly missing: number;
  /** Bit k (of byte k >> 3, lowest first) says whether chunk `missing + 1 + k` is held; the last byte is not 0. */
  readonly bitmap: Uint8Array;
}

/** What a datagram carries. The byte strings are views of it. */
export type Frame =
  | { readonly tag: 'bundle'; readonly messages: readonly Uint8Array[] }
  | { readonly tag: 'aside'; readonly message: Uint8Array }
  | Chunk
  | Ack;

/** As whom a node speaks: the cluster's configuration, its birth, and the node's own life in it. */
export interface Speaker {
  /** Below 2^32. */
  readonly configuration: number;
  readonly birth: number;
  readonly life: number;
}

/** Who is no member, such as a client. */
export const outsider: Speaker = { configuration: 0, birth: 0, life: 0 };

/** The header that all frames of one speaker share, but for kind and checksum. Nobody writes to it. */
export type FrameHead = Buffer;

/** The number that names a cluster in every frame, so that two clusters on one network do not hear each other. */
export const clusterIdOf = (clusterName: string): number => crc32(clusterName);

/** Bytes of each chunk but the last, which has what remains. */
export const chunkSizeOf = (length: number, count: number): number => Math.ceil(length / count);

/** Makes the header of a speaker's frames. */
export const frameHeadOf = (clusterId: number, { configuration, birth, life }: Speaker = outsider): FrameHead => {
  const head = Buffer.alloc(frameHeaderBytes);
  head.writeUInt16BE(magic, 0);
  head[2] = wireVersion;
  head.writeUInt32BE(clusterId, 4);
  head.writeUInt32BE(configuration, checkedFrom);
  head.writeBigUInt64BE(BigInt(birth), checkedFrom + 4);
  head.writeBigUInt64BE(BigInt(life), checkedFrom + 12);
  return head;
};

const isAlike = (datagram: Uint8Array, head: FrameHead, until: number): boolean => {
  for (let at = checkedFrom; at < until; at++) if (datagram[at] !== head[at]) return false;
  return true;
};

/** Whether a datagram that `readFrame` let pass says that `head`'s speaker speaks. */
export const isSpokenBy = (datagram: Uint8Array, head: FrameHead): boolean => isAlike(datagram, head, frameHeaderBytes);

/** Whether it names the configuration and the birth of `head`'s speaker, in whatever life. */
export const isSpokenIn = (datagram: Uint8Array, head: FrameHead): boolean =>
  isAlike(datagram, head, frameHeaderBytes - lifeBytes);

/** Who speaks in a datagram that `readFrame` let pass; numbers beyond the safe integers come out rounded. */
export const speakerIn = (datagram: Uint8Array): Speaker => {
  const uint64 = (at: number): number => uint32(datagram, at) * 2 ** 32 + uint32(datagram, at + 4);
  return {
    configuration: uint32(datagram, checkedFrom),
    birth: uint64(checkedFrom + 4),
    life: uint64(checkedFrom + 12),
  };
};

// The kind is covered by starting the checksum from it; magic, version and cluster are compared exactly.
const checksum = (datagram: Uint8Array, clusterId: number, kind: number): number =>
  checksumOf(datagram, checkedFrom, datagram.length, (clusterId ^ kind) >>> 0);

const drops: Readonly<Record<DatagramDrop, E.Either<DatagramDrop, never>>> = {
  droppedSource: E.left('droppedSource'),
  droppedTooShort: E.left('droppedTooShort'),
  droppedMagic: E.left('droppedMagic'),
  droppedVersion: E.left('droppedVersion'),
  droppedCluster: E.left('droppedCluster'),
  droppedKind: E.left('droppedKind'),
  droppedChecksum: E.left('droppedChecksum'),
  droppedMalformed: E.left('droppedMalformed'),
  droppedTooMany: E.left('droppedTooMany'),
  droppedConfiguration: E.left('droppedConfiguration'),
  droppedBirth: E.left('droppedBirth'),
  droppedLife: E.left('droppedLife'),
  droppedStopping: E.left('droppedStopping'),
};

const uint16 = (b: Uint8Array, at: number): number => ((b[at] as number) << 8) | (b[at + 1] as number);

const uint32 = (b: Uint8Array, at: number): number => uint16(b, at) * 65_536 + uint16(b, at + 2);

const readBundle = (datagram: Uint8Array, messagesMax: number): E.Either<DatagramDrop, Frame> => {
  const messages: Uint8Array[] = [];
  let at = frameHeaderBytes;
  while (at < datagram.length) {
    if (at + bundledMessageHeaderBytes > datagram.length) return drops.droppedMalformed;
    const length = uint32(datagram, at);
    at += bundledMessageHeaderBytes;
    // No message is empty: otherwise one datagram could hold very many.
    if (length === 0 || length > datagram.length - at) return drops.droppedMalformed;
    if (messages.length === messagesMax) return drops.droppedTooMany;
    const message = new Uint8Array(datagram.buffer, datagram.byteOffset + at, length);
    // An array that grows from nothing takes room for seventeen.
    if (messages.length === 0 && at + length === datagram.length)
      return E.right({ tag: 'bundle', messages: [message] });
    messages.push(message);
    at += length;
  }
  return messages.length === 0 ? drops.droppedMalformed : E.right({ tag: 'bundle', messages });
};

const readChunk = (datagram: Uint8Array): E.Either<DatagramDrop, Frame> => {
  if (datagram.length <= chunkFrameBytes) return drops.droppedMalformed;
  const at = frameHeaderBytes;
  const id = uint16(datagram, at) * 2 ** 32 + uint32(datagram, at + 2);
  const wanted = datagram[at + 6] as number;
  const index = uint32(datagram, at + 7);
  const count = uint32(datagram, at + 11);
  const length = uint32(datagram, at + 15);
  const digest = uint32(datagram, at + 19);
  const bytes = new Uint8Array(
    datagram.buffer,
    datagram.byteOffset + chunkFrameBytes,
    datagram.length - chunkFrameBytes,
  );
  if (wanted > 1 || count < 2 || index >= count) return drops.droppedMalformed;
  // Where the chunk lies follows from its index alone, so that no two can overlap and no length can be false.
  const size = chunkSizeOf(length, count);
  const last = length - (count - 1) * size;
  if (last < 1 || bytes.length !== (index === count - 1 ? last : size)) return drops.droppedMalformed;
  return E.right({ tag: 'chunk', id, ackWanted: wanted === 1, index, count, length, digest, bytes });
};

const readAck = (datagram: Uint8Array): E.Either<DatagramDrop, Frame> => {
  const at = frameHeaderBytes;
  const bitmapAt = at + ackHeaderBytes;
  if (datagram.length < bitmapAt || datagram.length > bitmapAt + ackBitmapBytesMax) return drops.droppedMalformed;
  const bitmap = new Uint8Array(datagram.buffer, datagram.byteOffset + bitmapAt, datagram.length - bitmapAt);
  const status = ackStatuses[datagram[at + 12] as number];
  if (status === undefined || bitmap.at(-1) === 0) return drops.droppedMalformed;
  if (status !== 'partial' && bitmap.length > 0) return drops.droppedMalformed;
  const id = uint16(datagram, at) * 2 ** 32 + uint32(datagram, at + 2);
  const assembly = uint16(datagram, at + 6) * 2 ** 32 + uint32(datagram, at + 8);
  return E.right({ tag: 'ack', id, assembly, status, missing: uint32(datagram, at + 13), bitmap });
};

/**
 * Reads a datagram of any bytes, the cheapest checks first; never throws. `Left` names the counter of what was wrong.
 * A bundle of more than `messagesMax` messages is refused.
 */
export const readFrame = (
  datagram: Uint8Array,
  clusterId: number,
  messagesMax: number,
): E.Either<DatagramDrop, Frame> => {
  if (datagram.length <= frameHeaderBytes) return drops.droppedTooShort;
  if (uint16(datagram, 0) !== magic) return drops.droppedMagic;
  if (datagram[2] !== wireVersion) return drops.droppedVersion;
  if (uint32(datagram, 4) !== clusterId) return drops.droppedCluster;
  const kind = datagram[3];
  if (kind === undefined || kind < bundleKind || kind > asideKind) return drops.droppedKind;
  if (checksum(datagram, clusterId, kind) !== uint32(datagram, 8)) return drops.droppedChecksum;
  if (kind === bundleKind) return readBundle(datagram, messagesMax);
  if (kind === asideKind) return E.right({ tag: 'aside', message: datagram.subarray(frameHeaderBytes) });
  return kind === chunkKind ? readChunk(datagram) : readAck(datagram);
};

const seal = (datagram: Buffer, head: FrameHead, kind: number): Buffer => {
  datagram.set(head);
  datagram[3] = kind;
  datagram.writeUInt32BE(checksum(datagram, uint32(head, 4), kind), 8);
  return datagram;
};

/**
 * Writes messages `from` (inclusive) to `to` (exclusive) in one datagram, copying each once. `bodyBytes` is what they
 * take, headers included.
 */
export const writeBundle = (
  messages: readonly Uint8Array[],
  from: number,
  to: number,
  bodyBytes: number,
  head: FrameHead,
): Buffer => {
  const datagram = Buffer.allocUnsafe(frameHeaderBytes + bodyBytes);
  let at = frameHeaderBytes;
  for (let i = from; i < to; i++) {
    const message = messages[i] as Uint8Array;
    at = datagram.writeUInt32BE(message.length, at);
    datagram.set(message, at);
    at += message.length;
  }
  return seal(datagram, head, bundleKind);
};

/** Writes one chunk as a datagram. */
export const writeChunk = (chunk: Omit<Chunk, 'tag'>, head: FrameHead): Buffer => {
  const datagram = Buffer.allocUnsafe(chunkFrameBytes + chunk.bytes.length);
  const at = datagram.writeUIntBE(chunk.id, frameHeaderBytes, 6);
  datagram[at] = chunk.ackWanted ? 1 : 0;
  datagram.writeUInt32BE(chunk.index, at + 1);
  datagram.writeUInt32BE(chunk.count, at + 5);
  datagram.writeUInt32BE(chunk.length, at + 9);
  datagram.writeUInt32BE(chunk.digest, at + 13);
  datagram.set(chunk.bytes, chunkFrameBytes);
  return seal(datagram, head, chunkKind);
};

/** Writes an ack as a datagram. */
export const writeAck = (ack: Omit<Ack, 'tag'>, head: FrameHead): Buffer => {
  const datagram = Buffer.allocUnsafe(frameHeaderBytes + ackHeaderBytes + ack.bitmap.length);
  const at = datagram.writeUIntBE(ack.assembly, datagram.writeUIntBE(ack.id, frameHeaderBytes, 6), 6);
  datagram[at] = ackStatuses.indexOf(ack.status);
  datagram.writeUInt32BE(ack.missing, at + 1);
  datagram.set(ack.bitmap, at + 5);
  return seal(datagram, head, ackKind);
};

/** Writes one message about who takes part as a datagram. */
export const writeAside = (message: Uint8Array, head: FrameHead): Buffer => {
  const datagram = Buffer.allocUnsafe(frameHeaderBytes + message.length);
  datagram.set(message, frameHeaderBytes);
  return seal(datagram, head, asideKind);
};
