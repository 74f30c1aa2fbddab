/**
 * The frame format of a datagram, by byte offset. All numbers are big-endian.
 *
 *     0  magic 'IK'    2  wire version    3  kind    4  checksum of the cluster name    8  checksum of all that follows
 *     12  sender: protocol version (u32), cluster ID (u64), incarnation ID (u64)    32  body
 *
 *     bundle: messages, each as its length (u32) and its bytes
 *     chunk:  message ID (u48), ack wanted (u8: 0 or 1), index (u32), count (u32),
 *             length (u32) and checksum (u32) of the whole message, payload
 *     ack:    message ID (u48), reassembly attempt (u48), status (u8), index of the first missing chunk (u32),
 *             a bitmap of the chunks received after it, without trailing zero bytes
 *     aside:  one control-channel message, such as for bootstrap, which is accepted with any cluster ID
 *
 * A client's incarnation ID is always 0. Its other two sender fields are 0 until it adopts those of a server.
 * A frame has no source address. That comes from the socket, a host name's envelope or a relay message.
 */
import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { E } from '../spec/prelude.js';
import { putUint32, putUint48, uint16At, uint32At } from './big-endian.js';
import { checksumOf } from './checksum.js';
import type { DatagramDrop } from './counters.js';

/** The first two bytes of every datagram. */
export const magic = 0x494b;

/**
 * This build's wire version. Datagrams of every future version must still start with `magic` and their version, so that
 * incompatible nodes can report why they cannot communicate.
 */
export const wireVersion = 3;

/** Bytes of the shortest datagram of any version. */
const shortestBytes = 8;

/** The wire version of an untrusted datagram, if it has our magic and a version other than this build's. */
export const otherVersionIn = (datagram: Uint8Array): number | undefined => {
  const isOurs = datagram.length >= shortestBytes && uint16At(datagram, 0) === magic;
  return isOurs && datagram[2] !== wireVersion ? datagram[2] : undefined;
};
const bundleKind = 1;
const chunkKind = 2;
const ackKind = 3;
const controlKind = 4;

/** The offset at which a frame's checksummed part starts. */
const checkedFrom = 12;

/** The offset of a frame's body. */
export const frameHeaderBytes = 32;

/** The size of the sender's incarnation ID, which is the header's last field. */
const incarnationBytes = 8;

/** The overhead of each message in a bundle. */
export const bundledMessageHeaderBytes = 4;

const chunkHeaderBytes = 23;
const ackHeaderBytes = 17;

/** The overhead of a chunk. The rest of its datagram is payload. */
export const chunkFrameBytes = frameHeaderBytes + chunkHeaderBytes;

/** The size limit of an ack's bitmap, so that an ack fits the smallest datagram size. */
export const ackBitmapBytesMax = 128;

/** The limit of UDP over IPv4. */
export const datagramBytesLimit = 65_507;

/** Message ids are below this. */
export const messageIdSpan = 2 ** 48;

/** A piece of a message that exceeds a datagram. All but the last have the size `chunkSizeOf(length, count)`. */
export interface Chunk {
  readonly tag: 'chunk';
  readonly id: number;
  /** Whether the receiver should reply with an ack. */
  readonly ackWanted: boolean;
  readonly index: number;
  readonly count: number;
  /** The size of the whole message. `digest` is its CRC-32. */
  readonly length: number;
  readonly digest: number;
  readonly bytes: Uint8Array;
}

const ackStatuses = ['partial', 'complete', 'refused'] as const;

/** A receiver's report of the chunks that it has. It replies to a chunk, and is never acknowledged itself. */
export interface Ack {
  readonly tag: 'ack';
  readonly id: number;
  /** Identifies the receiver's reassembly attempt. A new attempt starts with no chunks. */
  readonly assembly: number;
  /** `complete` if the message arrived, or `refused` if it exceeds the receiver's limits. Neither has a bitmap. */
  readonly status: (typeof ackStatuses)[number];
  /** The first chunk that is missing. */
  readonly missing: number;
  /** Bit k (of byte k >> 3, lowest first) says whether chunk `missing + 1 + k` is held; the last byte is not 0. */
  readonly bitmap: Uint8Array;
}

/** The content of a datagram. Its byte strings are views of the datagram. */
export type Frame =
  | { readonly tag: 'bundle'; readonly messages: readonly Uint8Array[] }
  | { readonly tag: 'aside'; readonly message: Uint8Array }
  | Chunk
  | Ack;

/** A sender's identity: the agreed protocol version, the cluster ID (`birth`) and its incarnation ID (`life`). */
export interface Speaker {
  /** Below 2^32. */
  readonly configuration: number;
  readonly birth: number;
  readonly life: number;
}

/** The identity of a sender that has no cluster ID yet, such as a new client. */
export const outsider: Speaker = { configuration: 0, birth: 0, life: 0 };

/** The header that all frames of a sender share, apart from kind and checksum. It must not be modified. */
export type FrameHead = Buffer;

/** The checksum of the cluster name. Every frame carries it, so that clusters on one network ignore each other. */
export const clusterIdOf = (clusterName: string): number => crc32(clusterName);

/** The size of every chunk but the last, which holds the remainder. */
export const chunkSizeOf = (length: number, count: number): number => Math.ceil(length / count);

/** Builds the header template for a sender's frames. */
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

/** Whether a datagram that `readFrame` accepted has the same sender identity as `head`. */
export const isSpokenBy = (datagram: Uint8Array, head: FrameHead): boolean => isAlike(datagram, head, frameHeaderBytes);

/** Like `isSpokenBy`, but ignores the incarnation ID. */
export const isSpokenIn = (datagram: Uint8Array, head: FrameHead): boolean =>
  isAlike(datagram, head, frameHeaderBytes - incarnationBytes);

/** The sender identity in a datagram that `readFrame` accepted. Numbers beyond the safe integers are rounded. */
export const speakerIn = (datagram: Uint8Array): Speaker => {
  const uint64 = (at: number): number => uint32At(datagram, at) * 2 ** 32 + uint32At(datagram, at + 4);
  return {
    configuration: uint32At(datagram, checkedFrom),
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

const readBundle = (datagram: Uint8Array, messagesMax: number): E.Either<DatagramDrop, Frame> => {
  const messages: Uint8Array[] = [];
  let at = frameHeaderBytes;
  while (at < datagram.length) {
    if (at + bundledMessageHeaderBytes > datagram.length) return drops.droppedMalformed;
    const length = uint32At(datagram, at);
    at += bundledMessageHeaderBytes;
    // Reject empty messages, or a single datagram could hold very many.
    if (length === 0 || length > datagram.length - at) return drops.droppedMalformed;
    if (messages.length === messagesMax) return drops.droppedTooMany;
    const message = new Uint8Array(datagram.buffer, datagram.byteOffset + at, length);
    // Fast path for a single message: pushing to an empty array would allocate 17 slots.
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
  const id = uint16At(datagram, at) * 2 ** 32 + uint32At(datagram, at + 2);
  const wanted = datagram[at + 6] as number;
  const index = uint32At(datagram, at + 7);
  const count = uint32At(datagram, at + 11);
  const length = uint32At(datagram, at + 15);
  const digest = uint32At(datagram, at + 19);
  const bytes = new Uint8Array(
    datagram.buffer,
    datagram.byteOffset + chunkFrameBytes,
    datagram.length - chunkFrameBytes,
  );
  if (wanted > 1 || count < 2 || index >= count) return drops.droppedMalformed;
  // The index alone determines a chunk's offset and size, so chunks cannot overlap or misstate the length.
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
  const id = uint16At(datagram, at) * 2 ** 32 + uint32At(datagram, at + 2);
  const assembly = uint16At(datagram, at + 6) * 2 ** 32 + uint32At(datagram, at + 8);
  return E.right({ tag: 'ack', id, assembly, status, missing: uint32At(datagram, at + 13), bitmap });
};

/**
 * Parses an untrusted datagram, with the cheapest checks first, and never throws. `Left` names the drop counter.
 * Rejects a bundle of more than `messagesMax` messages.
 */
export const readFrame = (
  datagram: Uint8Array,
  clusterId: number,
  messagesMax: number,
): E.Either<DatagramDrop, Frame> => {
  if (datagram.length <= frameHeaderBytes) return drops.droppedTooShort;
  if (uint16At(datagram, 0) !== magic) return drops.droppedMagic;
  if (datagram[2] !== wireVersion) return drops.droppedVersion;
  if (uint32At(datagram, 4) !== clusterId) return drops.droppedCluster;
  const kind = datagram[3];
  if (kind === undefined || kind < bundleKind || kind > controlKind) return drops.droppedKind;
  if (checksum(datagram, clusterId, kind) !== uint32At(datagram, 8)) return drops.droppedChecksum;
  if (kind === bundleKind) return readBundle(datagram, messagesMax);
  if (kind === controlKind) return E.right({ tag: 'aside', message: datagram.subarray(frameHeaderBytes) });
  return kind === chunkKind ? readChunk(datagram) : readAck(datagram);
};

const seal = (datagram: Buffer, head: FrameHead, kind: number): Buffer => {
  datagram.set(head);
  datagram[3] = kind;
  putUint32(datagram, 8, checksum(datagram, uint32At(head, 4), kind));
  return datagram;
};

/** Bundles the messages from index `from` up to `to` in a datagram. `bodyBytes` is their size, including headers. */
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
    at = putUint32(datagram, at, message.length);
    datagram.set(message, at);
    at += message.length;
  }
  return seal(datagram, head, bundleKind);
};

/** Writes one chunk as a datagram. */
export const writeChunk = (chunk: Omit<Chunk, 'tag'>, head: FrameHead): Buffer => {
  const datagram = Buffer.allocUnsafe(chunkFrameBytes + chunk.bytes.length);
  const at = putUint48(datagram, frameHeaderBytes, chunk.id);
  datagram[at] = chunk.ackWanted ? 1 : 0;
  putUint32(datagram, at + 1, chunk.index);
  putUint32(datagram, at + 5, chunk.count);
  putUint32(datagram, at + 9, chunk.length);
  putUint32(datagram, at + 13, chunk.digest);
  datagram.set(chunk.bytes, chunkFrameBytes);
  return seal(datagram, head, chunkKind);
};

/** Writes an ack as a datagram. */
export const writeAck = (ack: Omit<Ack, 'tag'>, head: FrameHead): Buffer => {
  const datagram = Buffer.allocUnsafe(frameHeaderBytes + ackHeaderBytes + ack.bitmap.length);
  const at = putUint48(datagram, putUint48(datagram, frameHeaderBytes, ack.id), ack.assembly);
  datagram[at] = ackStatuses.indexOf(ack.status);
  putUint32(datagram, at + 1, ack.missing);
  datagram.set(ack.bitmap, at + 5);
  return seal(datagram, head, ackKind);
};

/** Writes a control-channel message as a datagram. */
export const writeControl = (message: Uint8Array, head: FrameHead): Buffer => {
  const datagram = Buffer.allocUnsafe(frameHeaderBytes + message.length);
  datagram.set(message, frameHeaderBytes);
  return seal(datagram, head, controlKind);
};
