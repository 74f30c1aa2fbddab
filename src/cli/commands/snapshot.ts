/** `ironkeel snapshot`: backs up a node or a cluster, and restores a new one (docs/backup.md). */

import { constants } from 'node:os';
import { basename, join } from 'node:path';
import { type Command, Option } from 'commander';
import { dataDirOf, type LoadedCluster, loadCluster, nodeIn } from '../../cluster/registry/cluster-config.js';
import { systemHelp, systemNames, systemOf } from '../../cluster/registry/systems.js';
import { openMonitor } from '../../cluster/registry/tool-context.js';
import type { System } from '../../define/define-system.js';
import { assertClientKey } from '../../define/tools/refused-key.js';
import { refusalWords } from '../../host/directories.js';
import { isSystemError } from '../../host/disk.js';
import type { Placement } from '../../node/storage/snapshot-parts.js';
import { BackupSeries } from '../../operations/backup/retention.js';
import type { RestoreReport, SnapshotFile, Snapshots } from '../../operations/backup/snapshots.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../platform/outcome.js';
import { E } from '../../spec/prelude.js';
import { keyFlag, loadAsClient } from '../client-flags.js';
import { durationFlag, timeoutFlag } from '../duration-flag.js';
import { maxMemoryOption } from './serve/max-memory.js';
import { incompleteBackups } from './snapshot-completeness.js';
import { checkEtcdSnapshots, printImport, readImport } from './snapshot-import.js';

interface Flags {
  readonly json?: boolean;
}

interface SaveFlags extends Flags {
  readonly dataDir?: string;
  readonly config?: string;
  readonly key?: string;
  readonly timeout: number;
  readonly keep?: number;
  readonly ifOlderThan?: number;
  readonly acceptSkew?: boolean;
  readonly acceptLoss?: boolean;
  readonly lose: readonly string[];
  readonly system?: string;
}

interface RestoreFlags extends Flags {
  readonly config: string;
  readonly node: string;
  readonly maxMemory?: number;
  readonly placement?: Placement | 'keep-tags' | 'spread-tags';
  readonly bumpRevision?: number;
  readonly skipHashCheck?: boolean;
  readonly dropAuth?: boolean;
  readonly acceptLoss?: boolean;
  readonly dataDir?: string;
  readonly lose: readonly string[];
  readonly system?: string;
}

/** Loads the snapshot code on demand. */
const door = () => import('../../operations/backup/snapshots.js');

/** Unwraps a result, or throws a `UsageError` such as "Nothing was saved: ...". */
const orNot = <A>(done: string, result: E.Either<string, A>): A => {
  if (E.isLeft(result)) throw new UsageError(`Nothing was ${done}: ${result.left}.`);
  return result.right;
};

const snapshotsOf = async (system: System): Promise<Snapshots> => {
  if (system.snapshots === undefined) throw new UsageError(`The system ${system.name} does not support snapshots.`);
  return system.snapshots();
};

const ofWhom = ({ cluster, node, system, application }: SnapshotFile['facts']): string =>
  `node ${node} of cluster "${cluster}" (${application === null ? system : `${system} with ${application}`})`;

const printReport = (subject: string, { lacks, staleRanges = [] }: RestoreReport): void => {
  if (lacks !== undefined) process.stdout.write(`${subject} may be missing ${lacks}.\n`);
  for (const { lo, hi, missing } of staleRanges) {
    const range = `from ${JSON.stringify(lo)} ${hi === null ? 'on' : `up to ${JSON.stringify(hi)}`}`;
    process.stdout.write(`  keys ${range}: ${missing ? 'lost' : 'may be stale'}\n`);
  }
};

const pollTimeoutMs = 1000;

/** The IDs of former members, which stay in the configuration. */
const removedNodes = async (loaded: LoadedCluster): Promise<readonly string[]> => {
  const monitor = await openMonitor(loaded, { userData: false, withShards: false });
  const { nodes } = await monitor.poll(pollTimeoutMs).finally(() => monitor.close());
  return nodes.filter(({ state }) => state === 'removed').map(({ id }) => id);
};

/** Runs `work` on the directory of `--keep`. */
const inSeries = <A>(directory: string, work: () => A): A => {
  try {
    return work();
  } catch (error) {
    if (!isSystemError(error)) throw error;
    throw new UsageError(`The backups in ${directory} cannot be updated: ${refusalWords(error)}.`);
  }
};

const reportRecent = (file: string, cluster: string, { json = false }: Flags): void => {
  if (!json) process.stdout.write(`${file} is recent enough. Nothing was saved.\n`);
  conclude({ command: 'snapshot save', exitCode: exitCodes.ok, json, fields: { cluster, recent: file } });
};

const saveCluster = async (target: string, flags: SaveFlags & { readonly config: string }): Promise<void> => {
  const loaded = await loadAsClient(flags);
  const { config, system } = loaded;
  const { keep, ifOlderThan = 0 } = flags;
  const series = new BackupSeries(target, config.cluster);
  const recent = keep === undefined ? undefined : inSeries(target, () => series.recent(Date.now(), ifOlderThan));
  if (recent !== undefined) return reportRecent(recent, config.cluster, flags);
  await assertClientKey(config, flags);
  const removed = await removedNodes(loaded);
  const first = keep === undefined ? target : inSeries(target, () => series.begin(Date.now()));
  const request = {
    config,
    path: first,
    timeoutMs: flags.timeout,
    lost: flags.lose,
    removed,
    acceptsSkew: flags.acceptSkew,
  };
  const made = await (await snapshotsOf(system)).backUp?.(request);
  if (made === undefined) throw new UsageError(`The system ${system.name} can only be saved with --data-dir.`);
  const json = flags.json === true;
  const { cluster } = config;
  if (E.isLeft(made)) {
    const { why, isSilent } = made.left;
    if (isSilent !== true) throw new UsageError(`Nothing was saved: ${why}.`);
    process.stderr.write(`ironkeel: Nothing was saved: ${why}.\n`);
    conclude({ command: 'snapshot save', exitCode: exitCodes.inconclusive, json, fields: { cluster, why } });
    return;
  }
  const { lacks, staleRanges } = made.right;
  const kept = keep === undefined ? undefined : inSeries(target, () => series.finish(first, lacks === undefined, keep));
  const path = kept?.path ?? first;
  const saved = made.right.saved.map((one) => ({ ...one, file: join(path, basename(one.file)) }));
  const failed = made.right.skipped.map(({ node, why }) => ({ node, why, removed: false }));
  for (const { node, why } of failed) process.stderr.write(`ironkeel: node ${node} was not saved: ${why}.\n`);
  const skipped = [...failed, ...removed.map((node) => ({ node, why: 'it is no longer a member', removed: true }))];
  if (!json) {
    for (const { file, facts, bytes } of saved)
      process.stdout.write(
        `${file}: ${ofWhom(facts)}, ${facts.holds}, ${bytes} bytes${facts.dataIn ? ' (log only)' : ''}.\n`,
      );
    if (lacks === undefined)
      process.stdout.write(`${path} has every write that was acknowledged before the backup began.\n`);
    printReport(path, made.right);
    for (const old of kept?.deleted ?? []) process.stdout.write(`Deleted ${old}.\n`);
  }
  const files = saved.map(({ file, facts: { node, holds }, bytes }) => ({ file, node, holds, bytes }));
  conclude({
    command: 'snapshot save',
    exitCode: lacks === undefined ? exitCodes.ok : exitCodes.inconclusive,
    json,
    fields: { file: path, system: system.name, cluster, files, skipped, lacks, staleRanges, deleted: kept?.deleted },
  });
};

const saveNode = async (path: string, directory: string, flags: SaveFlags): Promise<void> => {
  const name = orNot('saved', (await door()).systemAt(directory));
  const system = await systemOf(name, flags.system, `${directory} is`);
  const saved = await (await snapshotsOf(system)).save(directory, path, { acceptsLoss: flags.acceptLoss });
  const { facts, bytes, warning } = orNot('saved', saved);
  const json = flags.json === true;
  if (!json) process.stdout.write(`${path}: ${ofWhom(facts)}, ${facts.holds}, ${bytes} bytes.\n`);
  if (warning !== undefined) process.stderr.write(`ironkeel: warning: ${warning}.\n`);
  const { system: of, cluster, node, holds } = facts;
  conclude({
    ...{ command: 'snapshot save', exitCode: exitCodes.ok, json },
    fields: { file: path, system: of, cluster, node, holds, bytes, ...(warning && { warning }) },
  });
};

const save = async (path: string, flags: SaveFlags, command: Command): Promise<void> => {
  const { config, dataDir } = flags;
  // A node's container may set both in its environment. A flag on the command line then decides.
  const isGiven = (name: keyof SaveFlags): boolean => command.getOptionValueSource(name) === 'cli';
  if (flags.ifOlderThan !== undefined && flags.keep === undefined)
    throw new UsageError('--if-older-than requires --keep.');
  if (dataDir !== undefined && !isGiven('config')) {
    if (isGiven('keep')) throw new UsageError('--keep applies only to the backup of a cluster. Use --config.');
    if (isGiven('key') || isGiven('lose'))
      throw new UsageError('--key and --lose apply only to the backup of a cluster. Remove them, or use --config.');
    return saveNode(path, dataDir, flags);
  }
  if (config === undefined || isGiven('dataDir'))
    throw new UsageError('Pass either --config to back up a running cluster, or --data-dir to save one node.');
  return saveCluster(path, { ...flags, config });
};

/** A signal's default action skips the exit handlers, which remove an unfinished backup. */
const exitingOnSignals = (work: () => Promise<void>): Promise<void> => {
  const exit = (signal: NodeJS.Signals): void => process.exit(128 + constants.signals[signal]);
  process.on('SIGTERM', exit).on('SIGHUP', exit);
  return work().finally(() => process.off('SIGTERM', exit).off('SIGHUP', exit));
};

const check = async (
  paths: readonly string[],
  flags: Flags & Pick<RestoreFlags, 'skipHashCheck' | 'system'>,
): Promise<void> => {
  const { readSnapshotsAt, withDataFiles } = await door();
  const json = flags.json === true;
  const ofEtcd = await checkEtcdSnapshots(paths, flags.skipHashCheck === true);
  const etcdFiles = [...ofEtcd].flatMap(([file, holds]) => (E.isRight(holds) ? [{ file, holds: holds.right }] : []));
  if (!json)
    for (const { file, holds } of etcdFiles) process.stdout.write(`${file} is intact: a snapshot of etcd, ${holds}.\n`);
  const own = paths.filter((path) => !ofEtcd.has(path));
  const read = own.map(readSnapshotsAt);
  const whole = read.flatMap((file) => (E.isRight(file) ? file.right : []));
  if (!json)
    for (const { path, facts } of whole)
      process.stdout.write(`${path} is intact: ${ofWhom(facts)}, ${facts.holds}, saved ${facts.savedAt}.\n`);
  const mistakes = [...ofEtcd.values(), ...read].flatMap((file) => (E.isLeft(file) ? [`${file.left}.`] : []));
  const complete = withDataFiles(whole);
  if (E.isLeft(complete)) mistakes.push(`${complete.left}.`);
  if (mistakes.length > 0) throw new UsageError(...mistakes);
  const files = whole.map(({ path, facts: { system, cluster, node, holds, savedAt } }) => ({
    ...{ file: path, system, cluster, node, holds, savedAt },
  }));
  const incomplete = await incompleteBackups(own, whole, flags.system);
  if (!json) for (const { paths, why } of incomplete) process.stdout.write(`${paths.join(', ')}: ${why}.\n`);
  conclude({
    command: 'snapshot check',
    exitCode: incomplete.length === 0 ? exitCodes.ok : exitCodes.inconclusive,
    json,
    fields: { files, ...(etcdFiles.length > 0 && { etcdFiles }), ...(incomplete.length > 0 && { incomplete }) },
  });
};

/** How to read snapshots that another system saved; `undefined` if that is unknown, or they are not portable. */
const otherSource = async (
  [first]: readonly SnapshotFile[],
  target: System,
  flags: RestoreFlags,
): Promise<Snapshots['source']> => {
  if (first === undefined || first.facts.system === target.name) return undefined;
  const { system: name } = first.facts;
  // An engine can restore the snapshots of a user's raft(api), so `systemOf` should ask for its module.
  const isKnown = flags.system !== undefined || systemNames().includes(name) || target.applicationFiles;
  const system = isKnown ? await systemOf(name, flags.system, `${first.path} is a snapshot`) : undefined;
  return (await system?.snapshots?.())?.source;
};

/** Leaves room for thousands of restores below 2^53. */
const bumpMax = 10 ** 12;

const bootstrapWarning =
  'the restored cluster cannot start while its configuration says "bootstrap: false". Remove that setting until all nodes are ready';

const restore = async (paths: readonly string[], flags: RestoreFlags): Promise<void> => {
  const { config, system } = await loadCluster(flags.config);
  const node = nodeIn(config, flags.config, flags.node);
  const { readSnapshotsAt } = await door();
  const imported = orNot('restored', await readImport(paths, config, flags));
  const snapshots = imported?.snapshots ?? paths.flatMap((path) => orNot('restored', readSnapshotsAt(path)));
  const directory = dataDirOf(flags, config.cluster);
  const source = imported?.source ?? (await otherSource(snapshots, system, flags));
  const report = orNot(
    'restored',
    await (await snapshotsOf(system)).restore(config, {
      node,
      directory,
      snapshots,
      lost: flags.lose,
      source,
      memoryBytesMax: flags.maxMemory,
      placement: flags.placement?.replace('-tags', '') as Placement | undefined,
      wholeTags: flags.placement?.endsWith('-tags'),
      bumpRevision: flags.bumpRevision,
      acceptsLoss: flags.acceptLoss,
    }),
  );
  const json = flags.json === true;
  const from = imported ? 'a snapshot of etcd' : snapshots.map(({ facts }) => ofWhom(facts)).join(', ');
  if (!json)
    process.stdout.write(`${directory}: restored node ${node.id} of cluster "${config.cluster}" from ${from}.\n`);
  if (imported) printImport(imported.report, json);
  if (!json) printReport('The restored state', report);
  const { lacks, staleRanges, warning } = report;
  const placement = report.placement && `${report.placement}${report.isVariedForTags ? '-tags' : ''}`;
  if (warning !== undefined) process.stderr.write(`ironkeel: warning: ${warning}.\n`);
  if (!json && report.placement === 'spread')
    process.stdout.write(
      `The ranges were divided by size (--placement ${placement}), so keys that shared a host may now be apart.\n`,
    );
  if (!json && config.application === 'etcd' && flags.bumpRevision === undefined)
    process.stdout.write(
      'The cluster will raise its revision to the date in microseconds, and compact the history (--bump-revision).\n',
    );
  if (config.bootstrap === false) process.stderr.write(`ironkeel: warning: ${bootstrapWarning}.\n`);
  const fields = {
    cluster: config.cluster,
    node: node.id,
    dataDir: directory,
    ...(imported && { imported: imported.report }),
    ...(placement && { placement }),
    ...(lacks && { lacks, staleRanges }),
  };
  conclude({ command: 'snapshot restore', exitCode: exitCodes.ok, json, fields });
};

const listOf = (text: string): readonly string[] => text.split(',');

const skipHashFlag = ['--skip-hash-check', "accept a copy of etcd's member/snap/db, which has no checksum"] as const;

const jsonHelp = 'print one JSON object as the last line';

const registerSaveAndCheck = (snapshot: Command): void => {
  snapshot
    .command('save')
    .description(
      'Back up a running cluster over the network (--config), or save one running or stopped node (--data-dir). Exits with 4 if too few nodes answer.',
    )
    .argument('<file>', 'backup directory or snapshot file to create; it must not exist')
    .option('--config <file>', 'configuration file of the cluster (YAML)')
    .option(keyFlag[0], "an administrator's secret key, if the cluster uses keys")
    .option('--timeout <ms>', 'how long to wait for a node that does not answer', timeoutFlag, 10_000)
    .option(
      '--keep <count>',
      'save to CLUSTER-TIME in the directory <file>, and then delete all but this many complete backups there',
      wholeFlag('--keep', 1),
    )
    .option(
      '--if-older-than <duration>',
      'with --keep: save nothing if a complete backup is younger',
      durationFlag('--if-older-than'),
    )
    .option('--lose <ids>', 'comma-separated IronKV hosts, or groups, that the backup may lack', listOf, [])
    .option('--accept-skew', "do not pause IronKV's nodes; the backup may have a later write without an earlier one")
    .option('--data-dir <dir>', 'data directory of the node')
    .option('--accept-loss', 'with --data-dir: save the earlier writes of a WAL that is incomplete')
    .option('--system <module>', systemHelp)
    .option('--json', jsonHelp)
    .action((path: string, flags: SaveFlags, command: Command) => exitingOnSignals(() => save(path, flags, command)));
  snapshot
    .command('check')
    .description(
      'Verify snapshot files, and describe their contents. Exits with 2 if one is damaged, and with 4 if a backup may lack acknowledged writes.',
    )
    .argument('<file...>', 'backup directories or snapshot files')
    .option(...skipHashFlag)
    .option('--system <module>', systemHelp)
    .option('--json', jsonHelp)
    .action(check);
};

const registerRestore = (snapshot: Command): void => {
  snapshot
    .command('restore')
    .description(
      'Create a data directory from snapshots. Run this for each node of the new cluster, and then start the nodes with serve.',
    )
    .argument(
      '<snapshot...>',
      'a backup directory, snapshot files or the file of etcdctl snapshot save, the same for every node; IronKV needs one from each old host, or from a majority of each group',
    )
    .requiredOption('--config <file>', 'configuration file of the new cluster (YAML)')
    .requiredOption('--node <id>', 'ID of this node in the configuration')
    .option(
      '--lose <ids>',
      'comma-separated old nodes, or groups, that have no snapshot; the keys that only they held are lost',
      listOf,
      [],
    )
    .option(
      '--data-dir <dir>',
      'data directory to create; it must be empty or absent (default: ironkeel-data/CLUSTER-NODE)',
    )
    .option(
      '--bump-revision <count>',
      "raise etcd's revision by exactly this much and compact the history; 0 keeps the history (default: raise it to the date in microseconds, so that no fencing token repeats)",
      wholeFlag('--bump-revision', 0, bumpMax),
    )
    .option('--accept-loss', 'restore snapshots that may lack acknowledged writes')
    .option('--drop-auth', 'import the snapshot of an etcd that required authentication, without its users and roles')
    .option(...skipHashFlag)
    .addOption(maxMemoryOption())
    .addOption(
      new Option(
        '--placement <how>',
        "IronKV's keys stay where they were, are spread by size, or go to the first host; each {tag} gets one owner if that fits, and with -tags in any case",
      ).choices(['keep', 'spread', 'first', 'keep-tags', 'spread-tags']),
    )
    .option('--system <module>', systemHelp)
    .option('--json', jsonHelp)
    .action(restore);
};

/** Adds `snapshot` to the command line. */
export const registerSnapshot = (program: Command): void => {
  const snapshot = program.command('snapshot').description('Back up nodes, and restore backups into a new cluster.');
  registerSaveAndCheck(snapshot);
  registerRestore(snapshot);
};
