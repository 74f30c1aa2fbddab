/** The bytes of one file of a journal, block by block, as they come: the file may still grow. */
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

/** A block whose bytes are all there. Nothing but its header's checksum was checked. */
export interface RawBlock {
  readonly kind: number;
  readonly number: number;
  readonly step: number;
  /** Where the block begins in its file. */
  readonly offset: number;
  /** The digest before it, the block, and its digest: never written to again. */
  readonly bytes: Buffer;
}

/**
 * What comes next: a block; nothing yet, in the middle of a block or not; or bytes that are no block. Zeros up to the
 * end of a durable node's file are nothing yet: it writes them ahead.
 */
export type NextBlock = RawBlock | 'end' | 'torn' | 'garbled';

/** One file that is read from its start. */
export class BlockBytes {
  readonly path: string;
  /** Of the header: empty where that has none, `undefined` where it could not be read. */
  salt: string | undefined;
  readonly #disk: Disk;
  readonly #file: number;
  /** Unread bytes, from `#at`; the digest before them stands right before. */
  #buffer: Buffer = Buffer.alloc(0);
  #at = 0;
  /** Where `#buffer` begins in the file. */
  #offset = 0;
  /** Where in the file `next` began last. */
  #lastOffset = 0;

  /** Opens the file; throws what the system says. */
  constructor(path: string, disk: Disk = systemDisk) {
    this.path = path;
    this.#disk = disk;
    this.#file = disk.open(path, 'r');
  }

  /** Where the next block begins in the file. */
  get offset(): number {
    return this.#offset + this.#at;
  }

  /** The header, with which reading begins. */
  header(): E.Either<HeaderFault, ReadHeader> {
    this.#have(headerBytesMax);
    const header = decodeHeader(this.#buffer);
    if (E.isLeft(header)) return header;
    this.#at = header.right.length;
    this.salt = header.right.header.salt ?? '';
    return header;
  }

  /** `isOver`: the last block said that none follows, so that a few zeros are not the beginning of one. */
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

  /** Whether the block that `next` gave last, or what stood in the place of a block's header, is another by now. */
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

  /** Up to `length` bytes of the file as it is now, behind a copy of `before`. */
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

  /** Whether `bytes` are there, read from the file if need be. */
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
