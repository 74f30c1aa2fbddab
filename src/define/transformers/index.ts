/** `ironkeel/transformers`: functions that make systems, or make them tolerate more (docs/write-a-protocol.md). */

export { projectedComponent } from '../compose/refinement.js';
export { type PartTable, wrapSystem } from '../compose/wrap.js';
export { type GhostParts, type GhostTypes, ghost } from './ghost.js';
export type { HandlerContext, Handlers, NodePlace, RequestId } from './handlers/protocol.js';
export { type HandlerParts, type HandlerTypes, handlers } from './handlers.js';
export { type PrimaryBackupTypes, primaryBackup } from './primary-backup.js';
export { type ReliableOptions, type ReliableTypes, reliable } from './reliable.js';
export { type SeqNumTypes, seqNum } from './seq-num.js';
export { stateMachineParts } from './state-machine/parts.js';
export type { StateMachine } from './state-machine.js';
export { type Widening, widen } from './widen.js';
