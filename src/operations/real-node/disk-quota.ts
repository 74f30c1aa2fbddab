/** Connects a real node's memory quota to the size of its files (src/node/storage/checkpoint-policy.ts). */

import { retainedShare } from '../../node/storage/checkpoint-policy.js';
import { limitFor } from '../../node/storage/volume-limit.js';
import { measureSpace } from '../../node/storage/volume-space.js';
import type { NodeHealth } from '../../refinement/health.js';
import type { ParameterTable } from '../../spec/constants.js';
import { natMax } from '../../spec/nat.js';
import { type MemoryBudget, queueDefaults } from '../config/memory-limit.js';

/** The most data that the store can hold. A joining node has no quota yet, so its `--max-memory` stands in. */
export const diskQuotaOf = (
  health: Pick<NodeHealth, 'memory'> | undefined,
  memoryBytesMax: number | undefined,
): number | undefined => {
  const { limitBytes = natMax, usedBytes = 0 } = health?.memory ?? {};
  return limitBytes < natMax ? Math.max(limitBytes, usedBytes) : memoryBytesMax;
};

/** Below this, a few of the largest requests would cost a lagging replica a state transfer. */
const retainedBytesMin = 4 * 2 ** 20;

/** Every checkpoint holds the retained log, so a small `--max-memory` lowers its default size. */
export const retentionDefaults = (
  table: ParameterTable,
  budget: MemoryBudget,
  memoryBytesMax = Infinity,
): Record<string, number> => {
  const shareBytes = Math.max(retainedBytesMin, Math.floor(retainedShare * memoryBytesMax));
  if (shareBytes >= budget.queueBytes) return {};
  const { retainBytesMax } = queueDefaults(table, { ...budget, queueBytes: shareBytes });
  return retainBytesMax === undefined ? {} : { retainBytesMax };
};

/** `budget`, with queues that fit the volume of `directory`. A checkpoint holds the requests in each of them. */
export const withinVolume = (budget: MemoryBudget, directory: string | undefined): MemoryBudget => {
  const space = directory === undefined ? undefined : measureSpace(directory);
  if (space === undefined) return budget;
  // A power of two, because a restart under other parameters costs a checkpoint.
  const shareBytes = 2 ** Math.floor(Math.log2(retainedShare * limitFor(space.ownBytes + space.freeBytes)));
  return {
    ...budget,
    queueBytes: Math.min(budget.queueBytes, Math.ceil(shareBytes)),
    // A replica that returns receives its peers' whole backlog, and keeps it until it has their state.
    transferBytes: Math.min(budget.transferBytes, Math.max(2 * 2 ** 20, 4 * shareBytes)),
  };
};
