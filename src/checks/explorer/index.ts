/**
 * The model checker. It visits every reachable state within a model's bounds breadth first, so a safety violation has a
 * shortest trace (docs/explore.md).
 */
export {
  type ActionCoverage,
  type Exploration,
  type ExploreOptions,
  ExploreRefusal,
  type FoundViolation,
  type OpenProperty,
  type Progress,
  type ShownStep,
  type StopReason,
} from './exploration.js';
export { type FaultKind, ModelFault } from './fault.js';
export { follow } from './follow.js';
export { type HostedState, type HostedStep, type HostModelParts, hostModel } from './host-model.js';
export {
  type CounterexampleToInduction,
  type InductionParts,
  type InductionResult,
  judgeInduction,
} from './induction.js';
export { type TraceOf, traceItf } from './itf.js';
export { brokenAlong, type ModelImport, traceTest } from './kept-trace.js';
export {
  type ActionModel,
  type ActionValue,
  always,
  alwaysEventually,
  alwaysStep,
  eventuallyAlways,
  type Fairness,
  leadsTo,
  noDeadlock,
  type Property,
  type StateModel,
  type StateProperty,
  type StepProperty,
  type SuccessorModel,
  sometimes,
  type Verdict,
} from './model.js';
export { exploreInParallel } from './parallel.js';
export { PartPool } from './part-pool.js';
export {
  type Multiset,
  multisetOf,
  type NetworkAction,
  networkActions,
  networkAfter,
  withItems,
  withoutItem,
} from './parts/multiset.js';
export { symmetrySets } from './parts/symmetry.js';
export {
  type ExploredCluster,
  type HostStep,
  type ProtocolModelParts,
  protocolModel,
} from './protocol-model.js';
export { randomWalks, type Walked, type WalkOptions } from './random-walks.js';
export { explore } from './search.js';
export type { FairnessCondition, Formula, StateAtom, StepAtom, TemporalSpec } from './temporal/formula.js';
export type { ModelSource } from './worker-protocol.js';
