/** What `ironkeel status` reports about a cluster. */
import type { StatusFields } from '../../operations/admin/status.js';
import type { ExitCode } from '../../platform/outcome.js';
import type { ToolContext } from './context.js';

/** The state of the nodes, and whether the cluster is healthy. */
export interface ClusterStatus {
  /**
   * One row for each node, or for each group if the cluster has groups, in configuration order; `undefined` for no
   * reply. Each field is a column.
   */
  readonly nodes: readonly (StatusFields | undefined)[];
  /** By default 0 if a majority replied, otherwise 4. */
  readonly exitCode?: ExitCode;
  /** Problems and advice, for stderr. Each entry is one sentence without a final period. */
  readonly problems?: readonly string[];
  /** Added to the object that `--json` prints. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** Printed below the table. */
  readonly text?: string;
}

/** Asks the cluster for its status. */
export type StatusTool = (context: ToolContext, timeoutMs: number) => Promise<ClusterStatus>;
