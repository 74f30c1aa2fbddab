/** What a damaged journal still says of its own past. */
import { crc32 } from 'node:zlib';
import type { Disk } from '../disk.js';
import { blockHeaderBytes, blockKinds, digestBytes, digestOf } from './format.js';

/** Without its body. */
const markBytes = digestBytes + blockHeaderBytes + digestBytes;

/**
 * The last block of which a journal's file says, behind `offset`, that it was on the disk; `undefined` where it says
 * so of none, and not of its header. Marks are found whatever stands around them: those with this `salt`, or all
 * where it is not known. Throws the system's error.
 */
export const durableBlocks = (disk: Disk, path: string, offset: number, salt?: string): number | undefined => {
  const file = disk.open(path, 'r');
  // The digest before a block belongs to what stands in front of it.
  const from = Math.max(0, offset - digestBytes);
  try {
    const bytes = Buffer.alloc(Math.max(0, disk.size(file) - from));
    let length = 0;
    for (let read = 1; read > 0; length += read)
      read = disk.read(file, bytes, length, bytes.length - length, from + length);
    let block: number | undefined;
    for (let at = 0; at + markBytes <= length; at++) {
      // A short body, and then the kind: hardly anything else looks like this.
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

/** Whether the bytes are a block with this salt, as its node wrote it: the digest before it, its header, its digest. */
const isMark = (bytes: Buffer, salt: string | undefined): boolean => {
  const header = bytes.subarray(digestBytes, digestBytes + blockHeaderBytes);
  const end = bytes.length - digestBytes;
  if (salt !== undefined && bytes.toString('utf8', digestBytes + blockHeaderBytes, end) !== salt) return false;
  if (crc32(header.subarray(0, -4)) !== header.readUInt32BE(blockHeaderBytes - 4)) return false;
  return digestOf(bytes.subarray(0, end)).equals(bytes.subarray(end));
};
