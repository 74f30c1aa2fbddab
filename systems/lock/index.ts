/** A lock passed around a ring of nodes. README.md states its guarantees. Each layer has its own file. */
export type { LockConfiguration, Parameters } from './configuration.js';
export { LockHost } from './host.js';
export { type LockHistory, lockCluster } from './invariants.js';
export type { LockMessage } from './messages.js';
export { lockProtocol, type Node } from './protocol.js';
export type { Grant, LockSpec } from './spec.js';
export { lock } from './system.js';
