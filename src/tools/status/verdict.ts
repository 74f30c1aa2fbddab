/** What a cluster's clients get. The dashboard's banner and `status` both show this verdict. Pure. */
import type { ClusterStatus } from '../../define/tools/cluster-status.js';
import type { RangeView, ShardsView } from '../../define/tools/shards-view.js';
import { exitCodes } from '../../platform/outcome.js';
import { byteWords } from './byte-words.js';
import { isMember, isServing } from './cluster-health.js';
import type { ClusterView, NodeView } from './cluster-view.js';
import { quotaAdvice } from './quota-watch.js';
import type { Summary } from './sections.js';

/** What the system's tools and earlier polls add to the nodes' reports. */
export interface ServiceFacts {
  /** Whether the system reports the size of its quorum. */
  readonly hasQuorum: boolean;
  readonly needsEveryNode?: boolean | undefined;
  readonly shards?: ShardsView | undefined;
  /** The lower bounds of the ranges that have been on their way for longer than a piece of a move takes. */
  readonly overdue?: ReadonlySet<string>;
  /** The result of the system's own `status` tool. */
  readonly own?: Pick<ClusterStatus, 'exitCode' | 'problems'> | undefined;
}

export type Verdict = Pick<
  ClusterView,
  'health' | 'headline' | 'hasQuorum' | 'problems' | 'mayBeUnavailable' | 'shards'
>;

type Nodes = Pick<Summary, 'nodes' | 'groups'>;

const headlines: Readonly<Record<ClusterView['health'], string>> = {
  healthy: 'Healthy',
  degraded: 'Serving, but degraded',
  full: 'Writes are refused',
  unavailable: 'The cluster is unavailable',
  inconsistent: 'The cluster is inconsistent',
};

/** Such as when a quorum is reachable but has no leader, or every disk has stalled. */
const isUnready = (members: readonly NodeView[]): boolean => {
  const reporting = members.filter(isServing);
  return (
    reporting.length > 0 && reporting.every(({ release, problem }) => release !== undefined && problem !== undefined)
  );
};

const nodesOfOwner = ({ nodes }: Nodes, owner: string): readonly NodeView[] =>
  nodes.filter((node) => isMember(node) && (node.group ?? node.id) === owner);

const ownerWords = ({ groups }: Nodes, owner: string): string => `${groups === undefined ? 'node' : 'group'} ${owner}`;

/** A leader that has lost its quorum, or a node whose disk has stalled, still lists its ranges. */
const cannotServe = (cluster: Nodes, owner: string): boolean =>
  cluster.groups?.find(({ name }) => name === owner)?.state === 'unavailable' ||
  isUnready(nodesOfOwner(cluster, owner));

const isCut = (cluster: Nodes, { from, to }: NonNullable<RangeView['move']>): boolean =>
  cluster.nodes.some(({ id, unreachable = [] }) => id === from && unreachable.includes(to)) || cannotServe(cluster, to);

/** Why clients cannot reach the keys of `range`; `undefined` if they can. */
const rangeOutageOf = (range: RangeView, cluster: Nodes, { shards, overdue }: ServiceFacts): string | undefined => {
  const { owner, lastOwner, lo } = range;
  const keysOf = (name: string): string => `the keys of ${ownerWords(cluster, name)} are unavailable`;
  if (owner !== null) return cannotServe(cluster, owner) ? keysOf(owner) : undefined;
  if (lastOwner !== undefined) return keysOf(lastOwner);
  // A system need not say which keys a move concerns.
  const move = range.move ?? (cluster.nodes.filter(isMember).every(isServing) ? shards?.moves[0] : undefined);
  if (move === undefined) return 'some keys have no reachable owner';
  // Keys that are on their way have no owner for a moment, and their clients retry.
  const isStuck = overdue?.has(lo) === true || isCut(cluster, move);
  return isStuck ? `some keys are unavailable until their move from ${move.from} to ${move.to} completes` : undefined;
};

const missingNodesOf = (members: readonly NodeView[]): readonly string[] => {
  const isCutOff = ({ id }: NodeView): boolean =>
    members.every((other) => other.id === id || other.unreachable?.includes(id) === true);
  const stopped = members.filter((node) => !isServing(node));
  const missing = (stopped.length > 0 ? stopped : members.filter(isCutOff)).map(({ id }) => id);
  if (members.length < 2 || missing.length === 0) return [];
  return [`this system needs every node, and makes no progress without ${missing.join(', ')}`];
};

/** Nodes with different cluster IDs hold different data under one name. */
const conflictsOf = (members: readonly NodeView[], rivals: readonly string[] = []): readonly string[] => {
  const joined = members.filter(({ clusterId }) => clusterId !== undefined);
  const clusters = [...Map.groupBy(joined, ({ clusterId }) => clusterId).values()];
  const sides = clusters.map((nodes) => nodes.map(({ id }) => id).join(', '));
  return [
    ...(sides.length < 2 ? [] : [`${sides.length} clusters have this name: one on ${sides.join(', and one on ')}`]),
    ...(rivals.length === 0 ? [] : [`${rivals.join(' and ')} claim the same keys`]),
  ];
};

/** In a sharded store, only an owner of keys refuses writes. */
const refusalsOf = (cluster: Summary, shards: ShardsView | undefined): readonly string[] => {
  const fullWords = (name: string, nodes: readonly NodeView[]): readonly string[] => {
    const serving = nodes.filter(({ state }) => state === 'up');
    const { quota } =
      serving.find(({ role }) => role === 'leader') ?? serving.find((node) => node.quota?.isReached) ?? {};
    if (quota?.isReached !== true) return [];
    return [
      `${name} has reached its memory quota of ${byteWords(quota.limitBytes)}, and refuses writes that do not fit: ${quotaAdvice(quota.limitBytes, quota.setBy)}`,
    ];
  };
  const owners = shards?.ranges.flatMap(({ owner }) => owner ?? []) ?? cluster.groups?.map(({ name }) => name);
  if (owners === undefined) return fullWords('the store', cluster.nodes);
  return [...new Set(owners)].flatMap((owner) => fullWords(ownerWords(cluster, owner), nodesOfOwner(cluster, owner)));
};

/** The first health that has causes, from the worst to the mildest. */
const worstOf = (
  cluster: Summary,
  facts: ServiceFacts,
  rangeOutages: readonly string[],
): readonly [health: ClusterView['health'], causes: readonly string[]] => {
  const { shards, own, needsEveryNode } = facts;
  const members = cluster.nodes.filter(isMember);
  // A group that owns no keys is not needed. Only the ranges can show that.
  const goesByRanges = cluster.groups !== undefined && shards !== undefined && members.some(isServing);
  const ownCauses = (...codes: readonly number[]): readonly string[] =>
    own?.exitCode !== undefined && codes.includes(own.exitCode)
      ? [own.problems?.[0] ?? "the system's own status check fails"]
      : [];
  const candidates = [
    ['inconsistent', conflictsOf(members, shards?.rivals)],
    ['inconsistent', ownCauses(exitCodes.violation)],
    ['unavailable', cluster.health === 'unavailable' && !goesByRanges ? cluster.problems.slice(0, 1) : []],
    ['unavailable', rangeOutages],
    ['unavailable', needsEveryNode === true ? missingNodesOf(members) : []],
    ['unavailable', isUnready(members) ? ['no node is ready for clients'] : []],
    ['unavailable', ownCauses(exitCodes.inconclusive)],
    ['full', refusalsOf(cluster, shards)],
  ] as const;
  const mildest = cluster.problems.length === 0 ? 'healthy' : 'degraded';
  return candidates.find(([, causes]) => causes.length > 0) ?? [mildest, []];
};

/** The verdict, with the ranges that clients cannot reach marked in `shards`. */
export const verdictOf = (cluster: Summary, facts: ServiceFacts): Verdict => {
  const { shards, hasQuorum, own } = facts;
  const outages = shards?.ranges.map((range) => rangeOutageOf(range, cluster, facts)) ?? [];
  const [health, causes] = worstOf(
    cluster,
    facts,
    outages.flatMap((outage) => outage ?? []),
  );
  const isWhole = cluster.nodes.filter(isMember).every((node) => isServing(node) && !node.unreachable?.length);
  const isKnown = isWhole || hasQuorum || shards !== undefined || own?.exitCode !== undefined;
  const mayBeUnavailable = health === 'degraded' && !isKnown;
  const isPartial = health === 'unavailable' && outages.includes(undefined) && outages.some(Boolean);
  const qualified = mayBeUnavailable
    ? 'Degraded, and possibly unavailable'
    : isPartial
      ? 'Some keys are unavailable'
      : undefined;
  const ranges = shards?.ranges.map(
    (range, i): RangeView => (outages[i] === undefined ? range : { ...range, isUnavailable: true }),
  );
  return {
    health,
    headline: qualified ?? headlines[health],
    hasQuorum,
    problems: [...new Set([...causes, ...cluster.problems])],
    ...(mayBeUnavailable && { mayBeUnavailable }),
    ...(shards && ranges && { shards: { ranges, moves: shards.moves } }),
  };
};
