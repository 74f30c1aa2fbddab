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
  type Next,
  protocolOf,
  type StepOf,
  uncheckedProtocolOf,
} from './actions.js';
export type { EnabledSteps } from './behavior.js';
export type { MapValue } from './maps/map-value.js';
export { type OrderedDraft, OrderedMap } from './maps/ordered-map.js';
export { type MapDraft, type MapKey, PersistentMap } from './maps/persistent-map.js';
export { SequenceMap } from './maps/sequence-map.js';
export * as network from './network.js';
export { type NetworkSemantics, networks } from './network.js';
export type { ProtocolHost, Successor } from './protocol.js';
export { actionsOfRole } from './role-actions.js';
