/** Shows the steps of a group to the inner system's checks as the steps of one host. */

import type { ClientHistory, SimulatedCluster } from '../../../../src/checks/index.js';
import type { ActionTypes, Change, SystemTypes } from '../../../../src/refinement/index.js';
import { entryApplied, type Inner, InnerRun, type InnerStep } from '../../protocol/groups/entries.js';
import type { GroupMemberState as Member } from '../../protocol/groups/member.js';
import type { ReplicatedTypes } from '../../refinement/groups/types.js';
import type { Group } from '../../shared/groups/constants.js';
import type { InnerMessage, ReplicatedMessage } from '../../shared/groups/messages.js';
import type { Entry } from '../../shared/messages.js';

/** The inner steps of an `apply` or an `answerRead`. */
export const innerStepsOf = (inner: Inner, before: Member, after: Member, sends: number): readonly InnerStep[] => {
  const steps: InnerStep[] = [];
  const { group, machine, raft, reads } = before;
  const read = reads.items.get(reads.first);
  if (after.raft.log === raft.log && after.raft.applied > raft.applied) {
    const entry = raft.log.entries.get(raft.applied + 1) as Entry;
    entryApplied(inner, group.address, machine, entry, (step) => steps.push(step));
  } else if (read !== undefined && after.reads.first > reads.first && sends > 0) {
    const timeMs = Math.max(read.time, machine.time);
    new InnerRun(inner, group.address, machine.inner, timeMs, (step) => steps.push(step)).take(
      read.source,
      read.message,
    );
  }
  return steps;
};

/** Returns a function that tells whether no member of a group has been seen to apply as many entries before. */
const firstToApply = (): ((member: Member) => boolean) => {
  const applied = new Map<string, number>();
  return ({ group, raft }) => {
    if (raft.applied <= (applied.get(group.name) ?? 0)) return false;
    applied.set(group.name, raft.applied);
    return true;
  };
};

/** The inner history, which receives each entry when a member first applies it. */
export const replicatedHistory = (
  inner: Inner,
  groups: readonly Group[],
  history: ClientHistory<InnerMessage>,
): ClientHistory<ReplicatedMessage, Member> => {
  const isFirstToApply = firstToApply();
  return {
    strangerSent: ({ source, target, message: outer }) => {
      const message = inner.envelope.unwrap(outer);
      const group = groups.find(({ nodes }) => nodes.includes(target));
      if (message !== undefined && group !== undefined)
        history.strangerSent({ source, target: group.address, message });
    },
    handled: ({ before, after, sends }: Change<Member, ReplicatedMessage>) => {
      if (history.handled === undefined || before === undefined || after === undefined) return;
      if (after.raft.applied > before.raft.applied && !isFirstToApply(after)) return;
      for (const step of innerStepsOf(inner, before, after, sends.length))
        history.handled({ ...step, consumed: step.step.packet });
    },
    judge: (evenClocks) => history.judge(evenClocks),
    spoil: () => history.spoil(),
    selfTests: history.selfTests,
  };
};

/**
 * The inner tally, with `ownCounts` added. It does not see reads that bypass the log: a deposed leader may answer one
 * correctly after its successor has applied later entries, and the host would then seem to go back to an earlier state.
 */
export const replicatedTally = (
  inner: Inner,
  tally: SimulatedCluster<ActionTypes & SystemTypes>['tally'],
  ownCounts: Readonly<Record<string, number>>,
): SimulatedCluster<ReplicatedTypes>['tally'] => {
  const isFirstToApply = firstToApply();
  return {
    observe: ({ before, after }, isPartitioned) => {
      if (tally === undefined || after.raft.applied <= before.raft.applied || !isFirstToApply(after)) return;
      for (const step of innerStepsOf(inner, before, after, 0)) tally.observe(step, isPartitioned);
    },
    counts: () => ({ ...tally?.counts(), ...ownCounts }),
  };
};
