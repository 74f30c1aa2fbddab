/**
 * The difference between two states as bytes, for the log (src/FORMATS.md, "Patches"). Unlike the patches of patch.ts,
 * these depend on which parts the states share, so equal pairs of states can give different bytes.
 */
import { crc32 } from 'node:zlib';
import { Packr } from 'msgpackr';
// The native decoder returns slices of larger strings, so one key would keep the memory of its whole block.
import { Unpackr } from 'msgpackr/unpack-no-eval';
import { PatchReader } from './encoded-patch/read.js';
import { instructionsFor } from './encoded-patch/write.js';
import { TokenReader, TokenWriter } from './value-tokens.js';

const formatVersion = 1;

/** A block ends once its tokens exceed this size, so that a large patch never exists as one list of tokens. */
const blockBytes = 1 << 16;
const lengthBytes = 3;
const checksumBytes = 4;

const packr = new Packr({ useRecords: false });
const unpackr = new Unpackr({ useRecords: false });

/** A patch is damaged, has an unknown version, or was made for another state. */
export class InvalidPatch extends Error {
  override readonly name = 'InvalidPatch';
}

/**
 * The bytes with which `applyPatch` makes `after` from `before`. They are empty if nothing has changed.
 * Parts that both share cost nothing. Throws an `UnsupportedValue` if a new part cannot be stored.
 */
export const encodePatch = (before: unknown, after: unknown): Uint8Array => {
  const instructions = instructionsFor(before, after);
  if (instructions.length === 0) return new Uint8Array(0);
  const writer = new TokenWriter([instructions].values(), { isExact: true });
  const blocks: Uint8Array[] = [];
  while (!writer.isDone) {
    const tokens = writer.take(blockBytes);
    if (tokens.length > 0) blocks.push(packr.pack(tokens));
  }
  const bytes = Buffer.allocUnsafe(blocks.reduce((sum, { length }) => sum + lengthBytes + length, 1 + checksumBytes));
  let at = bytes.writeUInt8(formatVersion);
  for (const block of blocks) {
    at = bytes.writeUIntBE(block.length, at, lengthBytes);
    bytes.set(block, at);
    at += block.length;
  }
  bytes.writeUInt32BE(crc32(bytes.subarray(0, at)), at);
  return bytes;
};

const readBlocks = (before: unknown, blocks: Buffer): unknown => {
  let at = 0;
  const nextBlock = (): readonly unknown[] => {
    const start = at + lengthBytes;
    at = start > blocks.length ? start : start + blocks.readUIntBE(at, lengthBytes);
    if (at > blocks.length) throw new SyntaxError('it ends early');
    const tokens: unknown = unpackr.unpack(blocks.subarray(start, at));
    if (!Array.isArray(tokens)) throw new SyntaxError('a block is not a list');
    return tokens;
  };
  const tokens = new TokenReader(nextBlock, blocks.length);
  const after = new PatchReader(tokens).read(before);
  if (!tokens.isAtBlockEnd || at < blocks.length) throw new SyntaxError('data follows its end');
  return after;
};

/**
 * The state for which `encodePatch` made `bytes`. It shares the unchanged parts with `before`, and no memory with
 * `bytes`. Its new parts are not frozen, and a checkpoint keeps their holes and missing prototypes. As after a reload,
 * an object that was stored in two places becomes two copies. Throws an `InvalidPatch`.
 */
export const applyPatch = (before: unknown, bytes: Uint8Array): unknown => {
  if (bytes.length === 0) return before;
  if (bytes[0] !== formatVersion)
    throw new InvalidPatch(
      `the patch has format version ${bytes[0]}, but this release reads version ${formatVersion}: it is damaged, or needs a later release`,
    );
  const patch = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const end = patch.length - checksumBytes;
  // The checksum comes first, because a damaged count could make the decoder allocate gigabytes.
  if (end < 1 || crc32(patch.subarray(0, end)) !== patch.readUInt32BE(end))
    throw new InvalidPatch(`the patch of ${patch.length} bytes is damaged: its checksum is wrong`);
  try {
    return readBlocks(before, patch.subarray(1, end));
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new InvalidPatch(`the patch is damaged, or was made for another state: ${why}`, { cause });
  }
};
