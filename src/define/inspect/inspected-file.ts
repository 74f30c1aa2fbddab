/** A stored file as plain JSON values: a header and a sequence of records. */
import type { StoredMessages } from '../earlier-files.js';

/** The kinds of files that `inspectFile` opens. A write-ahead log is a journal. Only the command opens a snapshot. */
export type InspectedKind = 'journal' | 'node trace' | 'counterexample' | 'checkpoint' | 'snapshot';

/**
 * One record. `step`: a host step. `state`: a state that the model checker found. `mark`, `returned` and `ended`: the
 * other blocks of a journal. `torn`: a journal ends in an incomplete write. `damaged`: it fails a checksum here. The
 * remaining types are the parts of a service's snapshot.
 */
export interface InspectedRecord {
  readonly type:
    | 'step'
    | 'state'
    | 'mark'
    | 'returned'
    | 'ended'
    | 'torn'
    | 'damaged'
    | 'entry'
    | 'value'
    | 'timer'
    | 'event';
  readonly [field: string]: unknown;
}

/** An opened file. Bytes, maps and big integers appear as `toPlain` writes them, such as `{"#bytes": base64}`. */
export interface InspectedFile {
  readonly kind: InspectedKind;
  /** The format version in which the file was written. */
  readonly version: number;
  /** Everything in the file that is not a record. */
  readonly header: Readonly<Record<string, unknown>>;
  /** Reads the records in order. A journal is streamed from the disk, on into its later files. */
  records(): Iterable<InspectedRecord>;
}

/** Finds a system by the name in a file. Without it, messages are shown as bytes only. */
export type SystemLookup = (name: string) => StoredMessages | undefined | Promise<StoredMessages | undefined>;
