/** How a sharded system shows its key ranges on the dashboard. */

import type { ToolContext } from './context.js';
import type { ShardsView } from './shards-view.js';

/** Reads the ranges of one cluster, about once a second. */
export interface ShardsReader {
  /** The ranges in ascending order, which together cover all keys. It does not throw if nodes are down. */
  read(timeoutMs: number): Promise<ShardsView>;
  close(): Promise<void>;
}

/** Opens a reader. */
export type ShardsTool = (context: ToolContext) => Promise<ShardsReader>;
