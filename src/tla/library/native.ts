/** How built-in modules are written: operators in TypeScript, and optionally more of them in TLA+. */
import type { Runtime } from '../runtime/runtime.js';
import { type Value, ValueError } from '../values/value.js';

/** An operator that is passed as an argument. */
export type OperatorValue = (...args: Value[]) => Value;

/** What a result depends on, besides the arguments. `search` stands for the registers and the statistics. */
export type Dependency = 'level' | 'search' | 'random' | 'files' | 'environment';

export interface Native {
  /** For each parameter, 0 if it is a value, or the arity of the operator that it expects. */
  readonly arities: readonly number[];
  readonly run: (...args: never[]) => Value;
  /** Whether `run` takes the `Runtime` as its first argument. */
  readonly needsRuntime: boolean;
  /** Whether two calls with the same arguments may differ, so that the result must not be cached. */
  readonly isImpure: boolean;
  /** With `search`, `run` takes the level of the current state as its last argument. */
  readonly dependsOn?: Dependency;
}

export type Natives = Readonly<Record<string, Native>>;

export interface BuiltInModule {
  readonly extends?: readonly string[];
  readonly natives?: Natives;
  /** Further definitions in TLA+. They may use the module's natives, and whatever they instantiate locally. */
  readonly text?: string;
  /** The operators that take precedence over those of a library file with this name; all of them by default. */
  readonly overrides?: readonly string[];
}

const valuesOnly = (count: number): number[] => new Array<number>(count).fill(0);

/** Operators whose parameters are all values. */
export const natives = (table: Readonly<Record<string, (...args: Value[]) => Value>>): Natives =>
  Object.fromEntries(Object.entries(table).map(([name, run]) => [name, higherOrder(valuesOnly(run.length), run)]));

export const higherOrder = (arities: readonly number[], run: Native['run']): Native => ({
  arities,
  run,
  needsRuntime: false,
  isImpure: false,
});

export const withRuntime = (run: (runtime: Runtime, ...args: Value[]) => Value, isImpure: boolean): Native => ({
  arities: valuesOnly(run.length - 1),
  run,
  needsRuntime: true,
  isImpure,
});

/** Operators, with their arities, that a spec may mention but not evaluate. */
export const refused = (reason: string, arities: Readonly<Record<string, number>>): Natives =>
  Object.fromEntries(
    Object.entries(arities).map(([name, arity]) => [
      name,
      higherOrder(valuesOnly(arity), () => {
        throw new ValueError(`${name} is not supported: ${reason}`);
      }),
    ]),
  );

/** Operators that take the `Runtime`, and depend on more than their arguments. */
export const dependent = (
  dependsOn: Dependency,
  table: Readonly<Record<string, (runtime: Runtime, ...args: Value[]) => Value>>,
): Natives =>
  Object.fromEntries(
    Object.entries(table).map(([name, run]) => [
      name,
      { ...withRuntime(run, dependsOn === 'random' || dependsOn === 'search'), dependsOn },
    ]),
  );
