/** Seeded choices for the generators of specs. */
import { Random } from '../../../src/platform/random.js';

export class Choices extends Random {
  oneOf<const T>(...values: readonly T[]): T {
    return this.pick(values);
  }

  /** Calls one of the functions. `false` stands for an alternative that does not apply. */
  either<T>(...alternatives: readonly (false | (() => T))[]): T {
    return this.pick(alternatives.filter((alternative) => alternative !== false))();
  }
}

/** The first seed of a test. Set `TLA_FIRST_SEED` to try new specs, or to repeat one that failed. */
export const firstSeed = Number(process.env.TLA_FIRST_SEED ?? 1);
