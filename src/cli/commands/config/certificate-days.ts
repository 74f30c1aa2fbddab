/** Spreads the ends of the nodes' certificates, so that a missed renewal takes one node out of service and not all. */

const dayMs = 86_400_000;

/** Apple's verifier refuses a server's certificate that lasts longer. */
export const serverDaysMax = 825;

/** The period of the expiry warning. */
const gapDaysMax = 30;

/** A large cluster gets smaller gaps, so that they add up to no more than this. */
const spreadDays = 365;

/**
 * How many days a node's certificate lasts if it starts at `startMs`: as many as possible, without ending close to one
 * of `otherEndsMs`. `nodes` is the size of the cluster.
 */
export const staggeredDays = (startMs: number, otherEndsMs: readonly number[], nodes: number): number => {
  const gapDays = Math.max(1, Math.min(gapDaysMax, Math.floor(spreadDays / nodes)));
  const taken = otherEndsMs.map((endMs) => Math.round((endMs - startMs) / dayMs));
  let days = serverDaysMax;
  while (taken.some((other) => Math.abs(other - days) < gapDays)) days--;
  return days;
};
