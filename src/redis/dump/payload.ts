/** The payload of DUMP and RESTORE: a type byte, a value in RDB format, the RDB version, and a checksum. */
import { errorReply, type Reply } from '../resp-reply.js';
import { crc64 } from './crc64.js';
import { decompress } from './lzf.js';

const stringType = 0;
const checksumBytes = 8;
const footerBytes = 2 + checksumBytes;

/** Redis refuses versions above its own. This is the first one that had DUMP. */
const writtenVersion = 6;

/** The first byte of a length or a string, unless it is a length of 6 or 14 bits. */
const markers = { length32: 0x80, length64: 0x81, int8: 0xc0, int32: 0xc2, compressed: 0xc3 } as const;

/** No store can be configured for longer values. */
const decompressedBytesMax = 16 * 2 ** 20;

const otherTypes: Readonly<Record<string, readonly number[]>> = {
  'a list': [1, 10, 14, 18],
  'a set': [2, 11, 20],
  'a sorted set (zset)': [3, 5, 12, 17],
  'a hash': [4, 9, 13, 16, 22, 23, 24, 25],
  'a module value': [6, 7],
  'a stream': [15, 19, 21, 26, 27],
  'an array': [28],
};

const wrongChecksum = errorReply('ERR DUMP payload version or checksum are wrong');
const badFormat = errorReply('ERR Bad data format');

const wrongType = (type: number): Reply => {
  const name = Object.keys(otherTypes).find((each) => otherTypes[each]?.includes(type)) ?? `the RDB type ${type}`;
  return errorReply(`ERR the payload holds ${name}, but only strings are supported. Select keys with SCAN TYPE string`);
};

/** A length, and the bytes that follow it. */
interface Prefixed {
  readonly length: number;
  readonly rest: Buffer;
}

const readLength = (bytes: Buffer): Prefixed | undefined => {
  const first = bytes[0];
  if (first === undefined) return undefined;
  if (first < 0x40) return { length: first, rest: bytes.subarray(1) };
  if (first < 0x80 && bytes.length >= 2) return { length: bytes.readUInt16BE() & 0x3fff, rest: bytes.subarray(2) };
  if (first === markers.length32 && bytes.length >= 5)
    return { length: bytes.readUInt32BE(1), rest: bytes.subarray(5) };
  if (first !== markers.length64 || bytes.length < 9) return undefined;
  return { length: Number(bytes.readBigUInt64BE(1)), rest: bytes.subarray(9) };
};

const lengthBytes = (length: number): readonly number[] => {
  if (length < 0x40) return [length];
  if (length < 0x4000) return [0x40 | (length >> 8), length & 0xff];
  return [markers.length32, ...[24, 16, 8, 0].map((shift) => (length >>> shift) & 0xff)];
};

const viewOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

const bodyOf = (payload: Uint8Array): Buffer => viewOf(payload).subarray(1, -footerBytes);

/** The original length and the data of a compressed string. */
const compressedIn = (body: Buffer): Prefixed | undefined => {
  const stored = body[0] === markers.compressed ? readLength(body.subarray(1)) : undefined;
  const original = stored && readLength(stored.rest);
  return original?.rest.length === stored?.length ? original : undefined;
};

const stringIn = (body: Buffer): Uint8Array | Reply => {
  const first = body[0] ?? 0;
  if (first >= markers.int8 && first <= markers.int32) {
    const width = 1 << (first - markers.int8);
    return body.length === 1 + width ? new TextEncoder().encode(String(body.readIntLE(1, width))) : badFormat;
  }
  const plain = readLength(body);
  if (plain !== undefined) return plain.length === plain.rest.length ? plain.rest : badFormat;
  const compressed = compressedIn(body);
  if (compressed === undefined) return badFormat;
  if (compressed.length > decompressedBytesMax)
    return errorReply(`ERR VALUE_TOO_LARGE: the value is longer than the limit of ${decompressedBytesMax} bytes`);
  return decompress(compressed.rest, compressed.length) ?? badFormat;
};

/** The declared length of a compressed string, which bounds what `decodePayload` allocates; 0 for other payloads. */
export const decompressedBytes = (payload: Uint8Array): number =>
  payload[0] === stringType ? (compressedIn(bodyOf(payload))?.length ?? 0) : 0;

/**
 * The string in a payload, which may be a view of it, or an error. The version is ignored: Redis and Valkey number
 * theirs separately, and a new encoding gets a new type or marker, which is refused.
 */
export const decodePayload = (payload: Uint8Array): Uint8Array | Reply => {
  if (payload.length < footerBytes) return wrongChecksum;
  const end = payload.length - checksumBytes;
  if (crc64(payload.subarray(0, end)) !== viewOf(payload).readBigUInt64LE(end)) return wrongChecksum;
  if (payload.length === footerBytes) return badFormat;
  return payload[0] === stringType ? stringIn(bodyOf(payload)) : wrongType(payload[0] as number);
};

/** The uncompressed payload of a string. */
export const encodePayload = (value: Uint8Array): Uint8Array => {
  const head = [stringType, ...lengthBytes(value.length)];
  const payload = Buffer.alloc(head.length + value.length + footerBytes);
  payload.set(head);
  payload.set(value, head.length);
  const end = payload.writeUInt16LE(writtenVersion, payload.length - footerBytes);
  payload.writeBigUInt64LE(crc64(payload.subarray(0, end)), end);
  return payload;
};
