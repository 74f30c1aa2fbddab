/** Derives the health of a set of replicas from the views of its nodes. Pure. */

import type { NodeView } from './cluster-view.js';
import type { Roster } from './node-views.js';
import { understudyProblem } from './understudy-problem.js';

export const isMember = ({ state }: NodeView): boolean => state !== 'removed' && state !== 'not a member';

const problemsOf = ({ id, state, understudy, unreachable = [] }: NodeView, down: readonly string[]): string[] => {
  const cutOff = unreachable.filter((peer) => !down.includes(peer));
  return [
    ...(state === 'up' ? [] : [state === 'down' ? `node ${id} does not answer` : `node ${id} is ${state}`]),
    ...(understudy === undefined ? [] : [understudyProblem(id)]),
    ...(cutOff.length === 0 ? [] : [`node ${id} cannot reach ${cutOff.join(', ')}`]),
  ];
};

export const isServing = ({ state }: NodeView): boolean => state === 'up' || state === 'catching up';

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

/** Why the members cannot serve; `undefined` if they can. */
const outageOf = (nodes: readonly NodeView[], roster: Roster): string | undefined => {
  const isDisputed = votersIn(nodes, roster).some(({ results }) => results?.isDisputed);
  return quorumLossOf(nodes, roster) ?? (isDisputed ? 'no majority has computed the same results' : undefined);
};

/** The health of a group, or of the members of a cluster without groups. */
export interface MembersHealth {
  readonly health: 'healthy' | 'degraded' | 'unavailable';
  readonly problems: readonly string[];
}

/** `obstacle`: why nodes may not answer, if the tool knows. */
export const healthOf = (nodes: readonly NodeView[], roster: Roster, obstacle: string | undefined): MembersHealth => {
  const members = nodes.filter(isMember);
  const down = members.filter(({ state }) => state === 'down').map(({ id }) => id);
  if (down.length === members.length) {
    const advice = obstacle ?? 'check that the nodes run, and that the configuration and the keys are theirs';
    return { health: 'unavailable', problems: [`no node answers: ${advice}`] };
  }
  const outage = outageOf(members, roster);
  const problems = members.flatMap((node) => problemsOf(node, down));
  if (outage !== undefined) return { health: 'unavailable', problems: [outage, ...problems] };
  return { health: problems.length === 0 ? 'healthy' : 'degraded', problems };
};

/** Replicas all execute the same requests, and one that catches up executes old ones. Shards each execute their own. */
export const requestRateOf = (nodes: readonly NodeView[], { quorum }: Roster, leader?: string): number | undefined => {
  const rates = nodes.flatMap(({ state, requestsPerSecond }) => (state === 'up' ? (requestsPerSecond ?? []) : []));
  if (rates.length === 0) return undefined;
  if (quorum === undefined) return rates.reduce((sum, rate) => sum + rate, 0);
  return nodes.find(({ id }) => id === leader)?.requestsPerSecond ?? Math.max(...rates);
};
