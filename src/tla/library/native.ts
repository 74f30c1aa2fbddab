/** How built-in modules are written: operators in TypeScript, and optionally more of them in TLA+. */
import type { Atoms } from '../values/atoms.js';
import { type Value, ValueError } from '../values/value.js';

/** An operator that is passed as an argument. */
export type OperatorValue = (...args: Value[]) => Value;

/** What the operators of one loaded spec share. */
export interface Runtime {
  readonly atoms: Atoms;
  /** Receives the lines of `Print` and `PrintT`. */
  print: (line: string) => void;
  /** The position in the pseudo-random sequence. Each evaluation resets it, so that evaluations can be repeated. */
  draws: number;
}

export interface Native {
  /** For each parameter, 0 if it is a value, or the arity of the operator that it expects. */
  readonly arities: readonly number[];
  readonly run: (...args: never[]) => Value;
  /** Whether `run` takes the `Runtime` as its first argument. */
  readonly needsRuntime: boolean;
  /** Whether two calls with the same arguments may differ, so that the result must not be cached. */
  readonly isImpure: boolean;
}

export type Natives = Readonly<Record<string, Native>>;

export interface BuiltInModule {
  readonly extends?: readonly string[];
  readonly natives?: Natives;
  /** Further definitions in TLA+. They may use the module's natives, and whatever they instantiate locally. */
  readonly text?: string;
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
