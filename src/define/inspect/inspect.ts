/** Lists and exports stored files of any release without judging them, so it works after a protocol has changed. */
import { closeSync, openSync, readdirSync, readSync, statSync } from 'node:fs';
import { isSystemError } from '../../host/disk.js';
import { magic as journalMagic } from '../../host/journal/format.js';
import { E } from '../../spec/prelude.js';
import type { InspectedFile, SystemLookup } from './inspected-file.js';

/** Whether `path` is a state file, in blocks or in JSON lines, or a directory of snapshots. */
export const isSnapshotPath = (path: string): boolean => {
  try {
    if (statSync(path).isDirectory()) return readdirSync(path).some((name) => name.endsWith('.snapshot'));
    return /^\{"(encoding|head)":/.test(startOf(path));
  } catch (error) {
    if (!isSystemError(error)) throw error;
    return false;
  }
};

const startOf = (path: string): string => {
  const file = openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(64);
    return bytes.toString('latin1', 0, readSync(file, bytes));
  } finally {
    closeSync(file);
  }
};

const inspectByKind = async (
  path: string,
  lookup: SystemLookup,
): Promise<E.Either<string, InspectedFile> | undefined> => {
  const start = startOf(path);
  if (start.startsWith(journalMagic)) return (await import('./journal.js')).inspectJournal(path, lookup);
  if (start.trimStart().startsWith('{')) return (await import('./json-files.js')).inspectJson(path, lookup);
  const { inspectCheckpoint, checkpointMagic } = await import('./checkpoint.js');
  return start.startsWith(checkpointMagic) ? inspectCheckpoint(path) : undefined;
};

/**
 * Opens a journal, write-ahead log, node trace, counterexample or model checker checkpoint. `systemNamed` supplies the
 * system whose messages are to be decoded, as in `() => ironrsm`. `Left`: why the file cannot be read.
 */
export const inspectFile = async (
  path: string,
  systemNamed: SystemLookup = () => undefined,
): Promise<E.Either<string, InspectedFile>> => {
  try {
    const unknown = `${path} is not a journal, a node trace, a counterexample or a checkpoint of the model checker`;
    return (await inspectByKind(path, systemNamed)) ?? E.left(unknown);
  } catch (error) {
    if (!isSystemError(error)) throw error;
    return E.left(
      error.code === 'EISDIR'
        ? `${path} is a directory: name one file in it, such as a node's first .journal file`
        : `${path} cannot be read (${error.code})`,
    );
  }
};

/** The file as JSON Lines, each with its newline: first `{"type":"header",...}`, then one line per record. */
export function* exportLines(file: InspectedFile): Generator<string> {
  yield `${JSON.stringify({ type: 'header', kind: file.kind, version: file.version, ...file.header })}\n`;
  for (const record of file.records()) yield `${JSON.stringify(record)}\n`;
}
