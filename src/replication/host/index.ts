/** `ironkeel/replication/host`: the imperative parts that an engine's host builds on. */
export { processActions, type ServiceAction } from './action.js';
export { ApplicationFailure } from './application-failure.js';
export { fittingCount } from './batching.js';
export { bytesOfRequest, HeldRequests, hasRoom } from './capacity.js';
export { Cluster, insertAscending } from './cluster.js';
export { StateDiffers } from './comparison.js';
export { type Decided, type ExecutedState, Executor } from './executor.js';
export { FirstQuorum, rsmLoading } from './first-quorum.js';
export { isConsistent } from './inbound-state.js';
export { keyOf } from './keys.js';
export { Members } from './members.js';
export { ownBytes } from './own-bytes.js';
export { PositionQueue } from './position-queue.js';
export { Repetition, repetitionVersion } from './repetition.js';
export { ServiceHost, type ServiceRoles, type WaitingRead } from './service-host.js';
export { type ServiceScope, StepScope } from './step-scope.js';
export { type Leadership, Ticker } from './ticker.js';
export { Transfer } from './transfer.js';
