/** The folder of a node that has never run, and is to begin in a state that somebody else made. */
import { join } from 'node:path';
import type { Disk } from '../host/disk.js';
import { refusalWords } from '../host/folder.js';
import { E } from '../spec/prelude.js';
import { type Identity, version, writeIdentity } from './identity.js';
import { firstPlace, type StateHead, stateFile } from './node-records.js';
import { writeSnapshot } from './snapshot.js';

/**
 * Makes it: on the disk when this returns. `state` is a protocol's, without what constants give, and `stateVersion`
 * that of its form. `Left`: one sentence; what is in a folder that is not empty stays as it is.
 */
export const makeNodeFolder = (
  disk: Disk,
  directory: string,
  identity: Omit<Identity, 'format' | 'version' | 'birth'>,
  state: unknown,
  stateVersion: number | undefined,
): E.Either<string, void> => {
  try {
    disk.makeFolder(directory);
    if (disk.names(directory).length > 0)
      return E.left(`${directory} is not empty, and nothing in it is overwritten: name another folder`);
    const name = stateFile(firstPlace);
    const head: StateHead = { nowMs: 0, version: stateVersion, life: identity.life, name };
    writeSnapshot(disk, join(directory, name), head, state, true);
    // Last: where it is missing the folder is refused, so that no node begins from a part of a state.
    writeIdentity(disk, directory, { format: 'ironkeel-node', version, ...identity, birth: null });
    return E.right(undefined);
  } catch (error) {
    return E.left(`the folder ${directory} cannot be written: ${refusalWords(error)}`);
  }
};
