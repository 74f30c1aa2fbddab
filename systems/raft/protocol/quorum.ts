/** The configuration that is in effect on a server, and its quorums (README.md, "Membership"). */
import type { EndPoint } from '../../../src/protocol/index.js';
import type { Config, Members } from '../shared/messages.js';
import type { Context, Leader, Progress, Raft } from './state.js';

/** A server uses the last configuration in its log, committed or not (Ongaro, 2014, section 4.1). */
export const configOf = ({ configs }: Raft): Config => configs[configs.length - 1] as Config;

export const quorumOf = (r: Raft): number => Math.floor(configOf(r).members.voters.length / 2) + 1;

export const hasVoter = ({ voters }: Members, address: EndPoint, life: number): boolean =>
  voters.some((voter) => voter.address === address && voter.life === life);

export const isVoter = (r: Raft, address: EndPoint, life: number): boolean =>
  hasVoter(configOf(r).members, address, life);

/**
 * A server whose removal is not committed must still campaign. It may be the only one with the longest log, and the
 * others may need its vote (Ongaro, 2014, section 4.2.2).
 */
export const mayCampaign = (c: Context, r: Raft): boolean =>
  r.configs.some(({ members }) => hasVoter(members, c.me, c.life));

/** The other nodes that a server accepts messages from. */
export const knownTo = (c: Context, r: Raft): readonly EndPoint[] => {
  const { voters, learners, former } = configOf(r).members;
  const named = [...voters, ...learners, ...r.introduced].map(({ address }) => address);
  return [...new Set([...c.contacts, ...named, ...former])].filter((address) => address !== c.me);
};

export const isKnown = (c: Context, r: Raft, source: EndPoint): boolean =>
  source !== c.me && (c.contacts.includes(source) || knownTo(c, r).includes(source));

export const progressOf = ({ lead }: Leader, address: EndPoint): Progress | undefined =>
  lead.peers.find((peer) => peer.address === address);

/** The highest value that a quorum has reached. `own` is the leader's, which counts only while it is a voter. */
export const quorumValue = (c: Context, r: Leader, own: number, reached: (peer: Progress) => number): number => {
  const values = configOf(r).members.voters.map(({ address, life }) => {
    // Not simulated: rare; the leader's configuration must name another incarnation at its address.
    if (address === c.me) return life === c.life ? own : 0;
    const peer = progressOf(r, address);
    return peer?.life === life ? reached(peer) : 0;
  });
  return values.sort((a, b) => b - a)[quorumOf(r) - 1] ?? 0;
};

/** The leader's view of a node that has not answered yet. */
export const newProgress = (address: EndPoint, next: number): Progress => ({
  address,
  life: 0,
  mode: 'probe',
  next,
  match: 0,
  round: 0,
  sentRound: 0,
  sentCommit: 0,
  active: false,
});

/** `r` with these followers. It drops the outbound snapshot once none of them needs it. */
export const withPeers = (r: Leader, peers: readonly Progress[]): Leader => {
  const { start, firstRound, handover } = r.lead;
  const outbound = r.outbound !== null && peers.some(({ mode }) => mode === 'snapshot') ? r.outbound : null;
  return { ...r, lead: { start, firstRound, peers, handover }, outbound };
};

/** `r` with the progress of one follower replaced. */
export const withProgress = (r: Leader, progress: Progress): Leader =>
  withPeers(
    r,
    r.lead.peers.map((peer) => (peer.address === progress.address ? progress : peer)),
  );

/** `r` with a progress for every voter and learner. A new one is probed at `next`. */
export const withAllMembers = (c: Context, r: Leader, next: number): Leader => {
  const { voters, learners } = configOf(r).members;
  const missing = [...voters, ...learners].filter(({ address }) => address !== c.me && !progressOf(r, address));
  return withPeers(r, [...r.lead.peers, ...missing.map(({ address }) => newProgress(address, next))]);
};
