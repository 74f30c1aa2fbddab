/**
 * Writes and reads the files of checkpoints and snapshots (src/FORMATS.md). A new file is in MessagePack, and an old
 * one may be in JSON lines. In both encodings, its last line is a digest of everything before it.
 */

import { createHash } from 'node:crypto';
import { type Disk, isSystemError, readInto, writeAll } from '../../host/disk.js';
import { osProblem, type Problem, problemText } from '../../platform/problem.js';
import { currentDigest } from '../../protocol/maps/content-digest.js';
import type { Allocate } from '../../protocol/values/value-tokens.js';
import { E } from '../../spec/prelude.js';
import { BlockReader, blockEncoding, blockPieces, namedEncoding } from './state-blocks.js';
import { addLineEntry, readLines, readValue } from './state-lines.js';
import { type AnyMap, type Front, numbersIn, StateBuilder, shapeOf } from './state-shape.js';

/** How a state file is written. */
export interface WriteOptions {
  /** The path must not exist and is written directly, so a concurrent reader sees a truncated file. */
  readonly isNew?: boolean;
}

/** Serializes `head` and `state` in pieces. */
const piecesOf = (head: unknown, state: unknown, content?: number): Generator<Buffer, Buffer> => {
  const maps: AnyMap[] = [];
  const front = { head, content, shape: shapeOf(state, maps) };
  return blockPieces(front, maps);
};

/** Writes a state to a file in pieces. Any call may throw an I/O error; call `abandon` if it does. */
export class SnapshotWriter {
  readonly #disk: Disk;
  readonly #path: string;
  /** The path being written. */
  readonly #draft: string;
  readonly #pieces: Generator<Buffer, Buffer>;
  readonly #digest = createHash('sha256');
  readonly #file: number;
  /** Bytes written. */
  bytes = 0;

  /** `head` is the file's metadata. `state` must not change during the write. */
  constructor(disk: Disk, path: string, head: unknown, state: unknown, options: WriteOptions = {}, content?: number) {
    const { isNew = false } = options;
    this.#disk = disk;
    this.#path = path;
    this.#draft = isNew ? path : `${path}.draft`;
    this.#pieces = piecesOf(head, state, content);
    this.#file = disk.open(this.#draft, isNew ? 'wx' : 'w');
  }

  /** Writes the next piece, and returns whether more remain. */
  write(): boolean {
    const next = this.#pieces.next();
    this.#append(next.value);
    if (next.done === true) this.#append(Buffer.from(`${this.#digest.digest('hex')}\n`), false);
    return next.done !== true;
  }

  /**
   * Syncs the file, renames it into place, and calls back asynchronously. On failure, `done` gets the error and any
   * previous file is intact. The caller must sync the directory to make the name durable.
   */
  finish(done: (error: unknown) => void): void {
    this.#disk.syncLater(this.#file, (error) => {
      if (error !== null) {
        this.abandon();
        done(error);
        return;
      }
      try {
        this.#place();
      } catch (thrown) {
        done(thrown);
        return;
      }
      done(undefined);
    });
  }

  /** The synchronous form of `finish`. */
  finishNow(): void {
    try {
      this.#disk.sync(this.#file);
    } catch (error) {
      this.abandon();
      throw error;
    }
    this.#place();
  }

  /** Removes the partial file if possible. Ignores I/O errors, because the caller is already handling a failure. */
  abandon(): void {
    try {
      this.#disk.close(this.#file);
      if (this.#disk.exists(this.#draft)) this.#disk.remove(this.#draft);
    } catch (error) {
      if (!isSystemError(error)) throw error;
    }
  }

  #place(): void {
    this.#disk.close(this.#file);
    if (this.#draft !== this.#path) this.#disk.rename(this.#draft, this.#path);
  }

  #append(bytes: Buffer, counts = true): void {
    if (counts) this.#digest.update(bytes);
    this.bytes += bytes.length;
    writeAll(this.#disk, this.#file, bytes, 0, bytes.length);
  }
}

const writeAtOnce = (writer: SnapshotWriter): number => {
  try {
    while (writer.write());
  } catch (error) {
    writer.abandon();
    throw error;
  }
  writer.finishNow();
  return writer.bytes;
};

/** Writes and syncs a whole state, and returns its size. The caller must sync the directory. Throws on I/O errors. */
export const writeSnapshot = (
  disk: Disk,
  path: string,
  head: unknown,
  state: unknown,
  options: WriteOptions = {},
): number => writeAtOnce(new SnapshotWriter(disk, path, head, state, options));

/** Like `writeSnapshot`, for a backup or a restored state. `readSnapshot` then verifies what it loads. */
export const writeVerifiable = (
  disk: Disk,
  path: string,
  head: unknown,
  state: unknown,
  options: WriteOptions = {},
): number => writeAtOnce(new SnapshotWriter(disk, path, head, state, options, currentDigest(state)));

/** The contents of a state file, or `undefined` if they exceed `bytesMax`. */
export const encodeSnapshot = (head: unknown, state: unknown, bytesMax: number): Buffer | undefined => {
  const pieces = piecesOf(head, state);
  const digest = createHash('sha256');
  const copies: Buffer[] = [];
  for (let bytes = 0; ;) {
    const { value, done } = pieces.next();
    bytes += value.length;
    if (bytes > bytesMax) return undefined;
    digest.update(value);
    copies.push(value);
    if (done === true) return Buffer.concat([...copies, Buffer.from(`${digest.digest('hex')}\n`)]);
  }
};

/** The contents of a state file. */
export interface Snapshot {
  readonly head: unknown;
  readonly state: unknown;
  /** The digest of the contents, in hexadecimal. */
  readonly digest: string;
  /** See `BlockReader`. */
  readonly hasLongUtf16Key?: true;
}

/** The error that `readSnapshot` returns for a corrupt file. */
export const damagedSnapshot = 'it is damaged or truncated';

/** The file has the bytes that were written, so the fault is in the code that wrote them or that has read them. */
const differingSnapshot =
  'the state that was read from it differs from the state that was saved, although the file is undamaged. Keep the file, use another snapshot, and report a bug';

/** The exception's text is left out, because it may quote the file. */
const unreadableSnapshot = (error: unknown): string =>
  `this build failed to read it (${error instanceof Error ? error.name : 'an exception'}), although the file is undamaged. Keep the file, and report a bug`;

const outlineDepth = 4;

/** A SHA-256 in hexadecimal, and a newline. */
const digestLineBytes = 65;

const hashedBytes = 1 << 20;

/** An open state file. */
interface OpenFile {
  readonly file: number;
  /** The offset of the last line, and the digest that it claims. */
  readonly end: number;
  readonly digest: string;
  /** The offset of the first block; `undefined` for JSON lines. */
  readonly blocksAt: number | undefined;
}

/** Whether the bytes before the last line have its digest. Parses nothing. */
const isIntact = (disk: Disk, { file, end, digest }: OpenFile): boolean => {
  const bytes = Buffer.allocUnsafe(hashedBytes);
  const hash = createHash('sha256');
  for (let at = 0, read = 1; at < end && read > 0; at += read) {
    read = disk.read(file, bytes, 0, Math.min(bytes.length, end - at), at);
    hash.update(bytes.subarray(0, read));
  }
  return hash.digest('hex') === digest;
};

/** A node sets damaged files aside. That must not happen because of a bug in a reader, which all replicas share. */
const parsing = (
  disk: Disk,
  opened: OpenFile,
  read: (opened: OpenFile) => E.Either<string, Snapshot>,
): E.Either<string, Snapshot> => {
  try {
    return read(opened);
  } catch (error) {
    if (isSystemError(error)) throw error;
    return E.left(isIntact(disk, opened) ? unreadableSnapshot(error) : damagedSnapshot);
  }
};

/** Opens a file for `read`, which may throw. A truncated file is refused before any of it is parsed. */
const reading = (
  disk: Disk,
  path: string,
  read: (opened: OpenFile) => E.Either<string, Snapshot>,
): E.Either<Problem, Snapshot> => {
  try {
    const file = disk.open(path, 'r');
    try {
      const end = disk.size(file) - digestLineBytes;
      const last = readInto(disk, file, Buffer.alloc(digestLineBytes), Math.max(end, 0));
      const digest = /^([0-9a-f]{64})\n$/.exec(last.toString('latin1'))?.[1];
      if (digest === undefined) return E.left(damagedSnapshot);
      const named = namedEncoding(disk, file);
      const opened = { file, end, digest, blocksAt: named?.bytes };
      if (named === undefined || named.encoding === blockEncoding) return parsing(disk, opened, read);
      // A node sets damaged files aside, which must not happen to those of a later release.
      const unknown = `it has encoding ${named.encoding}, and this build reads encodings up to ${blockEncoding}: use the release that wrote it`;
      return E.left(isIntact(disk, opened) ? unknown : damagedSnapshot);
    } finally {
      disk.close(file);
    }
  } catch (error) {
    if (!isSystemError(error)) throw error;
    return E.left(osProblem(error, `it cannot be read (${error.code})`));
  }
};

const readFront = (disk: Disk, { file, end, blocksAt }: OpenFile): Front | undefined => {
  const onBytes = (): void => undefined;
  if (blocksAt !== undefined) return new BlockReader(disk, file, blocksAt, end, onBytes).front();
  let front: Front | undefined;
  const onLine = (line: unknown): void => {
    front = line as Front;
  };
  readLines(disk, file, end, { onBytes, onLine, isDone: () => front !== undefined });
  return front;
};

/**
 * Verifies a whole file without loading its maps. The result's state has only the numbers in the outer fields. The
 * digest comes first, because a damaged or foreign file may be one line that does not fit the memory.
 */
export const readOutline = (disk: Disk, path: string): E.Either<Problem, Snapshot> =>
  reading(disk, path, (opened) => {
    const front = isIntact(disk, opened) ? readFront(disk, opened) : undefined;
    if (front === undefined) return E.left(damagedSnapshot);
    return E.right({ head: front.head, state: numbersIn(front.shape, outlineDepth), digest: opened.digest });
  });

/**
 * Reads a file that `writeSnapshot` wrote. `allocate` provides the memory of short byte strings in maps. `model` is any
 * state of the same system. It shows which maps to load as a `BytesMap` or a `SharedOrderedMap`, which the file does
 * not record. A `Left` is the error text that follows the file's path. The maps at or below the fields `omitted` are
 * left empty.
 */
export const readSnapshot = (
  disk: Disk,
  path: string,
  allocate: Allocate = (length) => new Uint8Array(length),
  model?: unknown,
  omitted: readonly (readonly string[])[] = [],
): E.Either<Problem, Snapshot> =>
  reading(disk, path, ({ file, end, digest, blocksAt }) => {
    const hash = createHash('sha256');
    const onBytes = (bytes: Uint8Array): void => void hash.update(bytes);
    let builder: StateBuilder | undefined;
    let hasLongUtf16Key = false;
    if (blocksAt === undefined) {
      const onLine = (line: unknown): void => {
        if (builder === undefined) builder = new StateBuilder(line as Front, allocate, model, omitted);
        else addLineEntry(builder, line);
      };
      readLines(disk, file, end, { onBytes, onLine });
    } else {
      const blocks = new BlockReader(disk, file, blocksAt, end, onBytes);
      builder = new StateBuilder(blocks.front(), allocate, model, omitted);
      blocks.readMaps(builder);
      hasLongUtf16Key = blocks.hasLongUtf16Key;
    }
    if (builder === undefined || hash.digest('hex') !== digest) return E.left(damagedSnapshot);
    const state = builder.build(blocksAt === undefined ? readValue : (value) => value);
    const { head, content } = builder.front;
    const differs = content !== undefined && builder.skipped.size === 0 && currentDigest(state) !== content;
    return differs
      ? E.left(differingSnapshot)
      : E.right({ head, state, digest, ...(hasLongUtf16Key && { hasLongUtf16Key }) });
  });

/** Like `readSnapshot`, but drops each entry of a map once it is decoded. */
export const scanSnapshot = (disk: Disk, path: string): E.Either<Problem, Snapshot> =>
  readSnapshot(disk, path, undefined, undefined, [[]]);

/** The writer still holds the state, so the memory may lack room for a second copy of a larger one. */
const comparedBytesMax = 16 * 2 ** 20;

/** Why a file of `bytes` that `writeVerifiable` has just written cannot be read; `undefined` if it can. */
export const readBackProblem = (disk: Disk, path: string, bytes: number): string | undefined => {
  const read = bytes <= comparedBytesMax ? readSnapshot(disk, path) : scanSnapshot(disk, path);
  return E.isLeft(read) ? problemText(read.left) : undefined;
};
