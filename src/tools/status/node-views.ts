/** Combines the answers of one poll into a view of each node. Pure. */

import { nonVotersIn } from '../../node/bootstrap/quorum.js';
import type { ReportedState } from '../../operations/admin/reports/report.js';
import type { NodeAnswer } from '../../operations/admin/reports/report-client.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { type EndPoint, parseEndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { Amount, NodeState, NodeView } from './cluster-view.js';
import { ratesOf } from './rates.js';
import { progressOf } from './transfer-watch.js';

type Health = NonNullable<ReportedState['health']>;
type ListedNode = ClusterConfig['nodes'][number];

/** The members of a cluster, as the node with the newest configuration knows them. */
export type Roster = Pick<Health, 'members' | 'joining' | 'removed' | 'configuration' | 'quorum'>;

/** The answers of one poll. */
export type Answers = ReadonlyMap<EndPoint, NodeAnswer>;

/** One poll, and what earlier ones have shown. */
export interface Poll {
  readonly nodes: readonly ListedNode[];
  readonly answers: Answers;
  readonly roster: Roster;
  readonly before: ReadonlyMap<EndPoint, ReportedState>;
}

/** The states in the reports among `answers`. */
export const statesIn = (answers: Answers): ReadonlyMap<EndPoint, ReportedState> =>
  new Map(
    [...answers].flatMap(([address, answer]) => (answer.tag === 'report' ? [[address, answer.report.state]] : [])),
  );

const healthsIn = (answers: Answers): readonly Health[] =>
  [...statesIn(answers).values()].flatMap((s) => s.health ?? []);

/** The newest roster among `known` and the answers. A member that a newer roster lacks counts as removed. */
export const rosterIn = (answers: Answers, known: Roster): Roster =>
  healthsIn(answers).reduce<Roster>((newest, { members, joining, removed = [], configuration, quorum }) => {
    if (members === undefined || (configuration ?? 0) < (newest.configuration ?? 0)) return newest;
    const former = new Set([...(newest.members ?? []), ...(newest.removed ?? []), ...removed]);
    return { members, joining, configuration, quorum, removed: [...former].filter((node) => !members.includes(node)) };
  }, known);

/** The nodes of the configuration, followed by the members that it does not list. */
export const nodesOf = (
  listed: readonly ListedNode[],
  { members = [], joining = [] }: Roster,
): readonly ListedNode[] => {
  const others = new Set([...members, ...joining].filter((other) => !listed.some(({ address }) => address === other)));
  const parsed = [...others].map(parseEndPoint).flatMap((address) => (E.isRight(address) ? [address.right] : []));
  return [...listed, ...parsed.map((address) => ({ id: address, address, joined: true }))];
};

/** The state of a node outside the roster, or `undefined` if the node is not known to be outside it. */
export const outsideState = ({ address, joined }: ListedNode, roster: Roster): NodeState | undefined => {
  const { members, joining = [], removed = [], configuration } = roster;
  // If the members never change, a node that is none of them has another role, such as that of a client.
  if (configuration === undefined) return undefined;
  if (members === undefined || members.includes(address) || joining.includes(address)) return undefined;
  return joined !== true || removed.includes(address) ? 'removed' : 'not a member';
};

/** The leader that a quorum follows, if it answered and knows that it leads. */
export const leaderIn = ({ answers, roster }: Poll): EndPoint | undefined => {
  const states = statesIn(answers);
  const followers = (leader: EndPoint): number =>
    [...states.values()].filter(({ health }) => health?.leader?.address === leader).length;
  const claimants = [...states].filter(([address, { health }]) => health?.leader?.address === address);
  const [leader] = claimants.map(([address]) => address).sort((a, b) => followers(b) - followers(a));
  // Nodes of a release without reports may follow it too.
  const unknown = answers.size - states.size;
  return leader !== undefined && followers(leader) + unknown >= (roster.quorum ?? 1) ? leader : undefined;
};

const stateOf = (node: ListedNode, { phase, health }: ReportedState, roster: Roster, isVoter: boolean): NodeState => {
  const outside = outsideState(node, roster);
  // A new incarnation has an ID above 0, and serves only after it has become the voter.
  const wasVoter = phase === 'serving' || (phase === 'joining' && health?.incarnations?.life === 0);
  if (!isVoter && wasVoter && outside === undefined) return 'outdated';
  if (phase === 'joining' || roster.joining?.includes(node.address) === true) return 'joining';
  if (phase === 'starting') return outside === 'not a member' ? 'joining' : (outside ?? 'starting');
  // A node that serves was a member once.
  if (outside !== undefined) return 'removed';
  if (phase === 'stopping') return 'stopping';
  return health?.behind === undefined ? 'up' : 'catching up';
};

const roleOf = (address: EndPoint, health: Health | undefined, leader: EndPoint | undefined): string => {
  const claims = health?.leader?.address === address;
  const role = health?.role ?? (health?.leader === undefined ? 'member' : claims ? 'leader' : 'follower');
  return role === 'leader' && claims && leader !== address ? 'leader without quorum' : role;
};

const lagOf = ({ applied, behind = 0 }: Health, answers: Answers): Amount | undefined => {
  if (applied === undefined) return undefined;
  const furthest = Math.max(...healthsIn(answers).map((health) => health.applied?.value ?? 0));
  return { value: Math.max(behind, furthest - applied.value), unit: applied.unit };
};

const withoutUndefined = (view: { [K in keyof NodeView]: NodeView[K] | undefined }): NodeView =>
  Object.fromEntries(Object.entries(view).filter(([, value]) => value !== undefined)) as unknown as NodeView;

const silentNode = (node: ListedNode, { answers, roster }: Poll, canAsk: boolean): NodeView => {
  const { id, address } = node;
  const outside = outsideState(node, roster);
  if (outside !== undefined) return { id, address, state: outside };
  const isHeard = [...statesIn(answers).values()].some(({ peers }) =>
    peers.some((peer) => peer.address === address && peer.answers),
  );
  if (canAsk || !isHeard) return { id, address, state: 'down' };
  return { id, address, state: 'up', problem: 'the configuration does not list this member and its key: add it' };
};

/** Only the sender knows how far a transfer is. */
const transferTo = (receiver: EndPoint, { nodes, answers }: Poll): NodeView['transfer'] => {
  for (const { id, address } of nodes) {
    const answer = answers.get(address);
    if (answer === undefined || answer.tag === 'condition') continue;
    const { health, quota } = answer.report.state;
    const sent = health?.transfers?.find(({ to }) => to === receiver);
    if (sent !== undefined) return { from: id, ...progressOf(sent, quota?.usedBytes) };
  }
  return undefined;
};

/** The members report this, because the joiner may have run out of memory by now. */
const storeTooLargeFor = (joiner: EndPoint, { answers }: Poll): Pick<NodeView, 'storeTooLarge'> => {
  for (const answer of answers.values()) {
    if (answer.tag === 'condition') continue;
    const { smallJoiners, quota } = answer.report.state;
    const small = smallJoiners?.find(({ node }) => node === joiner);
    if (small && quota) return { storeTooLarge: { usedBytes: quota.usedBytes, limitBytes: small.bytes } };
  }
  return {};
};

/** The view of each node. `canAsk`: whether the tool has what it takes to reach a node, such as its public key. */
export const nodeViews = (poll: Poll, canAsk: (address: EndPoint) => boolean): readonly NodeView[] => {
  const { nodes, answers, roster, before } = poll;
  const leader = leaderIn(poll);
  const idOf = (address: string): string => nodes.find((node) => node.address === address)?.id ?? address;
  // A node that is still starting may not have read its incarnation ID yet.
  const started = [...statesIn(answers)].filter(([, { phase }]) => phase !== 'starting');
  const nonVoters = nonVotersIn(started.map(([address, { health }]) => [address, health?.incarnations]));
  return nodes.map((node) => {
    const { id, address } = node;
    const answer = answers.get(address);
    if (answer === undefined)
      return withoutUndefined({
        ...silentNode(node, poll, canAsk(address)),
        transfer: transferTo(address, poll),
        ...storeTooLargeFor(address, poll),
      });
    if (answer.tag === 'condition') {
      const { birth, understudy } = answer.condition;
      const problem = 'the node runs a release that sends no reports: upgrade it to see more';
      const state = birth === 0 ? 'starting' : 'up';
      return withoutUndefined({
        id,
        address,
        state,
        problem,
        clusterId: birth || undefined,
        understudy: understudy ?? undefined,
      });
    }
    const { state: reported } = answer.report;
    const { health } = reported;
    const state = stateOf(node, reported, roster, !nonVoters.includes(address));
    const hasRole = state === 'up' || state === 'catching up' || state === 'stopping';
    return withoutUndefined({
      id,
      address,
      state,
      role: hasRole ? roleOf(address, health, leader) : undefined,
      problem: reported.unready,
      gatewayLoading: reported.gatewayLoading,
      clusterId: reported.clusterId,
      release: reported.release,
      protocolVersion: reported.protocolVersion,
      lag: health && lagOf(health, answers),
      size: health?.size,
      requests: health?.requests,
      steps: reported.steps,
      stepsChecked: reported.stepsChecked,
      violations: reported.violations,
      ...ratesOf(before.get(address), reported),
      roundTripMs: answer.roundTripMs,
      storageBytes: reported.storageBytes,
      transfer: transferTo(address, poll),
      quota: reported.quota,
      ...storeTooLargeFor(address, poll),
      service: reported.service,
      results: reported.results,
      memoryBytes: reported.memoryBytes,
      uptimeMs: reported.uptimeMs,
      understudy: reported.understudy,
      monitor: reported.monitor,
      unreachable: reported.peers.flatMap((peer) => (peer.answers ? [] : [idOf(peer.address)])),
      figures: health?.figures,
    });
  });
};
