/** Finds a cluster's journals among the given files and directories. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { buildsBeside } from '../../host/journal/builds-beside.js';
import { commonDigest, type JournalHeader, journalFileName } from '../../host/journal/index.js';
import { readJournalStart } from '../../host/journal/reader.js';
import { firstConfiguration } from '../../network/incarnation-filter.js';
import { foundersOf, nodesOfAll } from '../../refinement/definition.js';
import { isAdministratorAlias } from '../../spec/administrator-aliases.js';
import type { Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { queueParameters } from '../../spec/queue-parameters.js';

/** The journal of one process of a node: its files in order. */
export interface NodeJournal {
  readonly header: JournalHeader;
  readonly files: readonly string[];
  /** The format version of its first file. */
  readonly version?: number;
  /** The journals of the node's later processes, in order. */
  readonly restarts?: readonly NodeJournal[];
}

/** The journals of one cluster, and the paths of the client histories that were found with them. */
export interface ClusterJournals {
  /** A header that lists every node named in any of the journals. */
  readonly cluster: JournalHeader;
  readonly nodes: readonly NodeJournal[];
  readonly histories: readonly string[];
  /** The directories with the builds of the cluster's service. Those of the founding members come first. */
  readonly builds?: readonly string[];
}

/** Why an audit cannot start: invalid input, or an altered journal. */
export type Unauditable =
  | { readonly tag: 'mistakes'; readonly sentences: readonly string[] }
  | { readonly tag: 'violation'; readonly violation: Violation };

interface FoundFile {
  readonly path: string;
  readonly header: JournalHeader;
  readonly version: number;
}

const mistake = (sentence: string): E.Either<Unauditable, never> => E.left({ tag: 'mistakes', sentences: [sentence] });

const historyEnding = '.history.json';

const expanded = (path: string): readonly string[] => {
  if (!statSync(path).isDirectory()) return [path];
  const names = readdirSync(path).filter((name) => name.endsWith('.journal') || name.endsWith(historyEnding));
  return names.sort().map((name) => join(path, name));
};

/** The incarnation in the name of a journal file of `node`; 0 for any other name. */
const incarnationIn = (name: string, node: string): number =>
  name.startsWith(`${node}.`) ? Number(/^(\d+)\.\d+\.journal$/.exec(name.slice(node.length + 1))?.[1] ?? 0) : 0;

/** Whether the name of `path` belongs to a node that has a readable journal file in the same directory. */
const continues = (path: string, found: readonly FoundFile[]): boolean =>
  found.some(({ path: other, header: { node } }) => {
    return dirname(other) === dirname(path) && incarnationIn(basename(path), node) > 0;
  });

const readFiles = (paths: readonly string[]): E.Either<Unauditable, readonly FoundFile[]> => {
  const found: FoundFile[] = [];
  const cut: string[] = [];
  for (const path of paths) {
    const read = readJournalStart(path);
    if (E.isRight(read)) found.push({ path, ...read.right });
    else if (read.left.kind === 'foreign') return mistake(`${path} cannot be audited: ${read.left.why}.`);
    else if (read.left.kind === 'cut') cut.push(path);
    else {
      const rule = 'each record of a journal is the one that its node wrote';
      const evidence = { why: read.left.why, file: path, offset: 0 };
      return E.left({ tag: 'violation', violation: { code: 'JOURNAL_ALTERED', rule, evidence } });
    }
  }
  const alone = cut.find((path) => !continues(path, found));
  return alone === undefined ? E.right(found) : mistake(`${alone} cannot be audited: its header is cut off.`);
};

/** Compares only the founding members, because a journal does not list nodes that joined later. */
const digestAtBootstrap = (header: JournalHeader): string =>
  commonDigest({
    ...header,
    nodes: foundersOf(header.nodes),
    parameters: Object.fromEntries(
      Object.entries(header.parameters).filter(([name]) => !queueParameters.includes(name)),
    ),
    // Journals of earlier releases do not list administrator aliases, so the aliases must not affect the digest.
    administrators: (header.administrators ?? []).filter((address) => !isAdministratorAlias(address)).sort(),
  });

const buildsOf = (files: readonly FoundFile[]): readonly string[] => {
  const hasJoined = ({ header }: FoundFile): number =>
    Number(!foundersOf(header.nodes).some(({ id }) => id === header.node));
  const sorted = files.toSorted((a, b) => hasJoined(a) - hasJoined(b));
  return [...new Set(sorted.map(({ path, header }) => buildsBeside(dirname(path), header.node)))].filter(existsSync);
};

/** With stored builds, each deployment may have had its own path. Any of those modules can load the others' builds. */
const withOneModule = (files: readonly FoundFile[]): readonly FoundFile[] => {
  const application = files
    .map(({ header }) => header.application)
    .findLast((path) => existsSync(path?.split('#')[0] ?? ''));
  return application === undefined
    ? files
    : files.map((file) => ({ ...file, header: { ...file.header, application } }));
};

const ofOneCluster = ([first, ...others]: readonly FoundFile[]): string | undefined => {
  if (first === undefined) return undefined;
  for (const { path, header } of others) {
    for (const name of ['system', 'cluster'] as const) {
      if (header[name] !== first.header[name])
        return `${path} is of the ${name} "${header[name]}", and ${first.path} of "${first.header[name]}": audit one cluster at a time.`;
    }
    if (digestAtBootstrap(header) !== digestAtBootstrap(first.header))
      return `${path} and ${first.path} were written under different configurations: audit one cluster at a time.`;
  }
  return undefined;
};

const processJournal = (files: readonly FoundFile[]): E.Either<Unauditable, NodeJournal> => {
  const sorted = [...files].sort((a, b) => a.header.file - b.header.file);
  const [first] = sorted as [FoundFile];
  const { node, nodes, file, firstStep } = first.header;
  if (!nodes.some(({ id }) => id === node))
    return mistake(`${first.path} is of node "${node}", which its cluster does not have.`);
  if (file !== 1)
    return mistake(
      `The journal of node "${node}" begins at step ${firstStep} (file ${file}, ${first.path}): an audit begins at step 1.`,
    );
  const twice = sorted.find((f, i) => i > 0 && f.header.file === sorted[i - 1]?.header.file);
  if (twice !== undefined)
    return mistake(
      `File ${twice.header.file} of node "${node}" is given twice, once as ${twice.path}. To audit across restarts, keep the same --journal directory.`,
    );
  return E.right({ header: first.header, files: sorted.map((f) => f.path), version: first.version });
};

const nodeJournal = (files: readonly FoundFile[]): E.Either<Unauditable, NodeJournal> => {
  const journals: NodeJournal[] = [];
  for (const incarnation of [...new Set(files.map(({ header }) => header.incarnation))].sort((a, b) => a - b)) {
    const journal = processJournal(files.filter(({ header }) => header.incarnation === incarnation));
    if (E.isLeft(journal)) return journal;
    journals.push(journal.right);
  }
  const [first, ...restarts] = journals as [NodeJournal, ...NodeJournal[]];
  return E.right(restarts.length === 0 ? first : { ...first, restarts });
};

/** The headers of all processes of these nodes. */
export const headersOf = (nodes: readonly NodeJournal[]): readonly JournalHeader[] =>
  nodes.flatMap((journal) => [journal, ...(journal.restarts ?? [])]).map(({ header }) => header);

/** Finds the journal of the node's next incarnation in the directory of `path`, if there is one. */
export const journalAfter = ({ node, incarnation }: JournalHeader, path: string): NodeJournal | undefined => {
  const numbers = readdirSync(dirname(path)).map((name) => incarnationIn(name, node));
  for (const number of [...new Set(numbers)].filter((n) => n > incarnation).sort((a, b) => a - b)) {
    const first = join(dirname(path), journalFileName(node, number, 1));
    const read = existsSync(first) ? readJournalStart(first) : undefined;
    if (read !== undefined && E.isRight(read)) return { ...read.right, files: [first] };
  }
  return undefined;
};

/** Why a journal that appeared during an audit of `cluster` cannot be part of it; `undefined` if it can. */
export const whyNotPartOf = ({ cluster, builds }: ClusterJournals, own: JournalHeader): string | undefined => {
  const header = builds === undefined ? own : { ...own, application: cluster.application };
  const isKnown = header.nodes.every(({ address }) => cluster.nodes.some((node) => node.address === address));
  return isKnown && digestAtBootstrap(header) === digestAtBootstrap(cluster)
    ? undefined
    : 'the node restarted with another cluster configuration: run the audit again';
};

/** The journals in `paths`, each a file or a directory. Reads the headers alone. */
export const findJournals = (paths: readonly string[]): E.Either<Unauditable, ClusterJournals> => {
  let all: readonly string[];
  try {
    all = [...new Set(paths.flatMap(expanded))];
  } catch (error) {
    return mistake(
      `${(error as NodeJS.ErrnoException).path} cannot be read (${(error as NodeJS.ErrnoException).code}).`,
    );
  }
  const histories = all.filter((path) => path.endsWith(historyEnding));
  const read = readFiles(all.filter((path) => !path.endsWith(historyEnding)));
  if (E.isLeft(read)) return read;
  const [first] = read.right;
  if (first === undefined) return mistake(`There is no journal in ${paths.join(', ')}.`);
  const later = read.right.find(({ header }) => header.configuration !== firstConfiguration);
  if (later !== undefined)
    return mistake(
      `${later.path} has steps of configuration ${later.header.configuration}, and only those of configuration ${firstConfiguration} can be judged.`,
    );
  const builds = buildsOf(read.right);
  const compared = builds.length === 0 ? read.right : withOneModule(read.right);
  const mixed = ofOneCluster(compared);
  if (mixed !== undefined) return mistake(mixed);
  const nodes: NodeJournal[] = [];
  for (const node of new Set(read.right.map((f) => f.header.node))) {
    const journal = nodeJournal(read.right.filter((f) => f.header.node === node));
    if (E.isLeft(journal)) return journal;
    nodes.push(journal.right);
  }
  const administrators = [...new Set(headersOf(nodes).flatMap((header) => header.administrators ?? []))];
  const cluster = {
    ...(compared[0] ?? first).header,
    ...(administrators.length > 0 && { administrators }),
    nodes: nodesOfAll(headersOf(nodes)),
  };
  return E.right({ cluster, nodes, histories, ...(builds.length > 0 && { builds }) });
};
