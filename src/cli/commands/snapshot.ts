/**
 * `ironkeel snapshot`: saves what a durable node holds into one file, and begins new clusters from such files
 * (docs/guides/backup-and-restore.md).
 */
import type { Command } from 'commander';
import { E } from '../../spec/prelude.js';
import type { System } from '../../system/define-system.js';
import type { SnapshotFile, Snapshots } from '../../system/snapshots/snapshots.js';
import { conclude, exitCodes, UsageError } from '../../system/tools/outcome.js';
import { dataDirOf, loadCluster, nodeIn } from '../cluster-config.js';
import { systemHelp, systemNames, systemOf } from '../systems/systems.js';

interface Flags {
  readonly json?: boolean;
}

interface SaveFlags extends Flags {
  readonly dataDir: string;
  readonly system?: string;
}

interface RestoreFlags extends Flags {
  readonly config: string;
  readonly node: string;
  readonly dataDir?: string;
  readonly lose: readonly string[];
  readonly system?: string;
}

/** Loaded when it is used: a node that runs needs none of it. */
const door = () => import('../../system/snapshots/snapshots.js');

/** What was to be had; its `Left` is a `UsageError` that says first what was not done. */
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

const save = async (path: string, flags: SaveFlags): Promise<void> => {
  const directory = flags.dataDir;
  const name = orNot('saved', (await door()).systemAt(directory));
  const system = await systemOf(name, flags.system, `${directory} is`);
  const { facts, bytes } = orNot('saved', await (await snapshotsOf(system)).save(directory, path));
  const json = flags.json === true;
  if (!json) process.stdout.write(`${path}: ${ofWhom(facts)}, ${facts.holds}, ${bytes} bytes.\n`);
  const { system: of, cluster, node, holds } = facts;
  conclude({
    ...{ command: 'snapshot save', exitCode: exitCodes.ok, json },
    fields: { file: path, system: of, cluster, node, holds, bytes },
  });
};

const check = async (paths: readonly string[], flags: Flags): Promise<void> => {
  const { readSnapshotFile } = await door();
  const json = flags.json === true;
  const read = paths.map(readSnapshotFile);
  const whole = read.flatMap((file) => (E.isRight(file) ? [file.right] : []));
  if (!json)
    for (const { path, facts } of whole)
      process.stdout.write(`${path} is intact: ${ofWhom(facts)}, ${facts.holds}, saved ${facts.savedAt}.\n`);
  const mistakes = read.flatMap((file) => (E.isLeft(file) ? [`${file.left}.`] : []));
  if (mistakes.length > 0) throw new UsageError(...mistakes);
  const files = whole.map(({ path, facts: { system, cluster, node, holds, savedAt } }) => ({
    ...{ file: path, system, cluster, node, holds, savedAt },
  }));
  conclude({ command: 'snapshot check', exitCode: exitCodes.ok, json, fields: { files } });
};

/** How to read snapshots that another system saved; `undefined` if that is unknown, or they are not portable. */
const otherSource = async (
  [first]: readonly SnapshotFile[],
  target: System,
  flags: RestoreFlags,
): Promise<Snapshots['source']> => {
  if (first === undefined || first.facts.system === target.name) return undefined;
  const { system: name } = first.facts;
  const isKnown = flags.system !== undefined || systemNames().includes(name);
  const system = isKnown ? await systemOf(name, flags.system, `${first.path} is a snapshot`) : undefined;
  return (await system?.snapshots?.())?.source;
};

const restore = async (paths: readonly string[], flags: RestoreFlags): Promise<void> => {
  const { config, system } = await loadCluster(flags.config);
  const node = nodeIn(config, flags.config, flags.node);
  const { readSnapshotFile } = await door();
  const snapshots = paths.map((path) => orNot('restored', readSnapshotFile(path)));
  const directory = dataDirOf(flags, config.cluster);
  const source = await otherSource(snapshots, system, flags);
  const { lacks } = orNot(
    'restored',
    await (await snapshotsOf(system)).restore(config, { node, directory, snapshots, lost: flags.lose, source }),
  );
  const json = flags.json === true;
  const from = snapshots.map(({ facts }) => ofWhom(facts)).join(', ');
  if (!json)
    process.stdout.write(`${directory}: restored node ${node.id} of cluster "${config.cluster}" from ${from}.\n`);
  if (!json && lacks !== undefined) process.stdout.write(`The restored state may be missing ${lacks}.\n`);
  const fields = { cluster: config.cluster, node: node.id, dataDir: directory, ...(lacks && { lacks }) };
  conclude({ command: 'snapshot restore', exitCode: exitCodes.ok, json, fields });
};

const jsonHelp = 'print one JSON object as the last line';

/** Adds `snapshot` to the command line. */
export const registerSnapshot = (program: Command): void => {
  const snapshot = program.command('snapshot').description('Back up nodes, and restore backups into a new cluster.');
  snapshot
    .command('save')
    .description('Save the state of a durable node to a snapshot file. The node may be running.')
    .argument('<file>', 'snapshot file to create; it must not exist')
    .requiredOption('--data-dir <dir>', 'data directory of the node')
    .option('--system <module>', systemHelp)
    .option('--json', jsonHelp)
    .action(save);
  snapshot
    .command('check')
    .description('Verify snapshot files, and describe their contents. Exits with 2 if one is damaged.')
    .argument('<file...>', 'snapshot files')
    .option('--json', jsonHelp)
    .action(check);
  snapshot
    .command('restore')
    .description(
      'Create a data directory from snapshots. Run this for each node of the new cluster, and then start the nodes with serve.',
    )
    .argument(
      '<snapshot...>',
      'snapshot files, the same for every node; IronKV needs one from each old host, or from a majority of each group',
    )
    .requiredOption('--config <file>', 'configuration file of the new cluster (YAML)')
    .requiredOption('--node <id>', 'ID of this node in the configuration')
    .option(
      '--lose <ids>',
      'comma-separated old nodes, or groups, that have no snapshot; the keys that only they held are lost',
      (text: string) => text.split(','),
      [],
    )
    .option(
      '--data-dir <dir>',
      'data directory to create; it must be empty or absent (default: ironkeel-data/CLUSTER-NODE)',
    )
    .option('--system <module>', systemHelp)
    .option('--json', jsonHelp)
    .action(restore);
};
