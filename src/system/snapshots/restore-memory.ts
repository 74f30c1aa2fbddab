/** Whether restored data fits the memory quota of the new nodes. */
import { getHeapStatistics } from 'node:v8';
import { memoryBudget } from '../serve/memory-limit.js';

/**
 * What one node may hold. Without `--max-memory`, this process stands for the node. An old quota above the default may
 * come from that flag, which the new nodes will have too. It counts up to half of this process's memory.
 */
export const restoreLimit = (memoryBytesMax: number | undefined, oldQuotaBytes: number): number => {
  const processBytes = Math.min(getHeapStatistics().heap_size_limit, process.constrainedMemory() || Infinity);
  return memoryBytesMax ?? Math.max(memoryBudget().storeBytes, Math.min(oldQuotaBytes, Math.floor(processBytes / 2)));
};

const shown = (bytes: number): string => `${bytes} bytes (${(bytes / 2 ** 20).toFixed(1)} MiB)`;

/** Why hosts with these loads cannot be restored, in one sentence; `undefined` if they can. */
export const shortfall = (loads: readonly number[], limitBytes: number, isSharded: boolean): string | undefined => {
  const missing = loads.reduce((sum, bytes) => sum + Math.max(0, bytes - limitBytes), 0);
  if (missing === 0) return undefined;
  const needed = Math.max(...loads);
  return `the data does not fit, and ${shown(missing)} are missing. A node would hold ${shown(needed)}, but its memory quota is ${shown(limitBytes)}. ${isSharded ? 'Add hosts, or use' : 'Use'} nodes with more memory, and pass --max-memory ${Math.floor(needed / 2 ** 20) + 1}MiB or more to both restore and serve`;
};
