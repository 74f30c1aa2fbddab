/** `ironkeel/tools`: what a system needs to add operations, status, benchmarks and commands to the command line. */

export {
  type FailureExitCodes,
  type RequestFailure,
  showBytes,
  showValue,
  type ToolResult,
  toolResultOf,
  withClient,
} from '../define/tools/answer.js';
export type { BenchTool, LoadFlag, LoadSettings, MeasuredLoad } from '../define/tools/bench.js';
export type { ClusterStatus, StatusTool } from '../define/tools/cluster-status.js';
export { type CommandFlags, defineCommand, type SystemCommand } from '../define/tools/commands.js';
export type { ToolContext } from '../define/tools/context.js';
export type { ClientOperation, ClientOperations, OperationContext } from '../define/tools/operations.js';
export type { ServiceTool } from '../define/tools/service.js';
export type { ShardsReader, ShardsTool } from '../define/tools/shards.js';
export { withSharedClient } from '../define/tools/shared-clients.js';
export type { StoreClient } from '../define/tools/store.js';
export { exitCodes, UsageError } from '../platform/outcome.js';
export { type RequestLoad, startRequests } from './bench/requests.js';
export { newHistory } from './history.js';
export { judgeHistory } from './service.js';
