/** The stack of an exception, for the evidence of a violation. */

/** Bounds the walk, because a chain of causes may be cyclic. */
const causesMax = 8;

/** The stacks of `error` and of its causes, the original one first. `undefined` if it is not an `Error`. */
export const stackOf = (error: unknown): string | undefined => {
  const stacks: string[] = [];
  for (let one = error; one instanceof Error && stacks.length < causesMax; one = one.cause)
    stacks.unshift(one.stack ?? one.message);
  return stacks.length === 0 ? undefined : stacks.join('\nrethrown as ');
};
