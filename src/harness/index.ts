/** `ironkeel/tools`: what a system needs to add operations, status, benchmarks and commands to the command line. */

export type { MoveView, RangeView, ShardsView } from '../system/monitoring/cluster-view.js';
export {
  type FailureExitCodes,
  type RequestFailure,
  showBytes,
  showValue,
  type ToolResult,
  toolResultOf,
  withClient,
} from '../system/tools/answer.js';
export type {
  BenchTool,
  LoadFlag,
  LoadResult,
  LoadSettings,
  MeasuredLoad,
  MeasuredTime,
  Workload,
} from '../system/tools/bench.js';
export type { ClusterStatus, StatusTool } from '../system/tools/cluster-status.js';
export {
  type CommandContext,
  type CommandFlag,
  type CommandFlags,
  defineCommand,
  type FlagValue,
  type FlagValues,
  type SystemCommand,
} from '../system/tools/commands.js';
export type { ToolContext } from '../system/tools/context.js';
export type { ClientOperation, ClientOperations, OperationContext } from '../system/tools/operations.js';
export { type ExitCode, exitCodes, UsageError } from '../system/tools/outcome.js';
export type { RunningService, ServiceTool } from '../system/tools/service.js';
export type { ShardsReader, ShardsTool } from '../system/tools/shards.js';
export { withSharedClient } from '../system/tools/shared-clients.js';
export type { StoreClient, StoreTool } from '../system/tools/store.js';
export { table as formatTable } from '../system/tools/table.js';
export type { SystemTools } from '../system/tools/tools.js';
export type { LoopPort as LoadPort, Operation as LoadOperation } from './bench/load-clients.js';
export { type LoadRequest, type RequestLoad, startRequests } from './bench/requests.js';
export { startLoad } from './bench/store-load.js';
export type { Ending as RequestEnding } from './bench/tally.js';
export { newHistory } from './history.js';
export { judgeHistory } from './service.js';
