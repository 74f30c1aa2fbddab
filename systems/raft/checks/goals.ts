/** What a campaign of the Raft core must reach, and the faults that strike just after an event. */
import type { Trigger } from '../../../src/checks/index.js';
import type { WithRaft } from '../protocol/core.js';
import type { Raft } from '../protocol/state.js';
import { termIn, votersIn } from '../refinement/history.js';

type Event = (before: Raft, after: Raft, action: string) => boolean;

/** The situation of the Raft paper's figure 8: a majority has an uncommitted entry, but not the leader's first one. */
const hasOlderOnQuorum = (r: Raft): boolean => {
  const { lead, commit } = r;
  if (lead === null || commit >= lead.start - 1) return false;
  const holding = lead.peers.filter(({ match }) => match > commit && match < lead.start).length;
  return 2 * (holding + 1) > votersIn(r).length;
};

/** The rare steps that a campaign must reach, by name. */
export const coreEvents: Readonly<Record<string, Event>> = {
  'leader changed': (_, after, action) => action === 'becomeLeader' && after.term > 1,
  'election started': (before, after) => after.role === 'candidate' && after.term > before.term,
  'vote granted': (before, after) =>
    after.role === 'follower' && after.votedFor !== before.votedFor && after.votedFor !== null,
  'conflicting entries replaced': (before, after, action) =>
    action === 'receive' && termIn(after, before.log.last) !== termIn(before, before.log.last),
  'older entry on a quorum first': (before, after) => hasOlderOnQuorum(after) && !hasOlderOnQuorum(before),
  'snapshot installed': (before, after, action) => action === 'install' && after.applied > before.applied,
  'leader without a quorum stepped down': (_, after, action) => action === 'checkQuorum' && after.lead === null,
};

/** A protocol step of any system that runs the core. */
export interface CoreTransition {
  readonly before: WithRaft;
  readonly step: { readonly tag: string };
  readonly after: WithRaft;
}

/** The action of a step, and the events that happen in it. */
export const reachedBy = ({ before, step: { tag }, after }: CoreTransition): readonly string[] => {
  if (before.raft === after.raft) return [tag];
  return [tag, ...Object.keys(coreEvents).filter((name) => coreEvents[name]?.(before.raft, after.raft, tag))];
};

/** Timed faults rarely hit the few milliseconds in which a step has not yet reached the other servers. */
export const coreTriggers: readonly Trigger[] = [
  { after: 'becomeLeader', fault: 'isolate', chance: 0.25 },
  { after: 'older entry on a quorum first', fault: 'isolate' },
  { after: 'vote granted', fault: 'restart', chance: 0.15 },
];
