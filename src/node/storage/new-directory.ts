/** Creates the data directory of a new node that starts from a given state, as in a restore. */
import { join } from 'node:path';
import { refusalWords } from '../../host/directories.js';
import type { Disk } from '../../host/disk.js';
import { baseVersion, versionField } from '../../refinement/versions.js';
import { E } from '../../spec/prelude.js';
import { type Identity, initialVersion, withVersions, writeIdentity } from './identity.js';
import { contentsOf } from './init-mark.js';
import { type OriginHead, originFile, restoredFrom } from './origin.js';
import { writeVerifiable } from './state-file.js';
import { firstPlace, placeOfFile, type StateHead, stateFile } from './wal-recovery.js';

const removeFiles = (disk: Disk, directory: string): void => {
  for (const name of contentsOf({ disk, directory })) disk.remove(join(directory, name));
};

/** The contents of a new data directory. `makeDataDirectory` describes them. */
export interface FirstFiles {
  readonly identity: Omit<Identity, 'format' | 'version' | 'birth'>;
  readonly state: unknown;
  readonly stateVersion: number | undefined;
  readonly protocolVersion: number;
  readonly origin: unknown;
  readonly writeOtherFiles: (() => void) | undefined;
}

const writeFirstFiles = (disk: Disk, directory: string, files: FirstFiles, isNew = true): void => {
  const { identity, state, stateVersion, protocolVersion, origin, writeOtherFiles } = files;
  const options = { isNew };
  const name = stateFile(firstPlace);
  const head: StateHead = {
    nowMs: 0,
    version: stateVersion,
    life: identity.life,
    name,
    ...versionField(protocolVersion),
  };
  writeVerifiable(disk, join(directory, name), head, state, options);
  const originHead: OriginHead = { snapshots: restoredFrom(identity), ...versionField(protocolVersion) };
  if (origin !== undefined) writeVerifiable(disk, join(directory, originFile), originHead, origin, options);
  writeOtherFiles?.();
  disk.syncFolder(directory);
  // Write the identity last. A directory without it is refused, so no node can start from a partial state.
  const first: Identity = { format: 'ironkeel-node', version: initialVersion, ...identity, birth: null };
  // Pin the snapshot's protocol version. The state may already use that version's features, so later checkpoints must
  // not be converted to an older form.
  writeIdentity(disk, directory, withVersions(first, { pinned: protocolVersion, agreed: baseVersion }));
};

/**
 * Gives a node that has not joined its cluster yet, and so has taken no step, another first state and identity. After a
 * crash, the directory has the old identity, with which the cluster refuses the node again. Throws on I/O errors.
 */
export const replaceFirstFiles = (disk: Disk, directory: string, files: FirstFiles): void => {
  for (const name of disk.names(directory)) if (placeOfFile(name) !== undefined) disk.remove(join(directory, name));
  disk.syncFolder(directory);
  writeFirstFiles(disk, directory, files, false);
};

/**
 * Durably creates the directory. `state` is a protocol state without its constant fields, in the format that
 * `stateVersion` and `protocolVersion` name. `origin` is the state from which the node may later have to rejoin. A
 * `Left` is a one-sentence error. A non-empty directory is refused and left unchanged.
 */
export const makeDataDirectory = (disk: Disk, directory: string, files: FirstFiles): E.Either<string, void> => {
  let wasEmpty = false;
  try {
    disk.makeFolder(directory);
    if (contentsOf({ disk, directory }).length > 0)
      return E.left(`${directory} is not empty. Choose an empty or new directory`);
    wasEmpty = true;
    writeFirstFiles(disk, directory, files);
    return E.right(undefined);
  } catch (error) {
    // Partial files would waste disk space, and make the next attempt refuse the directory.
    if (wasEmpty) E.tryCatch(() => removeFiles(disk, directory), String);
    return E.left(`the data directory ${directory} cannot be written: ${refusalWords(error)}`);
  }
};
