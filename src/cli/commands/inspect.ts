/** `ironkeel inspect`: lists or exports a stored file of any release, without judging it. */
import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Command } from 'commander';
import { systemHelp, systemNames, systemOf } from '../../cluster/registry/systems.js';
import { exportLines, inspectFile, isSnapshotPath } from '../../define/inspect/inspect.js';
import type { InspectedFile, InspectedRecord } from '../../define/inspect/inspected-file.js';
import { privateFileMode } from '../../host/directories.js';
import { isSystemError } from '../../host/disk.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../platform/outcome.js';
import { E } from '../../spec/prelude.js';
import { headerLines, recordLines } from './inspect/listing.js';

interface InspectFlags {
  readonly limit: number;
  readonly export?: string;
  readonly system?: string;
  readonly json?: boolean;
}

/** What one pass over the records found. */
interface Tally {
  records: number;
  damaged: InspectedRecord | undefined;
}

const counting = (file: InspectedFile, tally: Tally): InspectedFile => ({
  ...file,
  *records() {
    for (const record of file.records()) {
      if (record.type === 'damaged') tally.damaged = record;
      else tally.records++;
      yield record;
    }
  },
});

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

const list = (path: string, file: InspectedFile, limit: number): void => {
  say(`${path}: ${file.kind}, format version ${file.version}`);
  for (const line of headerLines(file)) say(`  ${line}`);
  let count = 0;
  for (const record of file.records()) {
    if (record.type !== 'damaged' && count++ < limit) for (const line of recordLines(record)) say(line);
  }
  const more = count > limit ? `, of which ${limit} are shown (--limit N shows more, --export FILE writes all)` : '';
  say(`${count} ${count === 1 ? 'record' : 'records'}${more}`);
};

const exportTo = async (out: string, file: InspectedFile): Promise<void> => {
  const lines = Readable.from(exportLines(file));
  try {
    if (out === '-') await pipeline(lines, process.stdout, { end: false });
    // Never overwrites: a slip in the arguments could otherwise destroy the file that is being inspected.
    else await pipeline(lines, createWriteStream(out, { flags: 'wx', mode: privateFileMode }));
  } catch (error) {
    if (!isSystemError(error)) throw error;
    if (error.code === 'EPIPE') return;
    throw new UsageError(
      error.code === 'EEXIST' ? `${out} already exists: name a new file.` : `${out} cannot be written (${error.code}).`,
    );
  }
};

const open = async (path: string, system: string | undefined): Promise<InspectedFile> => {
  if (isSnapshotPath(path)) return (await import('./inspect/snapshot.js')).inspectSnapshot(path);
  // A file names its system, but only the caller may choose a module to load.
  const opened = await inspectFile(path, (name) =>
    system !== undefined || systemNames().includes(name) ? systemOf(name, system, `${path} is a file`) : undefined,
  );
  if (E.isLeft(opened)) throw new UsageError(`${opened.left}.`);
  return opened.right;
};

const inspect = async (path: string, { limit, export: out, system, json }: InspectFlags): Promise<void> => {
  if (json === true && out === '-')
    throw new UsageError('inspect --json needs --export FILE: standard output cannot hold both.');
  const tally: Tally = { records: 0, damaged: undefined };
  const file = counting(await open(path, system), tally);
  if (out === undefined) list(path, file, limit);
  else await exportTo(out, file);
  if (out !== undefined && out !== '-') say(`${out}: the header and ${tally.records} records of ${path}`);
  const { records, damaged } = tally;
  if (damaged !== undefined)
    process.stderr.write(
      `ironkeel: ${damaged.file} is damaged at byte ${damaged.offset}: ${damaged.why}. The ${records} records before that are intact.\n`,
    );
  const { kind, version, header } = file;
  if (kind === 'snapshot' && header.mayLack !== null)
    process.stderr.write(`ironkeel: ${path} may lack ${header.mayLack}.\n`);
  conclude({
    command: 'inspect',
    exitCode: damaged === undefined ? exitCodes.ok : exitCodes.violation,
    json: json === true,
    fields: { file: path, kind, version, header, records, damaged: damaged !== undefined, out: out ?? null },
  });
};

/** Adds `inspect` to the command line. */
export const registerInspect = (program: Command): void => {
  program
    .command('inspect')
    .description(
      'List or export a stored file. Reads the journals, write-ahead logs, node traces, counterexamples and model-checker checkpoints of every release, and the data in a snapshot or a backup of a service.',
    )
    .argument(
      '<file>',
      'the file to read, or the directory of a backup; for a journal, its later segments are read too',
    )
    .option('--limit <n>', 'number of records to list', wholeFlag('--limit', 0), 20)
    .option('--export <file>', 'write the header and all records to a new file as JSON Lines; - for standard output')
    .option('--system <module>', systemHelp)
    .option('--json', 'print one JSON object as the last line')
    .action(inspect);
};
