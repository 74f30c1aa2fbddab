/** Whether restored data fits the memory quota of the new nodes. */

import { machineBytes } from '../../platform/memory.js';
import { E } from '../../spec/prelude.js';
import { defaultStoreBytes } from '../config/memory-limit.js';

/**
 * What one node may hold. Without `--max-memory`, an old node's quota counts too: it may come from flags that only
 * `serve` gets. This process's heap is no bound, because large values lie outside it.
 */
export const restoreLimit = (memoryBytesMax: number | undefined, oldQuotaBytes: number, application?: string): number =>
  memoryBytesMax ?? Math.max(defaultStoreBytes(application), Math.min(oldQuotaBytes, machineBytes()));

const shown = (bytes: number): string => `${bytes} bytes (${(bytes / 2 ** 20).toFixed(1)} MiB)`;

/** The bytes that each new host gets, and what is known of their quota. */
interface Fit {
  readonly loads: readonly number[];
  /** The result of `restoreLimit`. */
  readonly limitBytes: number;
  readonly memoryBytesMax: number | undefined;
  readonly application?: string | undefined;
  readonly isSharded: boolean;
  /** Earlier releases restored any size and had no `--max-memory` here, so a guess must not refuse their snapshots. */
  readonly isOfEarlierRelease: boolean;
}

/** `Left` is the reason to refuse the restore. Data above the default quota gets a warning. */
export const checkFit = (fit: Fit): E.Either<string, { readonly warning?: string }> => {
  const { loads, limitBytes, memoryBytesMax, isSharded, isOfEarlierRelease } = fit;
  const missing = loads.reduce((sum, bytes) => sum + Math.max(0, bytes - limitBytes), 0);
  const needed = Math.max(...loads);
  const flag = `--max-memory ${Math.floor(needed / 2 ** 20) + 1}MiB or more`;
  if (missing > 0 && (memoryBytesMax !== undefined || !isOfEarlierRelease || needed > machineBytes()))
    return E.left(
      `the data does not fit, and ${shown(missing)} are missing. A node would hold ${shown(needed)}, but its memory quota is ${shown(limitBytes)}. ${isSharded ? 'Add hosts, or use' : 'Use'} nodes with more memory, and pass ${flag} to both restore and serve`,
    );
  const excess = needed - (memoryBytesMax ?? defaultStoreBytes(fit.application));
  if (excess <= 0) return E.right({});
  return E.right({
    warning: `a node will hold ${shown(needed)}, which is ${shown(excess)} above the default memory quota of this process. Give serve more memory, or ${flag}`,
  });
};
