/**
 * Decides from the digests of one comparison whether a replica must stop (README.md, "Replicas compare themselves").
 */
import type { EndPoint } from '../../spec/endpoint.js';

/** The number of members whose digests count against the replica `me`, if it must stop. */
type Verdict = (
  me: EndPoint,
  cluster: { readonly replicas: readonly EndPoint[]; readonly quorum: number },
  digests: ReadonlyMap<EndPoint, number>,
) => number | undefined;

/** A member that has not reported may have this replica's state. */
const othersThan = (me: EndPoint, replicas: readonly EndPoint[], digests: ReadonlyMap<EndPoint, number>): number[] => {
  const mine = digests.get(me);
  return mine === undefined ? [] : replicas.map((one) => digests.get(one) ?? mine).filter((digest) => digest !== mine);
};

/** A replica stops once no majority can share its state. */
export const verdictOn: Verdict = (me, { replicas, quorum }, digests) => {
  const { length } = othersThan(me, replicas, digests);
  return length > replicas.length - quorum ? length : undefined;
};

/**
 * The verdict in a cluster that confirms results: only a majority that agrees stops a replica. If all differ, no client
 * gets a result, and the nodes keep running so that they can report who differs.
 */
export const majorityVerdictOn: Verdict = (me, { replicas, quorum }, digests) => {
  const different = othersThan(me, replicas, digests);
  const isMajority = (digest: number): boolean => different.filter((other) => other === digest).length >= quorum;
  return different.some(isMajority) ? different.length : undefined;
};
