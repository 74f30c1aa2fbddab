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
export type { BenchTool, LoadFlag, LoadSettings, MeasuredLoad } from '../system/define/tools/bench.js';
export type { ClusterStatus, StatusTool } from '../system/define/tools/cluster-status.js';
export { type CommandFlags, defineCommand, type SystemCommand } from '../system/define/tools/commands.js';
export type { ToolContext } from '../system/define/tools/context.js';
export type { ClientOperation, ClientOperations, OperationContext } from '../system/define/tools/operations.js';
export { exitCodes, UsageError } from '../system/define/tools/outcome.js';
export type { ServiceTool } from '../system/define/tools/service.js';
export type { ShardsReader, ShardsTool } from '../system/define/tools/shards.js';
export { withSharedClient } from '../system/define/tools/shared-clients.js';
export type { StoreClient } from '../system/define/tools/store.js';
export { type RequestLoad, startRequests } from './bench/requests.js';
export { newHistory } from './history.js';
export { judgeHistory } from './service.js';
