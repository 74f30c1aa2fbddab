/** `ironkeel/protocol`: the API for writing specs and protocols. */
export * from '../spec/index.js';
export {
  type Action,
  type ActionProtocol,
  type ActionStep,
  actionsOf,
  anyKind,
  anytime,
  type Booted,
  ignoring,
  type Next,
  protocolOf,
  type StepOf,
  uncheckedProtocolOf,
} from './actions.js';
export type { EnabledSteps, Surroundings } from './behavior.js';
export type { SystemState } from './global-state.js';
export type { ChangedKeys, MapValue, OnReplaced } from './maps/map-value.js';
export { type OrderedDraft, OrderedMap } from './maps/ordered-map.js';
export { type MapDraft, type MapKey, type MapPart, PersistentMap, positions } from './maps/persistent-map.js';
export { SequenceMap } from './maps/sequence-map.js';
export * as network from './network.js';
export { type NetworkSemantics, networks } from './network.js';
export type { ProtocolHost, Successor } from './protocol.js';
export { actionsOfRole } from './role-actions.js';
export type { SentPackets } from './sent-packets.js';
