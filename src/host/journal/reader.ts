/**
 * Reads the journal of a node's incarnation as a stream of steps. Verifies its sequence numbers, its checksums, and the
 * digest chain across its files (src/FORMATS.md).
 */
import { basename, dirname, join } from 'node:path';
import type { Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { type Disk, systemDisk } from '../disk.js';
import type { StepRecord } from '../step/step-io.js';
import { BlockBytes, type RawBlock } from './block-bytes.js';
import { durableBlocks } from './durable-marks.js';
import {
  blockHeaderBytes,
  blockKinds,
  digestBytes,
  digestOf,
  type HeaderFault,
  type JournalHeader,
  journalFileName,
  noDigest,
  type ReadHeader,
} from './format.js';
import { type ActionTable, StepBlock } from './step-block.js';

/**
 * The result of a read. `nothing` means that there is no more data yet; it is `torn` if the journal stops within a
 * block or before an announced file. `fault` means that the journal was altered or has a gap, and reading must stop.
 */
export type JournalItem<W> =
  | { readonly tag: 'step'; readonly record: StepRecord<W>; readonly released: boolean }
  | { readonly tag: 'mark'; readonly mark: 'released' | 'recovered'; readonly step: number }
  | { readonly tag: 'returned'; readonly life: number }
  | { readonly tag: 'ended'; readonly why: string }
  | { readonly tag: 'nothing'; readonly torn: boolean }
  | { readonly tag: 'fault'; readonly violation: Violation };

const alteredRule = 'each record of a journal is the one that its node wrote';
const gapRule = 'no record of a journal is missing';

/** Reads a journal's files in order, including files that appear in the directory while it reads. */
export class JournalReader<W> {
  readonly header: JournalHeader;
  readonly #actionOf: (text: string) => E.Either<string, W>;
  readonly #disk: Disk;
  readonly #files: string[];
  /** The number of the first file. */
  readonly #first: number;
  #bytes: BlockBytes;
  #file: number;
  #digest: Buffer;
  #blocks: number;
  #steps: number;
  #rotated = false;
  #ended = false;
  #table: ActionTable<W> = new Map();

  /**
   * `files` must be consecutive files of a journal, in order, with headers that the caller has validated. If they start
   * after file 1, the reader trusts the first header's step number, block number and previous digest.
   */
  constructor(files: readonly string[], actionOf: (text: string) => E.Either<string, W>, disk: Disk = systemDisk) {
    this.#files = [...files];
    this.#actionOf = actionOf;
    this.#disk = disk;
    this.#bytes = new BlockBytes(files[0] as string, disk);
    const header = this.#bytes.header();
    if (E.isLeft(header)) throw new Error(`${this.path}: ${header.left.why}`);
    this.header = header.right.header;
    this.#digest = header.right.digest;
    const { file, firstStep, firstBlock } = this.header;
    this.#first = file;
    this.#file = file;
    this.#steps = firstStep - 1;
    this.#blocks = firstBlock - 1;
  }

  /** The file that is being read. */
  get path(): string {
    return this.#bytes.path;
  }

  /** The offset of the next block in the current file. */
  get offset(): number {
    return this.#bytes.offset;
  }

  /** The number of the last step that was read. */
  get steps(): number {
    return this.#steps;
  }

  /** Whether a later mark or file proves that the unreadable block had been synced. Throws OS errors. */
  get wasDurable(): boolean {
    // A durable writer syncs each file before it creates the next.
    return (
      this.#following() !== undefined ||
      (durableBlocks(this.#disk, this.path, this.offset, this.#bytes.salt) ?? 0) > this.#blocks
    );
  }

  /** Whether the unreadable block has since changed, which means that the node was still writing. Throws OS errors. */
  get wasOverwritten(): boolean {
    return this.#bytes.wasOverwritten;
  }

  next(): JournalItem<W> {
    for (;;) {
      const block = this.#bytes.next(this.#rotated || this.#ended);
      if (typeof block !== 'string') {
        const item = this.#read(block);
        if (item !== undefined) return item;
        continue;
      }
      if (block === 'garbled') return this.#altered('the header of this block fails its checksum');
      if (this.#ended)
        return block === 'end' ? { tag: 'nothing', torn: false } : this.#altered('data follows the end of the journal');
      const following = this.#following();
      if (following === undefined) return { tag: 'nothing', torn: block === 'torn' || this.#rotated };
      if (block === 'torn') return this.#altered('the file is truncated here, but a later file exists');
      if (!this.#rotated) return this.#gap('the end of this file is missing');
      const fault = this.#open(following);
      if (fault !== undefined) return fault;
    }
  }

  close(): void {
    this.#bytes.close();
  }

  /** The file after this one, if it is there. */
  #following(): string | undefined {
    const known = this.#files[this.#file + 1 - this.#first];
    if (known !== undefined) return known;
    const { node, incarnation } = this.header;
    const path = join(dirname(this.path), journalFileName(node, incarnation, this.#file + 1));
    return basename(path) !== basename(this.path) && this.#disk.exists(path) ? path : undefined;
  }

  #open(path: string): JournalItem<W> | undefined {
    const bytes = new BlockBytes(path, this.#disk);
    const read = bytes.header();
    if (E.isLeft(read) && read.left.kind === 'cut' && durableBlocks(this.#disk, path, 0) === undefined) {
      // The node may still be writing this header, so a later call tries again.
      bytes.close();
      return { tag: 'nothing', torn: true };
    }
    this.#bytes.close();
    this.#bytes = bytes;
    if (E.isLeft(read)) return this.#altered(read.left.why);
    const { header, before, digest } = read.right;
    const { node, incarnation, configuration } = this.header;
    if (header.node !== node || header.incarnation !== incarnation || header.configuration !== configuration)
      return this.#altered('the file belongs to another journal');
    if (header.file !== this.#file + 1)
      return this.#gap(`file ${header.file} follows file ${this.#file}`, { file: header.file });
    if (!before.equals(this.#digest)) return this.#altered('the file does not continue the previous one');
    if (header.firstStep !== this.#steps + 1 || header.firstBlock !== this.#blocks + 1)
      return this.#gap(
        `the file begins at step ${header.firstStep}, but the previous file ends at step ${this.#steps}`,
      );
    this.#file++;
    this.#rotated = false;
    this.#digest = digest;
    this.#table = new Map();
    return undefined;
  }

  /** Verifies and decodes a block. Returns `undefined` for marks that callers do not see. */
  #read(block: RawBlock): JournalItem<W> | undefined {
    const at = { block: block.number, step: block.step, offset: block.offset };
    if (this.#ended) return this.#altered('data follows the end of the journal', at);
    if (block.number > this.#blocks + 1)
      return this.#gap(`block ${block.number} (step ${block.step}) follows block ${this.#blocks}`, at);
    if (block.number <= this.#blocks)
      return this.#altered(`found block ${block.number}; expected block ${this.#blocks + 1}`, at);
    const isStep = block.kind === blockKinds.step || block.kind === blockKinds.queuedStep;
    if (isStep && block.step !== this.#steps + 1)
      return this.#gap(`step ${block.step} follows step ${this.#steps}`, at);
    const step = isStep ? this.#readStep(block) : undefined;
    if (step?.tag === 'fault') return step;
    const { bytes } = block;
    const end = bytes.length - digestBytes;
    const digest = bytes.subarray(end);
    const chained =
      bytes.subarray(0, digestBytes).equals(this.#digest) && digestOf(bytes.subarray(0, end)).equals(digest);
    if (!chained)
      return this.#altered('the checksum chain is broken: this block, or the end of the previous one, was altered', at);
    this.#digest = digest;
    this.#blocks++;
    if (isStep) this.#steps++;
    return step ?? this.#readMark(block);
  }

  #readStep({ kind, number, step, offset, bytes }: RawBlock): JournalItem<W> {
    const body = new StepBlock(bytes, step, this.#actionOf);
    const record = body.read(digestBytes + blockHeaderBytes, bytes.length - digestBytes, this.#table);
    if (E.isRight(record)) return { tag: 'step', record: record.right, released: kind === blockKinds.step };
    return this.#altered(record.left.why, { block: number, step, offset, record: record.left.record });
  }

  #readMark({ kind, step, number, bytes }: RawBlock): JournalItem<W> | undefined {
    const words = (): string => bytes.toString('utf8', digestBytes + blockHeaderBytes, bytes.length - digestBytes);
    switch (kind) {
      case blockKinds.released:
        return { tag: 'mark', mark: 'released', step };
      case blockKinds.durable:
        return undefined;
      case blockKinds.recovered:
        return { tag: 'mark', mark: 'recovered', step };
      case blockKinds.rotated:
        this.#rotated = true;
        return undefined;
      case blockKinds.ended:
        this.#ended = true;
        return { tag: 'ended', why: words() };
      case blockKinds.returned:
        return { tag: 'returned', life: Number(words()) };
      default:
        return this.#altered(`it has the unknown kind ${kind}`, { block: number, step });
    }
  }

  #altered(why: string, at: Readonly<Record<string, unknown>> = {}): JournalItem<W> {
    return { tag: 'fault', violation: { code: 'JOURNAL_ALTERED', rule: alteredRule, evidence: this.#place(why, at) } };
  }

  #gap(why: string, at: Readonly<Record<string, unknown>> = {}): JournalItem<W> {
    return { tag: 'fault', violation: { code: 'JOURNAL_GAP', rule: gapRule, evidence: this.#place(why, at) } };
  }

  #place(why: string, at: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
    const { node } = this.header;
    return { why, file: this.path, node, step: this.#steps + 1, block: this.#blocks + 1, offset: this.offset, ...at };
  }
}

/** The header of a file, and its format version. Throws the OS error if the file cannot be read. */
export const readJournalStart = (
  path: string,
  disk: Disk = systemDisk,
): E.Either<HeaderFault, Pick<ReadHeader, 'header' | 'version'>> => {
  const bytes = new BlockBytes(path, disk);
  const read = bytes.header();
  bytes.close();
  if (E.isLeft(read)) return read;
  const { header, version, before } = read.right;
  if (header.file !== 1 || before.equals(noDigest)) return E.right({ header, version });
  return E.left({ kind: 'altered', why: 'its header was altered' });
};

/** Reads the header of a journal file. Throws the OS error if the file cannot be read. */
export const readJournalHeader = (path: string, disk: Disk = systemDisk): E.Either<HeaderFault, JournalHeader> => {
  const start = readJournalStart(path, disk);
  return E.isLeft(start) ? start : E.right(start.right.header);
};
