/** Reads a history as a stream, and detects its format. */

import { decodeChunks } from '../../platform/text/decode.js';
import { fileChunks } from '../../platform/text/file.js';
import { Scanner } from '../../platform/text/scanner.js';
import { excerpt, TextError } from '../../platform/text/text-error.js';
import { E } from '../../spec/prelude.js';
import type { RecordedHistory } from './history.js';
import { readEdnHistory } from './jepsen.js';
import { readEventLines } from './jepsen-log.js';
import { readJsonHistory } from './json-reader.js';

/** Why a history cannot be read: one sentence, and the line that it is about, from 1. */
export interface UnreadableHistory {
  readonly line: number | undefined;
  readonly why: string;
}

/** Options that resolve ambiguities in a history file. */
export interface ReadOptions {
  /**
   * Whether the values of a Jepsen history are [key value] pairs. Detected by default (docs/lincheck.md,
   * "Keys").
   */
  readonly keyed?: boolean | undefined;
}

const blanks = /\s*/y;

/** The format is detected from this many characters. */
const headLength = 4096;

const jsonStart = /^(?:\{\s*["}]|\[\s*(?:\{\s*"|[^\s{#;^\]]))/;

/** A log line may start with a bracket too, as in `[main] INFO` or `[2026-01-01 10:00:00]`. */
const logStart = /^\[[\w :.,/+-]+\][ \t]*\S/;

const read = (scanner: Scanner, { keyed }: ReadOptions): RecordedHistory => {
  scanner.take(blanks);
  const { line } = scanner;
  const head = scanner.lookAhead(headLength);
  if (head === '') throw new TextError(undefined, 'the file is empty');
  if (!logStart.test(head)) {
    if (jsonStart.test(head)) return readJsonHistory(scanner, keyed);
    if (/^[[{(#;^]/.test(head)) return readEdnHistory(scanner, keyed);
  }
  const history = readEventLines(scanner, keyed);
  if (history !== undefined) return history;
  const found = excerpt(head.split('\n')[0] as string);
  throw new TextError(line, `found ${found} and no events; expected a Jepsen, Porcupine or Ironkeel history`);
};

const readChunks = (
  bytes: Iterable<Uint8Array>,
  options: ReadOptions,
): E.Either<UnreadableHistory, RecordedHistory> => {
  const chunks = decodeChunks(bytes);
  try {
    const history = read(new Scanner(chunks), options);
    if (history.operations.length + history.failed > 0) return E.right(history);
    return E.left({ line: undefined, why: 'the history holds no operations' });
  } catch (error) {
    if (error instanceof TextError) return E.left({ line: error.line, why: error.message });
    throw error;
  } finally {
    chunks.return(undefined);
  }
};

/**
 * Reads a history: Jepsen's maps or log lines, Porcupine's key-value files, or Ironkeel's JSON. A history without
 * operations is refused.
 */
export const readHistory = (
  bytes: Uint8Array,
  options: ReadOptions = {},
): E.Either<UnreadableHistory, RecordedHistory> => readChunks([bytes], options);

/** Like `readHistory`, but streams a file, given by path or descriptor, so that its text is never held whole. */
export const readHistoryFile = (
  file: string | number,
  options: ReadOptions = {},
): E.Either<UnreadableHistory, RecordedHistory> => readChunks(fileChunks(file), options);
