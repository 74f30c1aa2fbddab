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
  /** Values of the system's own options. Read them with `systemOptionsOf`, which includes the two aliases below. */
  readonly systemOptions?: SystemOptions | undefined;
  /** @deprecated Use `systemOptions: { changes }`. */
  readonly changes?: boolean | undefined;
  /** @deprecated Use `systemOptions: { handOvers }`. */
  readonly handOvers?: boolean | undefined;
}

/** The system-specific options that a run sets. A value in `systemOptions` wins over its deprecated alias. */
export const systemOptionsOf = ({ systemOptions = {}, changes, handOvers }: WithSystemOptions): SystemOptions =>
  Object.fromEntries(
    [...Object.entries({ changes, handOvers }), ...Object.entries(systemOptions)].filter(
      ([, value]) => value !== undefined,
    ),
  );

/**
 * Splits options into the two that have fields of their own and the rest. Stored counterexamples and `draw` functions
 * written for 0.1.0 use those fields.
 */
export const splitAliases = (
  options: WithSystemOptions,
): { readonly aliases: { readonly changes?: boolean; readonly handOvers?: true }; readonly others: SystemOptions } => {
  const { changes, handOvers, ...others } = systemOptionsOf(options);
  // An outside system may give either name another type. Such a value has no alias.
  const hasAlias = (value: unknown): boolean => value === undefined || typeof value === 'boolean';
  return {
    aliases: { ...(typeof changes === 'boolean' && { changes }), ...(handOvers === true && { handOvers }) },
    others: {
      ...others,
      ...(!hasAlias(changes) && { changes }),
      ...((!hasAlias(handOvers) || handOvers === false) && { handOvers }),
    },
  };
};

/** Sets every option both in `systemOptions` and in its alias, so that a reader may use either. */
export const withAliases = (options: WithSystemOptions): WithSystemOptions => ({
  changes: undefined,
  handOvers: undefined,
  ...splitAliases(options).aliases,
  systemOptions: systemOptionsOf(options),
});

/** Declare this as `handOvers` if the host code exports `handOver`. The simulator then calls it periodically. */
export const handOversOption: SimulationOption = {
  type: 'boolean',
  description: 'leaders transfer leadership periodically, as they do before a shutdown',
};
