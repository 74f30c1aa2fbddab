/** Scans a damaged journal for `durable` marks, which show how much of it had been synced. */
import { crc32 } from 'node:zlib';
import type { Disk } from '../disk.js';
import { blockHeaderBytes, blockKinds, digestBytes, digestOf } from './format.js';

/** The size of a mark and the digest before it, excluding the mark's body. */
const markBytes = digestBytes + blockHeaderBytes + digestBytes;

/**
 * Returns the highest block number that a `durable` mark after `offset` declares synced, or `undefined` if there is no
 * such mark. Finds marks even amid corrupt data. If `salt` is given, only marks with that salt count. Throws OS errors.
 */
export const durableBlocks = (disk: Disk, path: string, offset: number, salt?: string): number | undefined => {
  const file = disk.open(path, 'r');
  // Start one digest earlier, because verifying a mark needs the digest that precedes it.
  const from = Math.max(0, offset - digestBytes);
  try {
    const bytes = Buffer.alloc(Math.max(0, disk.size(file) - from));
    let length = 0;
    for (let read = 1; read > 0; length += read)
      read = disk.read(file, bytes, length, bytes.length - length, from + length);
    let block: number | undefined;
    for (let at = 0; at + markBytes <= length; at++) {
      // A cheap filter: a mark's header starts with a small body length, followed by its kind.
      const header = at + digestBytes;
      if (bytes[header + 4] !== blockKinds.durable || bytes.readUIntBE(header, 3) !== 0) continue;
      const mark = bytes.subarray(at, at + markBytes + bytes.readUInt32BE(header));
      if (isMark(mark, salt)) block = Math.max(block ?? 0, bytes.readUIntBE(header + 11, 6));
    }
    return block;
  } finally {
    disk.close(file);
  }
};

/** Whether `bytes` hold the previous digest and an intact block whose body is `salt`, if that is given. */
const isMark = (bytes: Buffer, salt: string | undefined): boolean => {
  const header = bytes.subarray(digestBytes, digestBytes + blockHeaderBytes);
  const end = bytes.length - digestBytes;
  if (salt !== undefined && bytes.toString('utf8', digestBytes + blockHeaderBytes, end) !== salt) return false;
  if (crc32(header.subarray(0, -4)) !== header.readUInt32BE(blockHeaderBytes - 4)) return false;
  return digestOf(bytes.subarray(0, end)).equals(bytes.subarray(end));
};
