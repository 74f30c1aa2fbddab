/** Connects a real node's memory quota to the size of its files (src/node/storage/checkpoint-policy.ts). */

import { retainedShare } from '../../node/storage/checkpoint-policy.js';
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
