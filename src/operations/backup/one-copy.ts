/** Loads the snapshots of replicas so that each group's data is in memory only once. */
import { basename, dirname, join } from 'node:path';
import type { ReplicaSnapshots } from '../../node/storage/snapshot-parts.js';
import { E } from '../../spec/prelude.js';
import { type LoadOptions, readSnapshotFile, type SnapshotFile, StoredSnapshot, withState } from './snapshot-file.js';

/** Where a system's stored states have their data and their log position. */
export type ReplicaPaths = Pick<ReplicaSnapshots<unknown>, 'executedPath' | 'dataPaths'>;

type Fields = Readonly<Record<string, unknown>>;

const valueAt = (state: unknown, path: readonly string[]): unknown =>
  path.reduce((at, name) => (at as Fields | null | undefined)?.[name], state);

const withValueAt = (state: unknown, [name, ...rest]: readonly string[], value: unknown): unknown =>
  name === undefined ? value : { ...(state as Fields), [name]: withValueAt((state as Fields)[name], rest, value) };

/** The number of entries that a stored state has executed, or -1 if it is not a replica's. */
export const executedIn = (state: unknown, paths: ReplicaPaths | undefined): number => {
  const count = paths && valueAt(state, paths.executedPath);
  return typeof count === 'number' ? count : -1;
};

/** Like `executedIn`, without loading the file. */
export const executedBy = (file: SnapshotFile, paths: ReplicaPaths | undefined): number =>
  executedIn(file instanceof StoredSnapshot ? file.outline : file.state, paths);

const indexOf = ({ facts }: SnapshotFile): number => facts.nodes.findIndex(({ id }) => id === facts.node);

export const groupOf = (file: SnapshotFile): string | undefined => file.facts.nodes[indexOf(file)]?.group;

/** Whether the data of `holder` includes all that the replica of `file` has executed, in the same stored form. */
export const covers = (holder: SnapshotFile, file: SnapshotFile, paths: ReplicaPaths | undefined): boolean =>
  holder.facts.dataIn === undefined &&
  groupOf(holder) === groupOf(file) &&
  holder.facts.protocolVersion === file.facts.protocolVersion &&
  executedBy(file, paths) >= 0 &&
  executedBy(holder, paths) >= executedBy(file, paths);

/** `files`, and the snapshots beside them that hold their data. `Left` is an error message. */
export const withDataFiles = (files: readonly SnapshotFile[]): E.Either<string, readonly SnapshotFile[]> => {
  const all = [...files];
  for (const { path, facts } of files) {
    const { dataIn } = facts;
    if (dataIn === undefined || all.some(({ digest }) => digest === dataIn.digest)) continue;
    const read = readSnapshotFile(join(dirname(path), basename(dataIn.file)));
    if (E.isRight(read) && read.right.digest === dataIn.digest) all.push(read.right);
    else {
      const why = E.isLeft(read) ? read.left : `${read.right.path} is from another backup`;
      return E.left(
        `${path} has only a log, and needs the data in ${dataIn.file}, but ${why}. Pass the whole backup directory`,
      );
    }
  }
  return E.right(all);
};

/** The snapshots with their states. Each replica gets the data of the most advanced one in its group. */
export const loadOneCopy = (
  files: readonly SnapshotFile[],
  paths: ReplicaPaths | undefined,
  options: LoadOptions,
): E.Either<string, readonly SnapshotFile[]> => {
  const isLog = (file: SnapshotFile): number => Number(file.facts.dataIn !== undefined);
  const holdersFirst = files.toSorted(
    (a, b) => isLog(a) - isLog(b) || executedBy(b, paths) - executedBy(a, paths) || indexOf(a) - indexOf(b),
  );
  const loaded: SnapshotFile[] = [];
  for (const file of holdersFirst) {
    const holder = loaded.find((other) => covers(other, file, paths));
    if (holder === undefined && isLog(file))
      return E.left(`${file.path} has only a log, and no snapshot has its data. Pass the whole backup directory`);
    const omitted = (holder && paths?.dataPaths) ?? [];
    const own = file instanceof StoredSnapshot ? file.load({ ...options, omitted }) : E.right(file.state);
    if (E.isLeft(own)) return own;
    const state = omitted.reduce((s, path) => withValueAt(s, path, valueAt(holder?.state, path)), own.right);
    loaded.push(withState(file, state));
  }
  return E.right(loaded);
};
