/**
 * The one definition of a reachable quorum, for readiness, gateways, the log and `status`. A process that answers at a
 * member's address need not be the voter: it may have lost its state, or run on a data directory that was replaced.
 */
import type { NodeHealth } from '../../refinement/health.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Peer } from './peer-watch.js';

interface View {
  readonly life: number;
  readonly configuration: number;
  readonly voters: readonly { readonly address: string; readonly life: number }[];
}

/** The nodes among `views` whose address belongs to another incarnation in the newest configuration that any knows. */
export const nonVotersIn = <A extends string>(views: readonly (readonly [A, View | undefined])[]): readonly A[] => {
  const known = views.flatMap(([, view]) => view ?? []);
  const [newest] = known.sort((a, b) => b.configuration - a.configuration);
  // A node that reports no view is taken for the voter.
  return views.flatMap(([node, view]) =>
    view && newest?.voters.some(({ address, life }) => address === node && life !== view.life) ? [node] : [],
  );
};

/** How many voters a node reaches. */
export interface Quorum {
  readonly isReached: boolean;
  /** Whether it would stay out of reach even if the members answered that have only just been asked. */
  readonly isLost: boolean;
  /** The voters that answer. The node itself is among them if it is one. */
  readonly voters: readonly EndPoint[];
  /** The members that answer, but as another incarnation than the one that votes. */
  readonly nonVoters: readonly EndPoint[];
}

/** The quorum of the node `me`. A system without quorums always has one. */
export const quorumOf = (me: EndPoint, health: Partial<NodeHealth> | undefined, peers: readonly Peer[]): Quorum => {
  const { members = [], quorum = 0, incarnations } = health ?? {};
  const running = peers.filter(({ address, answers, isWaiting }) => answers && !isWaiting && members.includes(address));
  const views = [[me, incarnations] as const, ...running.map((peer) => [peer.address, peer.incarnations] as const)];
  const nonVoters = nonVotersIn(views);
  const voters = views.flatMap(([node]) => (members.includes(node) && !nonVoters.includes(node) ? [node] : []));
  const unknown = members.filter((member) => member !== me && peers.every(({ address }) => address !== member));
  return { isReached: voters.length >= quorum, isLost: voters.length + unknown.length < quorum, voters, nonVoters };
};

/** The end of a sentence about a lost quorum. It is empty if all members that answer are voters. */
export const nonVoterWords = ({ nonVoters }: Quorum, nameOf: (address: EndPoint) => string): string =>
  nonVoters.length === 0
    ? ''
    : `; the data directory of ${nonVoters.map(nameOf).join(' and of ')} is new or outdated, so it gives no vote: run ironkeel status`;
