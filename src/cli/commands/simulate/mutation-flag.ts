/** `--mutations`: the flag that repeats a run of a guided campaign. */
import type { Mutation } from '../../../checks/simulator/guidance/mutation.js';
import { UsageError } from '../../../platform/outcome.js';

/** Parses `STEP:SEED,...`. */
export const mutationsIn = (text: string): readonly Mutation[] => {
  let previous = -1;
  return text.split(',').map((part) => {
    const [, at = -1, seed = -1] = (/^(\d{1,15}):(\d{1,16})$/.exec(part) ?? []).map(Number);
    if (at <= previous || !Number.isSafeInteger(seed))
      throw new UsageError(
        `--mutations takes STEP:SEED pairs with increasing steps, such as 120:17,340:52, not "${text}". Copy them from the "reproduce:" line of a simulation.`,
      );
    previous = at;
    return { at, seed };
  });
};

/** The flag that asks for these mutations again, if there are any. */
export const mutationFlagOf = (mutations: readonly Mutation[] = []): readonly string[] =>
  mutations.length === 0 ? [] : [`--mutations ${mutations.map(({ at, seed }) => `${at}:${seed}`).join(',')}`];
