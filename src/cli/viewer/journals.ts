/** Opens journals. The audit orders their steps and computes the states; without it, the steps are only listed. */
import { readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type AuditReport, findJournals } from '../../checks/audit/index.js';
import { headersOf } from '../../checks/audit/journals.js';
import { systemOf } from '../../cluster/registry/systems.js';
import type { System } from '../../define/define-system.js';
import type { JournalHeader } from '../../host/journal/index.js';
import { JournalReader, readJournalStart } from '../../host/journal/reader.js';
import { UsageError } from '../../platform/outcome.js';
import { actionIn } from '../../refinement/host/action-text.js';
import { ModuleFault } from '../../services/modules/modules.js';
import { E } from '../../spec/prelude.js';
import { LastSteps } from '../../web/trace/last-steps.js';
import { counted, type Trace, violationView } from '../../web/trace/trace.js';
import { messagesOf, recordStep } from './records.js';

export interface JournalOptions {
  readonly system?: string | undefined;
  /** Only the end is kept, with at most this many steps and packets together. */
  readonly last: number;
}

interface JournalFile {
  readonly path: string;
  readonly header: JournalHeader;
  readonly version: number;
}

const filesIn = (paths: readonly string[]): readonly JournalFile[] => {
  const inside = (directory: string): readonly string[] =>
    readdirSync(directory).flatMap((name) => (name.endsWith('.journal') ? [join(directory, name)] : []));
  const all = [...new Set(paths.flatMap((path) => (statSync(path).isDirectory() ? inside(path) : [path])))];
  const reads = all.map((path) => ({ path, read: readJournalStart(path) }));
  const files = reads.flatMap(({ path, read }) => (E.isRight(read) ? [{ path, ...read.right }] : []));
  for (const { path, read } of reads) {
    // A node that was killed while it began a new file leaves a header that is cut off.
    if (E.isLeft(read) && (read.left.kind !== 'cut' || files.length === 0))
      throw new UsageError(`${path} cannot be read: ${read.left.why}.`);
  }
  const [first] = files;
  if (first === undefined) throw new UsageError(`There is no journal in ${paths.join(', ')}.`);
  const { cluster, system } = first.header;
  const other = files.find(({ header }) => header.cluster !== cluster || header.system !== system);
  if (other !== undefined)
    throw new UsageError(`${other.path} and ${first.path} belong to different clusters. View one cluster at a time.`);
  return files.sort((a, b) => a.header.incarnation - b.header.incarnation || a.header.file - b.header.file);
};

/** Reads the steps without judging them. Returns sentences on damage. */
const list = (files: readonly JournalFile[], steps: LastSteps): readonly string[] => {
  const notes: string[] = [];
  const read = new Set<string>();
  for (const { path, header } of files) {
    // A reader continues with the following files by itself.
    if (read.has(path)) continue;
    const node = header.nodes.find(({ id }) => id === header.node)?.address ?? header.node;
    const reader = new JournalReader<unknown>([path], actionIn);
    let item = reader.next();
    for (; item.tag !== 'nothing' && item.tag !== 'fault'; item = reader.next()) {
      read.add(reader.path);
      if (item.tag === 'step') steps.add(recordStep(node, item.record), false);
    }
    // A write-ahead log may hold anything after its last synced write. That is a crash, and not damage.
    if (item.tag === 'fault' && (header.salt === undefined || reader.wasDurable))
      notes.push(`${reader.path} is damaged at byte ${reader.offset}: ${String(item.violation.evidence.why)}.`);
    reader.close();
  }
  return notes;
};

/** `Left`: why these journals cannot be audited, with a full stop. */
const audit = async (
  system: System,
  paths: readonly string[],
  steps: LastSteps,
): Promise<E.Either<string, AuditReport>> => {
  const found = findJournals(paths);
  if (E.isLeft(found))
    return E.left(found.left.tag === 'mistakes' ? found.left.sentences.join(' ') : `${found.left.violation.code}.`);
  const journals = found.right;
  try {
    const opened = (await system.audits(journals.cluster, headersOf(journals.nodes), journals.builds)).open(journals, {
      every: 1_000,
      follow: false,
      onStep: (step) => steps.add(recordStep(step.node, step.record, step), step.spec !== undefined),
    });
    if (E.isLeft(opened)) return E.left(`${opened.left.join('; ')}.`);
    opened.right.advance(Number.POSITIVE_INFINITY);
    return E.right(opened.right.conclude());
  } catch (error) {
    if (error instanceof ModuleFault) return E.left(`${error.message}.`);
    throw error;
  }
};

/** `paths` are files or directories. Throws a `UsageError` if they hold no journal of one known system. */
export const openJournals = async (paths: readonly string[], options: JournalOptions): Promise<Trace> => {
  const files = filesIn(paths);
  const { header, version } = files[0] as JournalFile;
  const system = await systemOf(header.system, options.system, `The journals in ${paths.join(', ')} are`);
  const nodes = new Set(files.map((file) => file.header.node));
  const isWal = header.salt !== undefined;
  const kept = new LastSteps(options.last, nodes.size);
  const report = isWal ? E.left('This is a write-ahead log.') : await audit(system, paths, kept);
  const notes = E.isRight(report)
    ? [...report.right.open, ...report.right.notes]
    : [`The steps are listed without states, because they cannot be audited. ${report.left}`, ...list(files, kept)];
  if (files.some((file) => file.header.abridgesSends === true))
    notes.push('The view omits replies and long sent packets, because the log has only their checksums.');
  const steps = kept.merged();
  if (kept.dropped > 0)
    notes.push(`The view omits the first ${counted(kept.dropped, 'step')}. Raise --last to see more.`);
  const hosts = [...new Map(files.flatMap((file) => file.header.nodes).map((node) => [node.address, node])).values()];
  const found = E.isRight(report) ? report.right.found : undefined;
  const address = hosts.find(({ id }) => id === found?.node)?.address;
  const failing = steps.findLastIndex(
    ({ node, number }) => found?.node === 'cluster' || (node === address && number === found?.step),
  );
  return {
    heading: {
      kind: isWal ? 'Write-ahead log' : 'Journals',
      title: header.system,
      source: paths.map((path) => basename(path)).join(', '),
      facts: [
        `cluster ${header.cluster}`,
        `${counted(steps.length, 'step')} of ${counted(nodes.size, 'node')}`,
        ...(E.isRight(report) && found === undefined ? ['no violation found'] : []),
      ],
      notes,
    },
    hosts,
    steps,
    decode: await messagesOf(system, version),
    violation:
      found && violationView(found, [`at ${found.node}${address === undefined ? '' : `, in its step ${found.step}`}`]),
    failing: failing < 0 ? undefined : { step: failing, verdict: 'The audit found the violation at this step.' },
  };
};
