/** A system's declared bound on clock drift (docs/nodes.md). */

/** A system's assumption about its nodes' clocks. */
export interface ClockBound {
  /** No clock runs more than `1 + driftMax` times as fast as another, and none jumps. */
  readonly driftMax: number;
}

/** The rate closest to `rate` that the bound allows. */
export const boundedRate = (rate: number, bound: ClockBound | undefined): number => {
  const fastest = Math.sqrt(1 + (bound?.driftMax ?? Infinity));
  return Math.min(fastest, Math.max(1 / fastest, rate));
};

/** The tightest of the bounds, as a field of `Claims`. A system that builds on others inherits their assumptions. */
export const inheritedClocks = (
  ...claims: readonly { readonly clocks?: ClockBound }[]
): { readonly clocks?: ClockBound } => {
  const driftMax = Math.min(...claims.map(({ clocks }) => clocks?.driftMax ?? Infinity));
  return driftMax === Infinity ? {} : { clocks: { driftMax } };
};
