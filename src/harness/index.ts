/** `ironkeel/tools`: what a system needs to add operations, status, benchmarks and commands to the command line. */

export {
  type FailureExitCodes,
  type RequestFailure,
  showBytes,
  showValue,
  type ToolResult,
  toolResultOf,
  withClient,
} from '../system/define/tools/answer.js';
export type {
  BenchTool,
  LoadFlag,
  LoadResult,
  LoadSettings,
  MeasuredLoad,
  MeasuredTime,
  Workload,
} from '../system/define/tools/bench.js';
export type { ClusterStatus, StatusTool } from '../system/define/tools/cluster-status.js';
export {
  type CommandContext,
  type CommandFlag,
  type CommandFlags,
  defineCommand,
  type FlagValue,
  type FlagValues,
  type SystemCommand,
} from '../system/define/tools/commands.js';
export type { ToolContext } from '../system/define/tools/context.js';
export type { ClientOperation, ClientOperations, OperationContext } from '../system/define/tools/operations.js';
export { type ExitCode, exitCodes, UsageError } from '../system/define/tools/outcome.js';
export type { RunningService, ServiceTool } from '../system/define/tools/service.js';
export type { ShardsReader, ShardsTool } from '../system/define/tools/shards.js';
export type { MoveView, RangeView, ShardsView } from '../system/define/tools/shards-view.js';
export { withSharedClient } from '../system/define/tools/shared-clients.js';
export type { StoreClient, StoreTool } from '../system/define/tools/store.js';
export { table as formatTable } from '../system/define/tools/table.js';
export type { SystemTools } from '../system/define/tools/tools.js';
export type { LoopPort as LoadPort, Operation as LoadOperation } from './bench/load-clients.js';
export { type LoadRequest, type RequestLoad, startRequests } from './bench/requests.js';
export { startLoad } from './bench/store-load.js';
export type { Ending as RequestEnding } from './bench/tally.js';
export { newHistory } from './history.js';
export { judgeHistory } from './service.js';
