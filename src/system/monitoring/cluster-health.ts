/** Derives a cluster's health from the views of its nodes. Pure. */

import type { ShardsView } from '../define/tools/shards-view.js';
import type { ClusterView, NodeView } from './cluster-view.js';
import type { Roster } from './node-views.js';

const isMember = ({ state }: NodeView): boolean => state !== 'removed' && state !== 'not a member';

const problemsOf = ({ id, state, understudy, unreachable = [] }: NodeView, down: readonly string[]): string[] => {
  const cutOff = unreachable.filter((peer) => !down.includes(peer));
  return [
    ...(state === 'up' ? [] : [state === 'down' ? `node ${id} does not answer` : `node ${id} is ${state}`]),
    ...(understudy === undefined ? [] : [`on node ${id}, the protocol has taken over from faulty host code`]),
    ...(cutOff.length === 0 ? [] : [`node ${id} cannot reach ${cutOff.join(', ')}`]),
  ];
};

const isServing = ({ state }: NodeView): boolean => state === 'up' || state === 'catching up';

const votersIn = (nodes: readonly NodeView[], roster: Roster): readonly NodeView[] =>
  nodes.filter((node) => isMember(node) && (roster.members?.includes(node.address) ?? true));

/** Why the members have no quorum; `undefined` if they have one. */
export const quorumLossOf = (nodes: readonly NodeView[], roster: Roster): string | undefined => {
  const members = votersIn(nodes, roster);
  const serving = members.filter(isServing);
  const needed = roster.quorum ?? 1;
  if (serving.length === 0) return 'no node is serving';
  if (serving.length < needed)
    return `no quorum: ${serving.length} of ${members.length} members are serving, and ${needed} are needed`;
  const reached = ({ unreachable = [] }: NodeView): number =>
    serving.filter(({ id }) => !unreachable.includes(id)).length;
  if (serving.every((node) => reached(node) < needed)) return `no quorum: no node can reach ${needed} members`;
  return undefined;
};

/** Why the cluster cannot serve all requests; `undefined` if it can. */
const outageOf = (nodes: readonly NodeView[], roster: Roster, shards?: ShardsView): string | undefined => {
  const members = votersIn(nodes, roster);
  const loss = quorumLossOf(nodes, roster);
  if (loss !== undefined) return loss;
  if (members.some(({ results }) => results?.isDisputed)) return 'no majority has computed the same results';
  // During a move, keys that are on their way have no owner for a moment.
  const isUnowned = shards?.ranges.some(({ owner }) => owner === null) === true;
  return isUnowned && !members.every(isServing) ? 'some keys have no reachable owner' : undefined;
};

/** `obstacle`: why nodes may not answer, if the tool knows. */
export const healthOf = (
  nodes: readonly NodeView[],
  roster: Roster,
  shards: ShardsView | undefined,
  obstacle: string | undefined,
): Pick<ClusterView, 'health' | 'problems'> => {
  const members = nodes.filter(isMember);
  const down = members.filter(({ state }) => state === 'down').map(({ id }) => id);
  if (down.length === members.length) {
    const advice = obstacle ?? 'check that the nodes run, and that the configuration and the keys are theirs';
    return { health: 'unavailable', problems: [`no node answers: ${advice}`] };
  }
  const outage = outageOf(members, roster, shards);
  const problems = members.flatMap((node) => problemsOf(node, down));
  if (outage !== undefined) return { health: 'unavailable', problems: [outage, ...problems] };
  return { health: problems.length === 0 ? 'healthy' : 'degraded', problems };
};

/** What the system's tools and the previous poll add to the nodes' reports. */
export interface ServiceFacts {
  /** Whether the system reports the size of its quorum. */
  readonly hasQuorum: boolean;
  readonly needsEveryNode: boolean | undefined;
  readonly shards: ShardsView | undefined;
  readonly shardsBefore: ShardsView | undefined;
}

/** Keys that are on their way have no owner for a moment. If the same keys have none in two polls, they are stuck. */
const stuckMoveOf = ({ shards, shardsBefore }: ServiceFacts): string | undefined => {
  const wasUnowned = (lo: string): boolean =>
    shardsBefore?.ranges.some((r) => r.owner === null && r.lo === lo) === true;
  if (shards?.ranges.some(({ owner, lo }) => owner === null && wasUnowned(lo)) !== true) return undefined;
  const moves = shards.moves.map(({ from, to }) => `from ${from} to ${to}`);
  return moves.length === 0 ? undefined : `some keys are unavailable until their move ${moves.join(' or ')} completes`;
};

const missingNodesOf = (members: readonly NodeView[]): string | undefined => {
  const isCutOff = ({ id }: NodeView): boolean =>
    members.every((other) => other.id === id || other.unreachable?.includes(id) === true);
  const stopped = members.filter((node) => !isServing(node));
  const missing = (stopped.length > 0 ? stopped : members.filter(isCutOff)).map(({ id }) => id);
  if (members.length < 2 || missing.length === 0) return undefined;
  return `this system needs every node, and makes no progress without ${missing.join(', ')}`;
};

/** Such as when a quorum is reachable but has no leader, or every disk has stalled. */
const unreadinessOf = (members: readonly NodeView[]): string | undefined => {
  const reporting = members.filter(isServing);
  const isUnready = ({ release, problem }: NodeView): boolean => release !== undefined && problem !== undefined;
  return reporting.length > 0 && reporting.every(isUnready) ? 'no node is ready for clients' : undefined;
};

/** The health of the whole cluster, with the outages that a count of its members does not show. */
export const serviceHealthOf = (
  { health, problems, nodes }: Pick<ClusterView, 'health' | 'problems' | 'nodes'>,
  facts: ServiceFacts,
): Pick<ClusterView, 'health' | 'problems' | 'mayBeUnavailable'> => {
  if (health === 'unavailable') return { health, problems };
  const members = nodes.filter(isMember);
  const outage =
    stuckMoveOf(facts) ??
    (facts.needsEveryNode === true ? missingNodesOf(members) : undefined) ??
    unreadinessOf(members);
  if (outage !== undefined) return { health: 'unavailable', problems: [outage, ...problems] };
  const isWhole = members.every((node) => isServing(node) && (node.unreachable ?? []).length === 0);
  const isKnown = isWhole || facts.hasQuorum || facts.shards !== undefined;
  return { health, problems, ...(!isKnown && { mayBeUnavailable: true }) };
};

/** Replicas all execute the same requests, and one that catches up executes old ones. Shards each execute their own. */
export const requestRateOf = (nodes: readonly NodeView[], { quorum }: Roster, leader?: string): number | undefined => {
  const rates = nodes.flatMap(({ state, requestsPerSecond }) => (state === 'up' ? (requestsPerSecond ?? []) : []));
  if (rates.length === 0) return undefined;
  if (quorum === undefined) return rates.reduce((sum, rate) => sum + rate, 0);
  return nodes.find(({ id }) => id === leader)?.requestsPerSecond ?? Math.max(...rates);
};
