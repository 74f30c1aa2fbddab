/** The time limit. It is the only thing that depends on the clock, so a seed gives the same result on any machine. */

export class OutOfTime extends Error {}

/** `endMs` is in the clock of `performance.now`. */
export const checkDeadline = (endMs: number): void => {
  if (performance.now() >= endMs) throw new OutOfTime();
};
