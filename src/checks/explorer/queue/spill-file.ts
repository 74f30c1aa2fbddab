/** Temporary storage for blocks of bytes, each of which is read once. */
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The queue cannot use the disk. The message is one sentence for the user. */
export class SpillFailure extends Error {
  override readonly name = 'SpillFailure';

  constructor(cause: unknown) {
    const { code, message } = cause as NodeJS.ErrnoException;
    super(
      `the queue of states cannot be stored in ${tmpdir()} (${code ?? message}); free some space there, or set TMPDIR to another directory`,
      { cause },
    );
  }
}

/** A file's space is freed when its last block is read, so the blocks are spread over several files. */
const segmentBytesMax = 2 ** 28;

interface Segment {
  readonly descriptor: number;
  bytes: number;
  unread: number;
}

/** The location of a stored block. */
export interface Extent {
  readonly segment: Segment;
  readonly position: number;
  readonly length: number;
}

/** Its files are unlinked as soon as they are open, so that even a killed process leaves none behind. */
export class SpillFile {
  #segments: Segment[] = [];

  /** Throws a `SpillFailure`. */
  write(bytes: Uint8Array): Extent {
    try {
      const last = this.#segments.at(-1);
      const segment = last !== undefined && last.bytes < segmentBytesMax ? last : this.#open();
      const [position, length] = [segment.bytes, bytes.length];
      for (let at = 0; at < length;) at += writeSync(segment.descriptor, bytes, at, length - at, position + at);
      segment.bytes += length;
      segment.unread++;
      return { segment, position, length };
    } catch (error) {
      throw new SpillFailure(error);
    }
  }

  /** Reads a block and releases it. Throws a `SpillFailure`. */
  take({ segment, position, length }: Extent): Uint8Array {
    const bytes = new Uint8Array(length);
    try {
      for (let at = 0; at < length;) {
        const count = readSync(segment.descriptor, bytes, at, length - at, position + at);
        if (count === 0) throw new Error('its file was truncated');
        at += count;
      }
      if (--segment.unread === 0) {
        this.#segments = this.#segments.filter((other) => other !== segment);
        closeSync(segment.descriptor);
      }
      return bytes;
    } catch (error) {
      throw new SpillFailure(error);
    }
  }

  /** Releases all blocks. */
  close(): void {
    for (const { descriptor } of this.#segments.splice(0)) closeSync(descriptor);
  }

  #open(): Segment {
    const path = join(tmpdir(), `ironkeel-queue-${randomUUID()}`);
    const segment = { descriptor: openSync(path, 'wx+', 0o600), bytes: 0, unread: 0 };
    this.#segments.push(segment);
    unlinkSync(path);
    return segment;
  }
}
