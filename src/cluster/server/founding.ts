/** Decides whether a node may found its cluster, and tells the operator how to allow that (docs/nodes.md#bootstrap). */

import { resolve } from 'node:path';
import { isSystemError, systemDisk } from '../../host/disk.js';
import { hasIdentity } from '../../node/storage/identity.js';
import { contentsOf, hasInitMark } from '../../node/storage/init-mark.js';
import { isMarkedJoining } from '../../node/storage/joining-mark.js';
import { restoredFrom } from '../../node/storage/origin.js';
import { storedIdentity } from '../../operations/admin/access/initial-administrators.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { hasNeverJoined } from '../../operations/real-node/rejoin-check.js';
import type { FoundingConsent } from '../../operations/real-node/serve-options.js';
import { UsageError } from '../../platform/outcome.js';
import { shellWord } from '../../platform/text/quote.js';
import { type ClusterNode, foundersOf } from '../../refinement/definition.js';

/** The node that creates the bootstrap record. No cluster can be founded without it. */
export const founderOf = ({ nodes }: ClusterConfig): ClusterNode => foundersOf(nodes)[0] as ClusterNode;

/**
 * What a data directory holds. `unused`: nothing, or the files of a node that never entered a cluster. `other`: a
 * node's state or foreign files. Throws on I/O errors.
 */
export const directoryKind = (directory: string): 'unused' | 'restored' | 'other' => {
  const place = { disk: systemDisk, directory };
  if (!hasIdentity(systemDisk, directory)) {
    const names = systemDisk.exists(directory) ? contentsOf(place) : [];
    return names.every((name) => name === 'node.json.draft') ? 'unused' : 'other';
  }
  const identity = storedIdentity(directory);
  if (identity === undefined || !hasNeverJoined(directory)) return 'other';
  // A node that joins a restored cluster copies the restored state from a peer, which is not the operator's doing.
  return restoredFrom(identity) === undefined || isMarkedJoining(place) ? 'unused' : 'restored';
};

const hasLastingConsent = ({ bootstrap }: ClusterConfig): boolean => {
  const value = process.env.IRONKEEL_BOOTSTRAP ?? '';
  if (!/^(|1|true|yes|on|0|false|no|off)$/i.test(value))
    throw new UsageError(`IRONKEEL_BOOTSTRAP takes true or false, not "${value}".`);
  return bootstrap ?? /^(1|true|yes|on)$/i.test(value);
};

/** Recovery reports a directory that cannot be read, and refuses foreign files. */
const isUnused = (directory: string): boolean => {
  try {
    return directoryKind(directory) === 'unused';
  } catch (error) {
    if (isSystemError(error)) return false;
    throw error;
  }
};

/** `undefined` if the node needs no consent. `file` is the path of `config`. */
export const consentFor = (
  config: ClusterConfig,
  file: string,
  node: ClusterNode,
  dataDir: string | undefined,
): FoundingConsent | undefined => {
  if (dataDir === undefined || founderOf(config).id !== node.id || hasLastingConsent(config)) return undefined;
  if (!isUnused(dataDir)) return undefined;
  const directory = resolve(dataDir);
  const command = `ironkeel init --config ${shellWord(resolve(file))} --data-dir ${shellWord(directory)}`;
  return {
    isGiven: () => hasInitMark({ disk: systemDisk, directory }, config.cluster),
    request: (canRejoin) =>
      `its data directory ${directory} holds no state of cluster "${config.cluster}". Is that the intended directory, and is its volume mounted? ${canRejoin ? 'If the other nodes are serving, restart this one with --join to rejoin. ' : ''}To found a new, empty cluster, run "${command}"`,
  };
};
