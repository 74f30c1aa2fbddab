/** `ironkeel/replication/host`: the imperative parts that an engine's host builds on. */
export { processActions, type ServiceAction } from './action.js';
export { fittingCount } from './batching.js';
export { bytesOfRequest, HeldRequests, hasRoom } from './capacity.js';
export { Cluster } from './cluster.js';
export { DiscardedCopies } from './discarded-copies.js';
export { Executor } from './executor.js';
export { isConsistent, tablesIn } from './inbound-state.js';
export { keyOf } from './keys.js';
export { Members } from './members.js';
export { ownBytes } from './own-bytes.js';
export { PositionQueue } from './position-queue.js';
export { Repetition } from './repetition.js';
export { ServiceHost, type ServiceRoles, type WaitingRead } from './service-host.js';
export { StepScope } from './step-scope.js';
export { Ticker } from './ticker.js';
export { Transfer } from './transfer.js';
