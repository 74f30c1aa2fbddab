/** What generated code is written against. */
import type { SpecRuntime } from '../shared/layout.js';
import type { Data } from '../values/data.js';

/**
 * One attempt of a label. `locals` and `variables` are copies, which the node keeps only if the label returns the next
 * one. If it returns `undefined`, the node undoes its reads and writes, and retries with other choices or later.
 */
export interface Attempt<Locals, Variables> {
  readonly self: Data;
  readonly locals: Locals;
  readonly variables: Variables;
  /** Reads the resource behind a parameter. `undefined` means that the attempt must abort. */
  read(parameter: string, path: readonly Data[]): Data | undefined;
  /** Writes to the resource behind a parameter. False means that the attempt must abort. */
  write(parameter: string, path: readonly Data[], value: Data): boolean;
  /** Chooses one of `count` branches, counted from 0. */
  either(count: number): number;
  /** Chooses an element of a set. `undefined` means that the set is empty. */
  pick(set: Data): Data | undefined;
  /** Stops the node because an assertion failed at `place`. */
  fail(assertion: string, place: string): never;
}

/** Runs one label, and returns the next value of `pc`, or `undefined` to abort. */
export type CompiledLabel = (attempt: Attempt<never, never>) => string | undefined;

/** The labels of each instance, by its name and their locations. */
export type CompiledLabels = Readonly<Record<string, Readonly<Record<string, CompiledLabel>>>>;

/** What a file written by `ironkeel compile` exports as `createLabels`. */
export type CompiledSpec = (runtime: SpecRuntime) => CompiledLabels;
