/**
 * Counts the bytes that this thread's protocol steps have built or copied. A node that runs its protocol directly ends
 * a step by it. No protocol may read the count, so it affects only the order of steps.
 */

/** A step starts no further request or batch once it has done this much work. */
export const stepWorkBytesMax = 4 * 2 ** 20;

/** What executing one command counts toward a step, besides the bytes of its values. */
export const commandWorkBytes = 256;

let total = 0;

/** Adds to the count. */
export const countWork = (bytes: number): void => {
  total += bytes;
};

/** The count so far. Only the difference between two readings has a meaning. */
export const workDone = (): number => total;
