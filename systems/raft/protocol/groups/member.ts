/** The state of a member of a group, and Raft as the engine of its front (GROUPS.md, "State" and "Reads"). */
import type { GroupStatus } from '../../../../src/host/index.js';
import type { Peer } from '../../shared/messages.js';
import type { WithRaft } from '../core.js';
import { appliedOne, nextCommitted } from '../follower.js';
import { appendedByLeader, mayPropose, stampAt } from '../leader.js';
import { barrierFor, confirmedRound, isAbandoned } from '../reads.js';
import { type Context, isLeader, type Leader, type Raft } from '../state.js';
import type { Engine, GroupFront } from './front.js';

/** Which groups have recorded this group's members. */
export interface Introductions {
  /** The configuration that `acknowledged` is about. */
  readonly configuration: number;
  readonly acknowledged: readonly string[];
  readonly tries: number;
  readonly dueMs: number;
}

/** A node of `replicated(system)`. `C` and `S` are the constants and the state of the inner host. */
export interface GroupMemberState<C = unknown, S = unknown> extends GroupFront<C, S>, WithRaft {
  readonly introductions: Introductions;
}

export const contextOf = ({ me, life, group, constants }: GroupMemberState): Context => ({
  me,
  life,
  contacts: group.nodes,
  parameters: constants.parameters,
});

export const withRaft = (s: GroupMemberState, raft: Raft): GroupMemberState => ({ ...s, raft });

export const peerOf = ({ address, key }: Peer): Peer => ({ address, key });

/** A member's status, with its applied configuration. */
export const statusOf = (s: GroupMemberState, nonce: number, groups: GroupStatus['groups']): GroupStatus => {
  const { term, leader, configs } = s.raft;
  const { index, members } = configs[0] as Raft['configs'][number];
  return {
    tag: 'groupStatus',
    nonce,
    group: s.group.name,
    configuration: index,
    members: members.voters.map(peerOf),
    life: s.life,
    term,
    leader,
    learners: members.learners,
    groups,
  };
};

/** Raft as an engine. */
export const raftEngine: Engine<GroupMemberState> = {
  leads: ({ raft }) => isLeader(raft),
  mayAppend: (s) =>
    mayPropose(contextOf(s), s.raft) && s.raft.log.last - s.raft.commit < s.constants.parameters.pipelineMax,
  isIdle: ({ raft }) => raft.applied === raft.log.last,
  aheadMs: ({ raft }) => raft.ahead,
  appended: (s, data, nowMs) => withRaft(s, appendedByLeader(s.raft as Leader, data, null, nowMs)),
  nextCommitted: ({ raft }) => nextCommitted(raft),
  appliedOne: (s) => withRaft(s, appliedOne(s.raft)),
  barrier: (s, nowMs) => {
    const { raft, barrier } = barrierFor(s.raft as Leader);
    const time = stampAt(s.raft as Leader, nowMs);
    // The appends of this round carry the clock's stamp. Without that, the next leader's clock could be behind a time
    // that the reply has reported, and a request could execute after its client's deadline.
    const isCurrent = raft.clock.stamp === time && raft.clock.atMs === nowMs;
    const timed = isCurrent ? raft : { ...raft, clock: { stamp: time, atMs: nowMs } };
    return {
      state: timed === s.raft ? s : withRaft(s, timed),
      barrier: { round: barrier.round, index: barrier.index, time },
    };
  },
  hasPassed: (s, { round, index }) => {
    const { raft } = s;
    if (isAbandoned(raft, round) || index > raft.applied) return false;
    return round <= confirmedRound(contextOf(s), raft as Leader);
  },
  isAbandoned: ({ raft }, { round }) => isAbandoned(raft, round),
  referral: (s) => statusOf(s, 0, []),
};
