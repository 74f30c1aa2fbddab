/** Invariants that are written as plain predicates. */
import type { ClusterTime, Evidence } from '../refinement/cluster/cluster.js';

/** Predicates by name. `true` and `undefined` mean that one holds. `false` and an object of evidence mean it fails. */
export type Predicates<A> = Readonly<Record<string, (subject: A) => boolean | Evidence>>;

/** Like `Predicates`, with the time as a second argument. */
export type TimedPredicates<A> = Readonly<Record<string, (subject: A, time: ClusterTime) => boolean | Evidence>>;

/** The evidence for a predicate's verdict. A plain `false` gets `shown`. */
export const evidenceOf = (verdict: boolean | Evidence, shown: () => Evidence): Evidence => {
  if (verdict === true || verdict === undefined) return undefined;
  return typeof verdict === 'object' && verdict !== null ? { ...verdict } : shown();
};
