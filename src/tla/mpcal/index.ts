/** `ironkeel/mpcal`: what the output of `ironkeel compile` imports, and what a resource of your own needs. */
export type { Attempt, CompiledSpec } from './host/compiled.js';
export { type ExternalResourceParts, externalResource } from './resources/external/kind.js';
export type {
  Access,
  ClientRequest,
  HostResource,
  ModelIo,
  Resource,
  ResourceInvariant,
  ResourceKind,
  ResourceModel,
  ResourceSetup,
} from './shared/resource.js';
export { itemsOf, show } from './values/contents.js';
export type { Data } from './values/data.js';
export { DataError } from './values/data.js';
export { recordOf } from './values/functions.js';
export { operators } from './values/operators.js';
export { same } from './values/order.js';
export { setOf } from './values/sets.js';
