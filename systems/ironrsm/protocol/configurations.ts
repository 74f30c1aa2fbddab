/**
 * Membership in a configuration, and the transition to the next (README.md, "Configurations"; Lamport, Malkhi and Zhou,
 * Reconfiguring a State Machine, 2010).
 */
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import { wasRemoved } from '../../../src/replication/protocol/members.js';
import { type Ballot, configurationOf, firstBallotOf, type Membership } from '../shared/messages.js';
import { acceptorWith, membershipOf, quorumOf, type Replica, withRoles } from './state.js';

export { askingToJoin, comingBack, isMember, isOutsider } from '../../../src/replication/protocol/members.js';

/** Whether a ballot belongs to this replica's current configuration. */
export const isCurrent = (s: Replica, ballot: Ballot): boolean =>
  configurationOf(ballot) === membershipOf(s).configuration;

/**
 * A configuration's first leader: the previous leader if its incarnation is still a member, or else the next member.
 */
const leaderAfter = (was: Membership, { members }: Membership, leader: number): number => {
  const before = was.members[leader];
  const index = members.findIndex(({ address }) => address === before?.address);
  // The leader was removed, so the next member now has its index.
  if (index < 0) return leader % members.length;
  return members[index]?.life === before?.life ? index : (index + 1) % members.length;
};

/** Resets the roles of `s` if it has entered a new configuration since `before`. */
export const inConfiguration = (before: Replica, s: Replica): Replica => {
  const is = membershipOf(s);
  const was = membershipOf(before);
  if (is.configuration === was.configuration) return s;
  const maxBal = firstBallotOf(is.configuration);
  const none = is.members.map(() => 0);
  return withRoles(s, {
    proposer: { ...s.proposer, phase: 'idle' },
    // Anything that an earlier configuration chose at or after `since` is void.
    acceptor: acceptorWith(s.acceptor, {
      maxBal,
      votes: PersistentMap.empty(),
      voteBytes: 0,
      truncationPoint: is.since,
      checkpoints: none,
    }),
    learner: { maxBal, slots: PersistentMap.empty() },
    election: {
      ...s.election,
      view: { seqno: maxBal.seqno + 1, proposer: leaderAfter(was, is, s.election.view.proposer) },
      suspectors: [],
    },
    reads: { ...s.reads, round: 0, confirmed: none },
  });
};

/** Whether this replica was removed, and a majority of the members has reached the new configuration. */
export const hasLeft = (s: Replica): boolean => {
  if (!wasRemoved(s)) return false;
  const { since } = membershipOf(s);
  return s.acceptor.checkpoints.filter((opsComplete) => opsComplete >= since).length >= quorumOf(s);
};
