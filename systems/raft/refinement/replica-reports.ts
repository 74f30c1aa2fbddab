/** What a node asks of a replica of the system `raft`, whether its host or its protocol acts: health and keys. */
import type { NodeHealth } from '../../../src/refinement/index.js';
import { type HealthParts, healthFrom } from '../../../src/replication/refinement/index.js';
import { type Membership, viewOf } from '../../../src/replication/shared/index.js';
import type { Config, Peer } from '../shared/messages.js';
import { coreMetrics, owedBy, type ServerView } from './health.js';

/** The service's part of a health report. `queued` counts the requests and reads that wait. */
export type ServiceView = Pick<HealthParts, 'membership' | 'uses' | 'sessions' | 'sessionsMissed'> &
  Partial<HealthParts> & { readonly queued: number };

/** `leaderCommit` is the leader's commit index, as far as the replica knows it. */
export const replicaHealth = (server: ServerView, leaderCommit: number, service: ServiceView): NodeHealth => {
  const { configuration, members } = service.membership;
  const index = members.findIndex(({ address }) => address === server.leader);
  const health = healthFrom({
    ...service,
    view: viewOf(configuration, server.term, Math.max(0, index)),
    owed: server.lead === null ? 0 : service.queued + owedBy(server),
    opsComplete: server.applied,
    logStart: server.log.base,
    highestCheckpoint: Math.max(leaderCommit, server.commit, server.inbound?.index ?? 0),
    truncationPoint: server.commit,
    isAsking: server.inbound !== null,
  });
  return {
    ...health,
    leader: { view: health.leader?.view ?? '', address: server.leader ?? undefined },
    needsLeader: true,
    ...((server.role === 'preCandidate' || server.role === 'candidate') && { role: 'candidate' }),
    figures: { ...health.figures, ...coreMetrics(server) },
  };
};

interface Keyed {
  readonly config: Config;
  readonly introduced: readonly Peer[];
  readonly peers: readonly Peer[];
}

const known = new WeakMap<Membership, Keyed>();

/**
 * The nodes whose public keys the log names. A new voter's key is needed as soon as its entry is appended. The result
 * is the same array while its arguments are the same.
 */
export const keyedPeers = (membership: Membership, config: Config, introduced: readonly Peer[]): readonly Peer[] => {
  const last = known.get(membership);
  if (last?.config === config && last.introduced === introduced) return last.peers;
  const { voters, learners } = config.members;
  const all = [...introduced, ...membership.members, ...learners, ...voters].filter(({ key }) => key !== '');
  const peers = [...new Map(all.map((peer) => [peer.address, peer])).values()];
  known.set(membership, { config, introduced, peers });
  return peers;
};
