/** `ironkeel/mpcal`: what the output of `ironkeel compile` imports, and what a resource of your own needs. */
export type { Attempt, CompiledLabel, CompiledLabels, CompiledSpec } from './host/compiled.js';
export { type ExternalConnection, type ExternalResourceParts, externalResource } from './resources/external/kind.js';
export type { SpecRuntime } from './shared/layout.js';
export type {
  Access,
  Cells,
  ClientReply,
  ClientRequest,
  ClientSettings,
  Formula,
  HostResource,
  ModelIo,
  RequestForm,
  Resource,
  ResourceInvariant,
  ResourceIo,
  ResourceKind,
  ResourceModel,
  ResourceOptions,
  ResourceSetup,
  Use,
} from './shared/resource.js';
export { elementsOf, entriesOf, itemsOf, show } from './values/contents.js';
export type { Data } from './values/data.js';
export { DataError, modelValue } from './values/data.js';
export { functionOf, lookUp, recordOf } from './values/functions.js';
export type { Library, LibraryArgument } from './values/library.js';
export { operators } from './values/operators.js';
export { same } from './values/order.js';
export { sequenceOf } from './values/sequences.js';
export { setOf } from './values/sets.js';
