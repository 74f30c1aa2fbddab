/** Lets a replica whose state differed from the others' repair itself at its next start. */
import { isSystemError, systemDisk } from '../../host/disk.js';
import { realTime } from '../../host/real-time.js';
import { drawNumber } from '../../node/bootstrap/draw.js';
import { awaitRepair, type RepairParts } from '../../node/repair-wait.js';
import { backoffLeftMs, divergedSetsIn, emptyLaterSets } from '../../node/storage/diverged-sets.js';
import { isMarkedDiverged } from '../../node/storage/divergence.js';
import { storedIdentity } from '../admin/access/initial-administrators.js';
import type { ClusterConfig } from '../config/cluster-file.js';
import type { ServeOptions } from './serve-options.js';

/**
 * Resolves to true once the state in the locked data directory may be set aside, and at once to false if it has not
 * differed. Call it only for a node that can rejoin.
 */
export const awaitSelfRepair = async (
  { nodes, cluster }: ClusterConfig,
  { me, dataDir, join, onRepairDelayed }: ServeOptions,
  parts: Pick<RepairParts, 'transport' | 'control'>,
): Promise<boolean> => {
  try {
    if (dataDir === undefined || join === true || !isMarkedDiverged(systemDisk, dataDir)) return false;
    const identity = storedIdentity(dataDir);
    if (identity?.birth == null || identity.cluster !== cluster) return false;
    const group = nodes.find(({ address }) => address === me)?.group;
    const wait: RepairParts = {
      ...parts,
      timers: realTime,
      birth: identity.birth.id,
      question: drawNumber(),
      contacts: nodes.flatMap((node) => (node.group === group ? node.address : [])),
      backoffMs: backoffLeftMs(divergedSetsIn(systemDisk, dataDir), Date.now()),
      onDelay: (delay) => onRepairDelayed?.(delay),
    };
    await new Promise<void>((resolve) => awaitRepair(wait, resolve));
    emptyLaterSets(systemDisk, dataDir);
    return true;
  } catch (error) {
    // Recovery reads the same directory next, and says why the node cannot start.
    if (isSystemError(error)) return false;
    throw error;
  }
};
