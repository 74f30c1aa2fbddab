/** The folder of a node that has never run, and is to begin in a state that somebody else made. */
import { join } from 'node:path';
import type { Disk } from '../host/disk.js';
import { refusalWords, withoutLostAndFound } from '../host/folder.js';
import { baseVersion, versionField } from '../refinement/versions.js';
import { E } from '../spec/prelude.js';
import { type Identity, initialVersion, withVersions, writeIdentity } from './identity.js';
import { firstPlace, type StateHead, stateFile } from './node-records.js';
import { type OriginHead, originFile, restoredFrom } from './origin.js';
import { writeSnapshot } from './snapshot.js';

const removeFiles = (disk: Disk, directory: string): void => {
  for (const name of withoutLostAndFound(disk.names(directory))) disk.remove(join(directory, name));
};

/**
 * Makes it: on the disk when this returns. `state` is a protocol's, without what constants give, in the form
 * that `stateVersion` and `protocolVersion` name. `Left`: one sentence; what is in a folder that is not empty stays as
 * it is. `keepsOrigin`: whether the node may have to rejoin from this state later.
 */
export const makeNodeFolder = (
  disk: Disk,
  directory: string,
  identity: Omit<Identity, 'format' | 'version' | 'birth'>,
  state: unknown,
  stateVersion: number | undefined,
  protocolVersion: number,
  keepsOrigin = false,
  writeOtherFiles?: () => void,
): E.Either<string, void> => {
  let wasEmpty = false;
  try {
    disk.makeFolder(directory);
    if (withoutLostAndFound(disk.names(directory)).length > 0)
      return E.left(`${directory} is not empty. Choose an empty or new directory`);
    wasEmpty = true;
    const name = stateFile(firstPlace);
    const head: StateHead = {
      nowMs: 0,
      version: stateVersion,
      life: identity.life,
      name,
      ...versionField(protocolVersion),
    };
    writeSnapshot(disk, join(directory, name), head, state, true);
    const origin: OriginHead = { snapshots: restoredFrom(identity), ...versionField(protocolVersion) };
    if (keepsOrigin) writeSnapshot(disk, join(directory, originFile), origin, state, true);
    writeOtherFiles?.();
    // Last: where it is missing the folder is refused, so that no node begins from a part of a state.
    const first: Identity = { format: 'ironkeel-node', version: initialVersion, ...identity, birth: null };
    // The state may be from after a switchover, and then no later checkpoint may be written in an older form.
    writeIdentity(disk, directory, withVersions(first, { pinned: protocolVersion, agreed: baseVersion }));
    return E.right(undefined);
  } catch (error) {
    // A part of the data would fill the disk, and make the next attempt refuse the directory.
    if (wasEmpty) E.tryCatch(() => removeFiles(disk, directory), String);
    return E.left(`the data directory ${directory} cannot be written: ${refusalWords(error)}`);
  }
};
