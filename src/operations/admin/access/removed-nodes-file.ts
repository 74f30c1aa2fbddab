/** The file `removed-nodes`, with one address per line. It keeps the removals that the node's state does not hold. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { privateFileMode } from '../../../host/directories.js';
import { isSystemError, systemDisk } from '../../../host/disk.js';
import { createFile, replaceFile } from '../../../platform/text/replace-file.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { RemovalMemory } from './removal-watch.js';

/** A failure of the disk is no reason to stop here: the node then learns of the removals from its peers again. */
const unlessDiskFails = <A>(work: () => A, otherwise: A): A => {
  try {
    return work();
  } catch (error) {
    if (!isSystemError(error)) throw error;
    return otherwise;
  }
};

/** The memory in a locked data directory. */
export const removedNodesFile = (directory: string): RemovalMemory => {
  const path = join(directory, 'removed-nodes');
  return {
    recall: () => unlessDiskFails(() => readFileSync(path, 'utf8').split('\n').filter(Boolean) as EndPoint[], []),
    remember: (nodes) =>
      unlessDiskFails(() => {
        const text = nodes.map((node) => `${node}\n`).join('');
        if (systemDisk.exists(path)) replaceFile(path, text);
        else createFile(path, text, privateFileMode);
        systemDisk.syncFolder(directory);
      }, undefined),
  };
};
