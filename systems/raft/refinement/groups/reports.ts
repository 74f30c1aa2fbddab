/** What a node asks of a member of a group, whether its host or its protocol acts: health, standing and keys. */
import type { EndPoint } from '../../../../src/protocol/index.js';
import type { KnownMembers, NodeHealth } from '../../../../src/refinement/index.js';
import type { Group, GroupConstants } from '../../shared/groups/constants.js';
import { type Directory, routesOf } from '../../shared/groups/directory.js';
import type { Config, Peer } from '../../shared/messages.js';
import { coreHealth, incarnationsUnder, owedBy, type ServerView } from '../health.js';

/** A member, as host and protocol both describe it. */
export interface MemberView {
  readonly me: EndPoint;
  readonly life: number;
  readonly constants: GroupConstants;
  readonly group: Group;
  readonly server: ServerView & {
    readonly introduced: readonly Peer[];
    readonly lead: { readonly peers: readonly { readonly mode: string; readonly sentCommit: number }[] } | null;
  };
  readonly configs: readonly Config[];
  readonly directory: Directory;
  /** Whether the replicated host has left its cluster. */
  readonly innerHasLeft: () => boolean;
}

interface Keyed extends Pick<MemberView, 'directory'> {
  readonly introduced: readonly Peer[];
  readonly peers: readonly Peer[];
}

const known = new WeakMap<Config, Keyed>();

/** A new voter's key is needed as soon as its entry is appended. The result is the same array while nothing changes. */
const keyedPeers = ({ configs, directory, server: { introduced } }: MemberView): readonly Peer[] => {
  const config = configs[configs.length - 1] as Config;
  const last = known.get(config);
  if (last?.directory === directory && last.introduced === introduced) return last.peers;
  const { voters, learners } = config.members;
  const all = [...introduced, ...directory.flatMap(({ members }) => members), ...learners, ...voters];
  const peers = all.flatMap(({ address, key }) => (key === '' ? [] : [{ address, key }]));
  known.set(config, { directory, introduced, peers });
  return peers;
};

/** A leader stays until it has announced the last commit. Otherwise its followers could never learn that they left. */
const hasLeft = ({ me, server: { lead, applied }, configs, innerHasLeft }: MemberView): boolean => {
  if (lead === null) return (configs[0] as Config).members.former.includes(me) || innerHasLeft();
  return innerHasLeft() && lead.peers.every(({ mode, sentCommit }) => mode !== 'stream' || sentCommit >= applied);
};

/** The standing of the member that `viewOf` describes. */
export const membershipStatusBy = <S>(viewOf: (of: S) => MemberView): KnownMembers<S> => ({
  isIn: (of) => {
    const { me, life, configs } = viewOf(of);
    return (configs[0] as Config).members.voters.some((voter) => voter.address === me && voter.life === life);
  },
  hasLeft: (of) => hasLeft(viewOf(of)),
  newcomers: (of) => keyedPeers(viewOf(of)),
});

const groupsIn = ({ members, removed, configuration }: NodeHealth): NonNullable<NodeHealth['groups']> => ({
  ...(members && { members }),
  ...(removed && { removed }),
  ...(configuration !== undefined && { configuration }),
});

/** Every member must arrive at the same list, so a node that only its own configuration names does not count. */
const clusterNodesIn = (view: MemberView, inner: Pick<NodeHealth, 'members'> | undefined): readonly EndPoint[] => {
  const { constants, group, directory, configs } = view;
  const { byAddress } = routesOf(constants, directory);
  const { voters, learners } = (configs[0] as Config).members;
  return (inner?.members ?? [...byAddress.keys()]).flatMap((host) => {
    const name = byAddress.get(host)?.roster.group;
    const peers =
      host === group.address ? [...voters, ...learners] : directory.find((roster) => roster.group === name)?.members;
    return peers?.map(({ address }) => address) ?? constants.groups.find((one) => one.name === name)?.founders ?? [];
  });
};

/** A member's health: that of its group, with the size, requests and metrics of the inner host. */
export const memberHealth = (
  view: MemberView,
  queued: number,
  inner: NodeHealth | undefined,
  leaderCommit = 0,
): NodeHealth => {
  const { server, configs } = view;
  const applied = configs[0] as Config;
  const health = coreHealth(server, applied, leaderCommit);
  return {
    ...health,
    ...incarnationsUnder(applied, view.life),
    joining: applied.members.learners.map(({ address }) => address),
    clusterNodes: clusterNodesIn(view, inner),
    removed: applied.members.former,
    ...(inner?.removed?.length ? { removedGroupNodes: clusterNodesIn(view, { members: inner.removed }) } : {}),
    configuration: applied.index,
    owed: server.lead === null ? 0 : queued + owedBy(server),
    ...(inner && { groups: groupsIn(inner) }),
    ...(inner?.memory && { memory: inner.memory }),
    ...(inner?.size && { size: inner.size }),
    ...(inner?.requests !== undefined && { requests: inner.requests }),
    ...(inner?.sessionsMissed !== undefined && { sessionsMissed: inner.sessionsMissed }),
    figures: { ...inner?.figures, ...health.figures },
  };
};
