/**
 * Writes a running node's journal to disk (docs/lincheck.md). Each step reaches the operating system before its packets
 * are sent, so the journal of a killed node has everything that it sent. The exception is a WAL, which may lack the
 * step of a `settled` reply. A power failure may still lose the tail.
 */

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { putUint32, putUint48 } from '../../network/big-endian.js';
import { checksumOf } from '../../network/checksum.js';
import { endPointText, packEndPoint } from '../../network/codec/packed-endpoint.js';
import { firstConfiguration } from '../../network/incarnation-filter.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { refusalWords } from '../directories.js';
import { type Disk, isSystemError, systemDisk, writeAll } from '../disk.js';
import type { StepEvent, StepRecord } from '../step/step-io.js';
import {
  abridgedBytes,
  actionNumberBytes,
  blockHeaderBytes,
  blockKinds,
  checksumBytes,
  commonDigest,
  digestBytes,
  encodeHeader,
  endPointBytes,
  type JournalIdentity,
  journalFileName,
  noDigest,
  numberedActionsMax,
  portSpan,
  recordChecksum,
  recordHeaderBytes,
  recordKinds,
  stateDigestNumber,
  writeDigest,
} from './format.js';
import { SyncSequence, type SyncSteps } from './sync-sequence.js';

/** Thrown when a journal cannot be written. The message has the path and the OS error. */
export class JournalWriteError extends Error {
  override readonly name = 'JournalWriteError';
}

/** The options of a `JournalWriter`. */
export interface JournalWriterOptions<W> {
  /** Defaults to the real file system. */
  readonly disk?: Disk;
  /** Created if it does not exist. */
  readonly directory: string;
  readonly identity: Omit<JournalIdentity, 'incarnation' | 'configuration'> & { readonly configuration?: number };
  /** Serializes an action record. The result is cached, so a record must not change afterwards. */
  readonly actionText: (action: W) => string;
  /** The file size at which the writer rotates to a new file. */
  readonly fileBytesMax?: number;
  /** Steps that send nothing are buffered, up to this many bytes, until a step sends. */
  readonly heldBytesMax?: number | undefined;
  /** Whether to sync each file before creating the next. Call `sync` to make the current file durable. */
  readonly durable?: boolean;
  /** The number of zeros that `sync` preallocates whenever the previous ones are used up. */
  readonly preallocatedBytes?: number | undefined;
  /** For a WAL: whether it keeps only checksums of sent messages. An audit needs the messages. */
  readonly abridgesSends?: boolean;
  /** For a WAL: whether its header has that field. */
  readonly needsReloads?: boolean;
}

const fileBytesDefault = 64 * 1024 * 1024;

/**
 * A larger write buffer is shrunk after a flush. Otherwise one step with large messages would leave twice their size
 * allocated for the rest of the process.
 */
const keptBufferBytesMax = 16 * 1024 * 1024;

const heldBytesDefault = 256 * 1024;

export const preallocatedBytesDefault = 256 * 1024;

/**
 * The longest sent messages that a WAL keeps whole. A checksum would save little on a client's acknowledgement, and the
 * short messages between nodes show in `inspect` and `view` what the protocol did.
 */
const wholeBytesMax = { toClient: 32, toNode: 512 } as const;

const initialBufferBytes = 64 * 1024;

const because = (path: string, error: unknown): JournalWriteError =>
  new JournalWriteError(`${path} cannot be written: ${refusalWords(error)}`, { cause: error });

/** The next incarnation number of `node`: one more than the highest among its journals in `directory`. */
export const nextIncarnation = (disk: Disk, directory: string, node: string): number => {
  const numbers = disk.names(directory).flatMap((name) => {
    const match = /^(.*)\.(\d+)\.\d{6,}\.journal$/.exec(name);
    return match?.[1] === node ? [Number(match[2])] : [];
  });
  return Math.max(0, ...numbers) + 1;
};

/** Writes the journal of a node's incarnation. Do not use it again after a call throws a `JournalWriteError`. */
export class JournalWriter<W> {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #identity: JournalIdentity;
  readonly #actionText: (action: W) => string;
  readonly #fileBytesMax: number;
  readonly #heldBytesMax: number;
  readonly #durable: boolean;
  readonly #preallocatedBytes: number;
  readonly #abridgesSends: boolean;
  readonly #needsReloads: boolean;
  readonly #nodes: ReadonlySet<string>;
  /** The length and the checksum of the last abridged message, which a broadcast repeats. */
  readonly #abridgement = Buffer.alloc(abridgedBytes);
  readonly #reference = new Uint8Array(4);
  #path = '';
  #salt = '';
  #handle = -1;
  #file = 0;
  #fileBytes = 0;
  /** The offset at which the preallocated zeros end. */
  #zerosEnd = 0;
  #block = 0;
  #lastStep = 0;
  /** The last block known to be synced, and the last block that a `durable` mark in this file covers. */
  #durableBlock = 0;
  #markedBlock = 0;
  /** Holds the last digest, followed by the unwritten data from `digestBytes` to `#end`. */
  #buffer = Buffer.allocUnsafe(initialBufferBytes);
  #end = digestBytes;
  #blockStart = 0;
  #record = 0;
  /** The numbers of action records in this file, by the record itself and by its text. */
  #numbers = new WeakMap<object, number>();
  #numbersByText = new Map<string, number>();
  #isSyncing = false;
  /** The file operations that must precede the next write. */
  #rotation: SyncSequence | undefined;
  #rotationFailure: JournalWriteError | undefined;
  readonly #awaitingRotation: ((error: JournalWriteError | undefined) => void)[] = [];

  constructor(options: JournalWriterOptions<W>) {
    const { disk, directory, identity, actionText, fileBytesMax, heldBytesMax, durable } = options;
    this.#disk = disk ?? systemDisk;
    this.#directory = directory;
    this.#actionText = actionText;
    this.#fileBytesMax = fileBytesMax ?? fileBytesDefault;
    this.#heldBytesMax = heldBytesMax ?? heldBytesDefault;
    this.#durable = durable === true;
    this.#preallocatedBytes = options.preallocatedBytes ?? preallocatedBytesDefault;
    this.#abridgesSends = options.abridgesSends === true;
    this.#needsReloads = options.needsReloads === true;
    this.#nodes = new Set(identity.nodes.map(({ address }) => address));
    try {
      this.#disk.makeFolder(directory);
      const { configuration = firstConfiguration } = identity;
      this.#identity = {
        ...identity,
        configuration,
        incarnation: nextIncarnation(this.#disk, directory, identity.node),
      };
    } catch (error) {
      throw because(directory, error);
    }
    noDigest.copy(this.#buffer, 0);
    this.#finishNow(new SyncSequence(this.#disk, this.#createFile(this.#nextHeader(1), 0)));
  }

  /** The size of the current file, including the write buffer. */
  get fileBytes(): number {
    return this.#fileBytes + this.#end;
  }

  /** The incarnation number in the journal's file names, from 1. */
  get incarnation(): number {
    return this.#identity.incarnation;
  }

  /**
   * Appends a step. If `released`, its packets are sent as soon as this returns, so a step with packets is flushed.
   * Otherwise, all but its `settled` packets wait until the WAL is synced.
   */
  append(record: StepRecord<W>, released = true): void {
    if (this.#fileBytes + this.#end >= this.#fileBytesMax) this.#rotate(record.step);
    this.#lastStep = record.step;
    const sends = this.#appendStep(record, released ? blockKinds.step : blockKinds.queuedStep);
    if (this.#rotation !== undefined && !released) return;
    if ((released && sends) || this.#end > this.#heldBytesMax) this.flush();
  }

  /** Marks the steps up to `step` as released, or as the starting point of a recovered node. Flushes immediately. */
  mark(kind: 'released' | 'recovered', step: number): void {
    this.#mark(blockKinds[kind], step);
    this.flush();
  }

  /** Records, before the first step, that the node joins without earlier state, with incarnation ID `life`. Flushes. */
  returned(life: number): void {
    this.#mark(blockKinds.returned, 0, Buffer.from(String(life)));
    this.flush();
  }

  /**
   * Marks a clean shutdown and closes the journal. Ignores a failed write, because no packet that was sent depends on
   * the buffered steps.
   */
  end(why: string): void {
    this.suspend();
    this.#mark(blockKinds.ended, this.#lastStep, Buffer.from(why));
    try {
      this.flush();
      this.#disk.close(this.#handle);
    } catch (error) {
      if (!(error instanceof JournalWriteError || isSystemError(error))) throw error;
    }
  }

  /** Removes the empty journal of a node that never ran. */
  abandon(): void {
    this.#disk.close(this.#handle);
    this.#disk.remove(this.#path);
  }

  /** Writes all buffered data to the operating system, without syncing. */
  flush(): void {
    if (this.#rotation !== undefined) this.#finishNow(this.#rotation);
    try {
      writeAll(this.#disk, this.#handle, this.#buffer, digestBytes, this.#end);
    } catch (error) {
      throw because(this.#path, error);
    }
    this.#fileBytes += this.#end - digestBytes;
    this.#buffer.copyWithin(0, this.#end - digestBytes, this.#end);
    this.#end = digestBytes;
    if (this.#buffer.length > keptBufferBytesMax) this.#buffer = Buffer.concat([this.#buffer], initialBufferBytes);
  }

  /**
   * Makes everything appended so far durable, then calls `done`. If the sync fails, `done` gets a `JournalWriteError`
   * and the file's content is unknown. Calls must not overlap. With `waits`, it blocks and calls `done` before it
   * returns, unless it `isRotating`.
   */
  sync(done: (error: JournalWriteError | undefined) => void, waits = false): void {
    if (this.#rotation !== undefined) {
      this.#syncAfterRotation(done);
      return;
    }
    // This mark lets recovery distinguish corruption in synced blocks from a tail torn by a power failure.
    if (this.#durableBlock > this.#markedBlock)
      this.#mark(blockKinds.durable, this.#durableBlock, Buffer.from(this.#salt));
    this.#markedBlock = this.#durableBlock;
    this.flush();
    if (this.#durable && this.#fileBytes >= this.#zerosEnd) this.#preallocate();
    const file = this.#file;
    const path = this.#path;
    const block = this.#block;
    const synced = (error: NodeJS.ErrnoException | null): void => {
      // A rotation may close the file while this sync is pending. That is safe, because it syncs the file first.
      const isClosed = error?.code === 'EBADF' && file !== this.#file;
      const failure = error !== null && !isClosed ? because(path, error) : undefined;
      this.#isSyncing = false;
      if (failure === undefined) this.#durableBlock = block;
      else this.#rotation?.fail(error as Error);
      if (this.#rotation !== undefined) this.#continueRotation(this.#rotation);
      done(failure);
    };
    this.#isSyncing = true;
    if (waits) synced(this.#syncNow());
    else this.#disk.syncLater(this.#handle, synced);
  }

  // Extends the file with zeros, so that later writes do not change its length. Syncing a file that has grown takes
  // twice as long, because the file system must also write the new length.
  #preallocate(): void {
    try {
      this.#disk.preallocate(this.#handle, this.#fileBytes, this.#preallocatedBytes);
    } catch (error) {
      throw because(this.#path, error);
    }
    this.#zerosEnd = this.#fileBytes + this.#preallocatedBytes;
  }

  #syncNow(): NodeJS.ErrnoException | null {
    try {
      this.#disk.sync(this.#handle);
      return null;
    } catch (error) {
      return error as NodeJS.ErrnoException;
    }
  }

  /** Rotates to a new file after `step`, which must be the last step appended. Returns the new file's number. */
  turnPage(step: number): number {
    this.#rotate(step + 1);
    return this.#file;
  }

  /**
   * Like `turnPage`, but syncs in the background. Until the new file is durable, steps that are not `released` stay in
   * memory, `sync` waits, and `flush` blocks to complete the rotation. Do not call it while `isRotating`.
   */
  turnPageLater(step: number): number {
    const rotation = this.#beginRotation(step + 1);
    this.#rotation = rotation;
    // Of two overlapping syncs of a file, only one reports a failed write. The other would let the rotation continue.
    if (!this.#isSyncing) this.#continueRotation(rotation);
    return this.#file;
  }

  /** Whether the rotation of `turnPageLater` is in flight, or has failed. */
  get isRotating(): boolean {
    return this.#rotation !== undefined;
  }

  /** Calls back once the current file and its name are durable, or cannot be. That may be before it returns. */
  afterRotation(done: (error: JournalWriteError | undefined) => void): void {
    if (this.#rotation === undefined || this.#rotationFailure !== undefined) done(this.#rotationFailure);
    else this.#awaitingRotation.push(done);
  }

  /** Stops a rotation in the background, so that no file appears after the node has released its directory. */
  suspend(): void {
    this.#rotation?.suspend();
  }

  #continueRotation(rotation: SyncSequence): void {
    rotation.finishLater((error) => {
      if (error === undefined) this.#rotation = undefined;
      else this.#rotationFailure = because(this.#path, error);
      for (const done of this.#awaitingRotation.splice(0)) done(this.#rotationFailure);
    });
  }

  #syncAfterRotation(done: (error: JournalWriteError | undefined) => void): void {
    this.afterRotation((failure) => {
      if (failure !== undefined) {
        done(failure);
        return;
      }
      try {
        this.sync(done);
      } catch (error) {
        if (!(error instanceof JournalWriteError)) throw error;
        done(error);
      }
    });
  }

  #rotate(firstStep: number): void {
    this.#finishNow(this.#beginRotation(firstStep));
  }

  #finishNow(sequence: SyncSequence): void {
    try {
      sequence.finishNow();
    } catch (error) {
      throw because(this.#path, error);
    }
  }

  /** Ends the current file. Later blocks continue the next file's header, which the result has yet to write. */
  #beginRotation(firstStep: number): SyncSequence {
    this.#mark(blockKinds.rotated, firstStep - 1);
    this.flush();
    return new SyncSequence(this.#disk, this.#replaceFile(this.#nextHeader(firstStep), this.#block));
  }

  /** Recovery takes a torn block for damage if a later file exists, so the old file must be durable first. */
  *#replaceFile(header: Buffer, lastBlock: number): SyncSteps {
    if (this.#durable) yield this.#handle;
    this.#disk.close(this.#handle);
    yield* this.#createFile(header, lastBlock);
  }

  #nextHeader(firstStep: number): Buffer {
    this.#file++;
    const common = commonDigest(this.#identity);
    this.#salt = randomBytes(9).toString('base64');
    const place = {
      file: this.#file,
      firstStep,
      firstBlock: this.#block + 1,
      ...(this.#durable && { salt: this.#salt }),
      ...(this.#abridgesSends && { abridgesSends: true }),
      ...(this.#needsReloads && { needsReloads: true }),
    };
    const header = encodeHeader({ ...this.#identity, common, ...place }, this.#buffer.subarray(0, digestBytes));
    this.#fileBytes = header.length;
    this.#zerosEnd = 0;
    header.copy(this.#buffer, 0, header.length - digestBytes);
    this.#forgetNumbers();
    return header;
  }

  *#createFile(header: Buffer, lastBlock: number): SyncSteps {
    const { node, incarnation } = this.#identity;
    this.#path = join(this.#directory, journalFileName(node, incarnation, this.#file));
    // Never overwrite a file: it may be the journal of an earlier incarnation.
    this.#handle = this.#disk.open(this.#path, 'wx');
    writeAll(this.#disk, this.#handle, header, 0, header.length);
    if (!this.#durable) return;
    yield this.#handle;
    yield this.#directory;
    // Force a `durable` mark at the next sync, to record that this header was synced.
    this.#durableBlock = lastBlock;
    this.#markedBlock = -1;
  }

  #forgetNumbers(): void {
    this.#numbers = new WeakMap();
    this.#numbersByText = new Map();
  }

  /** Returns whether the step sent a packet. */
  #appendStep({ step, events, actions, stateDigest }: StepRecord<W>, kind: number): boolean {
    this.#beginBlock();
    if (this.#numbersByText.size > numberedActionsMax) this.#forgetNumbers();
    if (actions.length > 0) this.#addActions(actions, step);
    let sends = false;
    let last: Uint8Array | undefined;
    let lastRecord = 0;
    let abridged: Uint8Array | undefined;
    for (const event of events) {
      const bytes = event.tag === 'send' || event.tag === 'self' ? event.bytes : undefined;
      sends ||= event.tag === 'send';
      if (bytes !== undefined && bytes === last) this.#addSame(event, step, lastRecord);
      else if (event.tag === 'send' && this.#abridges(event.target, event.bytes)) {
        if (bytes !== abridged) this.#abridge(event.bytes);
        abridged = bytes;
        this.#addPacket(recordKinds.abridgedSend, step, event.target, this.#abridgement);
      } else {
        last = bytes;
        lastRecord = this.#record;
        this.#addEvent(event, step);
      }
    }
    if (stateDigest !== undefined) {
      const text = Buffer.from(JSON.stringify(stateDigest));
      this.#addRecord(recordKinds.action, step, actionNumberBytes, stateDigestNumber, text);
    }
    this.#endBlock(kind, step);
    return sends;
  }

  #addActions(actions: readonly W[], step: number): void {
    // Numbering an action for the first time adds a record, which must precede this one.
    const numbers = actions.map((action) => this.#numberOf(action, step));
    let at = this.#beginRecord(recordKinds.actions, actionNumberBytes * numbers.length);
    for (const number of numbers) at = putUint32(this.#buffer, at, number);
    this.#endRecord(at, step);
  }

  #abridges(target: EndPoint, { length }: Uint8Array): boolean {
    if (!this.#abridgesSends || length <= wholeBytesMax.toClient) return false;
    return length > wholeBytesMax.toNode || !this.#nodes.has(target);
  }

  #abridge(message: Uint8Array): void {
    putUint32(this.#abridgement, 0, message.length);
    putUint32(this.#abridgement, 4, checksumOf(message, 0, message.length, 0));
  }

  #addEvent(event: StepEvent, step: number): void {
    const bytes = 'bytes' in event ? event.bytes : undefined;
    const kind = recordKinds[event.tag];
    if (event.tag === 'receive') this.#addPacket(kind, step, event.source, bytes);
    else if (event.tag === 'send') this.#addPacket(kind, step, event.target, bytes);
    else if (event.tag === 'clock') this.#addRecord(kind, step, endPointBytes, event.timeMs, undefined);
    else this.#addRecord(kind, step, 0, undefined, bytes);
  }

  #addPacket(kind: number, step: number, other: EndPoint, bytes: Uint8Array | undefined): void {
    const packed = packEndPoint(other);
    const text = packed === undefined ? endPointText(other) : undefined;
    this.#addRecord(kind, step, endPointBytes, text === undefined ? packed : text.length * portSpan, bytes, text);
  }

  /** Adds a packet as a reference to the message in record `same` of this step. */
  #addSame(event: StepEvent, step: number, same: number): void {
    const reference = this.#reference;
    putUint32(reference, 0, same);
    if (event.tag === 'send') this.#addPacket(recordKinds.sameSend, step, event.target, reference);
    else this.#addRecord(recordKinds.sameSelf, step, 0, undefined, reference);
  }

  #numberOf(action: W, step: number): number {
    const known = typeof action === 'object' && action !== null ? this.#numbers.get(action) : undefined;
    if (known !== undefined) return known;
    const text = this.#actionText(action);
    let number = this.#numbersByText.get(text);
    if (number === undefined) {
      number = this.#numbersByText.size;
      this.#numbersByText.set(text, number);
      this.#addRecord(recordKinds.action, step, actionNumberBytes, number, Buffer.from(text));
    }
    if (typeof action === 'object' && action !== null) this.#numbers.set(action, number);
    return number;
  }

  /** A record whose payload is `number` in `width` bytes, if there is one, then `text` and `bytes`. */
  #addRecord(
    kind: number,
    step: number,
    width: 0 | typeof actionNumberBytes | typeof endPointBytes,
    number: number | undefined,
    bytes: Uint8Array | undefined,
    text?: Uint8Array,
  ): void {
    let at = this.#beginRecord(kind, width + (text?.length ?? 0) + (bytes?.length ?? 0));
    const buffer = this.#buffer;
    if (width > 0) at = (width === endPointBytes ? putUint48 : putUint32)(buffer, at, number as number);
    if (text !== undefined) {
      buffer.set(text, at);
      at += text.length;
    }
    if (bytes !== undefined) {
      buffer.set(bytes, at);
      at += bytes.length;
    }
    this.#endRecord(at, step);
  }

  /** Writes the header of a record with `length` bytes of payload, and returns the payload's index. */
  #beginRecord(kind: number, length: number): number {
    this.#reserve(recordHeaderBytes + length + checksumBytes);
    const buffer = this.#buffer;
    buffer[this.#end] = kind;
    return putUint32(buffer, putUint32(buffer, this.#end + 1, this.#record++), length);
  }

  #endRecord(payloadEnd: number, step: number): void {
    this.#end = putUint32(this.#buffer, payloadEnd, recordChecksum(this.#buffer, this.#end, payloadEnd, step));
  }

  #mark(kind: number, step: number, body?: Uint8Array): void {
    this.#beginBlock();
    if (body !== undefined) {
      this.#reserve(body.length);
      this.#buffer.set(body, this.#end);
      this.#end += body.length;
    }
    this.#endBlock(kind, step);
  }

  #beginBlock(): void {
    this.#reserve(blockHeaderBytes);
    this.#blockStart = this.#end;
    this.#end += blockHeaderBytes;
    this.#record = 0;
  }

  #endBlock(kind: number, step: number): void {
    this.#reserve(digestBytes);
    const buffer = this.#buffer;
    const from = this.#blockStart;
    putUint32(buffer, from, this.#end - from - blockHeaderBytes);
    buffer[from + 4] = kind;
    putUint48(buffer, from + 5, ++this.#block);
    putUint48(buffer, from + 11, step);
    putUint32(buffer, from + blockHeaderBytes - 4, checksumOf(buffer, from, from + blockHeaderBytes - 4, 0));
    writeDigest(buffer, from - digestBytes, this.#end);
    this.#end += digestBytes;
  }

  #reserve(bytes: number): void {
    if (this.#end + bytes <= this.#buffer.length) return;
    const grown = Buffer.allocUnsafe(2 * (this.#end + bytes));
    this.#buffer.copy(grown, 0, 0, this.#end);
    this.#buffer = grown;
  }
}
