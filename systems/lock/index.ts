/** A lock passed around a ring of nodes. README.md states its guarantees. Each layer has its own file. */
export { defaultParameters, type LockConfiguration, type Parameters, parameterTable } from './configuration.js';
export { lockConfiguration, lockRefinement, lockSteps, lockSystem, parameterRanges } from './deprecated.js';
export { type LockAction, LockHost } from './host.js';
export { type LockHistory, lockCluster, lockInvariants } from './invariants.js';
export { type LockMessage, lockCodec, lockSchema } from './messages.js';
export { lockProtocol, type Node, type NodeStep } from './protocol.js';
export { lockSimulation } from './simulation.js';
export { type Grant, type LockSpec, lockService } from './spec.js';
export { lock } from './system.js';
