/** Simulation options that a system declares for itself. The framework carries their values to the system's `draw`. */

/** A JSON value, so that it can reach worker threads and counterexample files. */
export type SystemOptionValue =
  | null
  | boolean
  | number
  | string
  | readonly SystemOptionValue[]
  | { readonly [name: string]: SystemOptionValue | undefined };

/** The values of a run's system-specific options, by name. */
export type SystemOptions = Readonly<Record<string, SystemOptionValue | undefined>>;

/** Declares an option that `ironkeel simulate --option NAME=VALUE` can set. */
export type SimulationOption = { readonly description: string } & (
  | { readonly type: 'boolean' }
  | { readonly type: 'integer'; readonly min: number; readonly max: number }
  | { readonly type: 'choice'; readonly choices: readonly string[] }
);

/** A system's declarations, by option name. */
export type SimulationOptions = Readonly<Record<string, SimulationOption>>;

/** The part of a run's options that belongs to the system. */
export interface WithSystemOptions {
  /** Values of the system's own options. */
  readonly systemOptions?: SystemOptions | undefined;
}

/** The system-specific options that a run sets. */
export const systemOptionsOf = ({ systemOptions = {} }: WithSystemOptions): SystemOptions =>
  Object.fromEntries(Object.entries(systemOptions).filter(([, value]) => value !== undefined));

/** Declare this as `handOvers` if the host code exports `handOver`. The simulator then calls it periodically. */
export const handOversOption: SimulationOption = {
  type: 'boolean',
  description: 'leaders transfer leadership periodically, as they do before a shutdown',
};
