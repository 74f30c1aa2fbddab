/** Reads raw blocks from a journal file, which may still be growing. */
import { crc32 } from 'node:zlib';
import { E } from '../../spec/prelude.js';
import { type Disk, systemDisk } from '../disk.js';
import {
  blockHeaderBytes,
  bodyBytesMax,
  decodeHeader,
  digestBytes,
  type HeaderFault,
  headerBytesMax,
  type ReadHeader,
} from './format.js';

const chunkBytes = 1024 * 1024;

/** A complete block. Only its header checksum has been verified. */
export interface RawBlock {
  readonly kind: number;
  readonly number: number;
  readonly step: number;
  /** The block's offset in its file. */
  readonly offset: number;
  /** The previous digest, the block, and the block's digest. These bytes are never overwritten. */
  readonly bytes: Buffer;
}

/**
 * The result of a read: a block, no more data yet (`end`), a partial block (`torn`), or an invalid block header
 * (`garbled`). Trailing zeros in a WAL file count as `end`, because the node preallocates them.
 */
export type NextBlock = RawBlock | 'end' | 'torn' | 'garbled';

/** A sequential reader of a single file. */
export class BlockBytes {
  readonly path: string;
  /** The header's salt: empty if it has none, and `undefined` until a valid header has been read. */
  salt: string | undefined;
  readonly #disk: Disk;
  readonly #file: number;
  /** Unread bytes start at `#at`, directly after the previous digest. */
  #buffer: Buffer = Buffer.alloc(0);
  #at = 0;
  /** The file offset of `#buffer`. */
  #offset = 0;
  /** The file offset at which the last call to `next` started. */
  #lastOffset = 0;

  /** Opens the file. Throws OS errors. */
  constructor(path: string, disk: Disk = systemDisk) {
    this.path = path;
    this.#disk = disk;
    this.#file = disk.open(path, 'r');
  }

  /** The file offset of the next block. */
  get offset(): number {
    return this.#offset + this.#at;
  }

  /** Reads the file header. Call it before `next`. */
  header(): E.Either<HeaderFault, ReadHeader> {
    this.#have(headerBytesMax);
    const header = decodeHeader(this.#buffer);
    if (E.isLeft(header)) return header;
    this.#at = header.right.length;
    this.salt = header.right.header.salt ?? '';
    return header;
  }

  /** Set `isOver` if the last block closed the file, so that a few trailing zeros are not taken for a torn block. */
  next(isOver: boolean): NextBlock {
    this.#lastOffset = this.offset;
    if (!this.#have(blockHeaderBytes))
      return this.#at === this.#buffer.length || (isOver && this.#isRestBlank()) ? 'end' : 'torn';
    const at = this.#at;
    const checked = at + blockHeaderBytes - 4;
    if (crc32(this.#buffer.subarray(at, checked)) !== this.#buffer.readUInt32BE(checked))
      return this.#isRestBlank() ? 'end' : 'garbled';
    const bodyBytes = this.#buffer.readUInt32BE(at);
    if (bodyBytes >= bodyBytesMax) return 'garbled';
    const length = blockHeaderBytes + bodyBytes + digestBytes;
    if (!this.#have(length)) return 'torn';
    const offset = this.offset;
    const from = this.#at;
    this.#at += length;
    const buffer = this.#buffer;
    return {
      kind: buffer[from + 4] as number,
      number: buffer.readUIntBE(from + 5, 6),
      step: buffer.readUIntBE(from + 11, 6),
      offset,
      bytes: buffer.subarray(from - digestBytes, from + length),
    };
  }

  /** Whether the block, or invalid block header, that `next` last read has since changed on disk. */
  get wasOverwritten(): boolean {
    const from = this.#lastOffset - this.#offset;
    const read = this.#buffer.subarray(from, Math.max(this.#at, from + blockHeaderBytes));
    return !read.equals(this.#bytesAt(this.#lastOffset, read.length));
  }

  close(): void {
    this.#disk.close(this.#file);
  }

  #isRestBlank(): boolean {
    if (this.salt === '') return false;
    let rest: Buffer = this.#buffer.subarray(this.#at);
    for (let at = this.offset; rest.length > 0; rest = this.#bytesAt(at, chunkBytes)) {
      if (!rest.equals(Buffer.alloc(rest.length))) return false;
      at += rest.length;
    }
    return true;
  }

  /** Returns a copy of `before`, followed by up to `length` bytes freshly read from the file. */
  #bytesAt(position: number, length: number, before: Uint8Array = new Uint8Array()): Buffer {
    const unread = Math.max(this.#disk.size(this.#file) - position, 0);
    const bytes = Buffer.allocUnsafe(before.length + Math.min(length, unread));
    bytes.set(before);
    let end = before.length;
    while (end < bytes.length) {
      const read = this.#disk.read(this.#file, bytes, end, bytes.length - end, position + end - before.length);
      if (read === 0) break;
      end += read;
    }
    return bytes.subarray(0, end);
  }

  /** Tries to buffer at least `bytes` unread bytes, and returns whether it could. */
  #have(bytes: number): boolean {
    if (this.#buffer.length - this.#at >= bytes) return true;
    const keep = Math.min(this.#at, digestBytes);
    const rest = this.#buffer.subarray(this.#at - keep);
    this.#offset += this.#at - keep;
    this.#at = keep;
    // A new buffer each time: blocks that were handed out are views of the old one.
    this.#buffer = this.#bytesAt(this.#offset + rest.length, Math.max(bytes, chunkBytes), rest);
    return this.#buffer.length - this.#at >= bytes;
  }
}
