/** `ironkeel/mpcal`: what the output of `ironkeel compile` imports, and what a resource of your own needs. */
export type { Attempt, CompiledLabel, CompiledLabels, CompiledSpec } from './host/compiled.js';
export type { SpecRuntime } from './shared/layout.js';
export type { Data } from './values/data.js';
export type { Library, LibraryArgument } from './values/library.js';
export { operators } from './values/operators.js';
