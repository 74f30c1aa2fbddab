/** A mutation makes a run diverge from its seed's run at a chosen protocol step. */

/** The run is unchanged before the protocol step `at`, counted from 0. After it, `seed` affects its choices. */
export interface Mutation {
  readonly at: number;
  readonly seed: number;
}

/**
 * The seed that the campaign assigned to this run. Mutated runs share their parent's `seed`, so for them this is the
 * seed of the last mutation.
 */
export const ownSeedOf = (run: {
  readonly seed: number;
  readonly mutations?: readonly Mutation[] | undefined;
}): number => run.mutations?.at(-1)?.seed ?? run.seed;
