/**
 * How a new cluster begins from snapshots of the members of groups (docs/guides/replicate-ironkv.md). Each group's
 * snapshots yield one state of its host, and the inner system takes over from there.
 */
import {
  clockLeapMsMin,
  E,
  groupsOf,
  restoredBy,
  type SnapshotNode,
  type SnapshotParts,
} from '../../../../src/index.js';
import { measuredSince } from '../../../../src/replication/shared/index.js';
import { entryApplied, type GroupMachine, type Inner } from '../../protocol/groups/entries.js';
import type { GroupMemberState as Member } from '../../protocol/groups/member.js';
import { entriesToRecover } from '../../protocol/recovery.js';
import { estimatedTime } from '../../protocol/state.js';
import type { Config } from '../../shared/messages.js';

type Portable = NonNullable<SnapshotParts<Member>['portable']>;
type Cluster = Parameters<Portable['exported']>[2];
type OldGroup = ReturnType<typeof groupsOf<Cluster['nodes'][number]>>[number];

interface Recovered {
  readonly machine: GroupMachine;
  /** The time between the machine's last entry and the save. */
  readonly elapsedMs: number;
  readonly lacks: readonly string[];
}

/** The time between the machine's last entry and the save, as measured by the members that had this entry. */
const savedAfterMs = ({ time }: GroupMachine, saved: readonly SnapshotNode<Member>[]): number => {
  const seen = saved.flatMap(({ state }) => state.raft.lastBatch ?? []);
  if (seen.length > 0) return Math.max(0, ...seen.map(({ stamp, atMs }) => (stamp === time ? -atMs : 0)));
  // Release 0.2.0 saved only estimates of the log's time, which may contain leaps. A larger one cannot be trusted.
  const gapMs = Math.min(...saved.map(({ state }) => state.raft.clock.stamp - time));
  return gapMs < clockLeapMsMin ? Math.max(0, gapMs) : 0;
};

/** Entries may still have to be applied, so the machine keeps its times. The member's clock reads 0 at the save. */
const rebasedMember: NonNullable<SnapshotParts<Member>['rebased']> = (s, { lastMs, elapsedMs }) => {
  const { log, clock, lastBatch } = s.raft;
  const stamp = log.entries.get(log.last)?.stamp ?? s.machine.time;
  const idleMs = lastBatch?.stamp === stamp ? measuredSince(lastBatch, lastMs).elapsedMs : 0;
  const raft = {
    ...s.raft,
    clock: { stamp: estimatedTime(clock, lastMs) + elapsedMs, atMs: 0 },
    lastBatch: { stamp, atMs: 0 - idleMs - elapsedMs },
  };
  return { ...s, raft };
};

const recovered = (inner: Inner, group: OldGroup, saved: readonly SnapshotNode<Member>[], was: Cluster): Recovered => {
  const ahead = saved.reduce((a, b) => (b.state.raft.applied > a.state.raft.applied ? b : a)).state;
  const { voters } = (ahead.raft.configs[0] as Config).members;
  // A node that was removed, or has lost its state since, may lack entries that were committed with its vote.
  const voting = saved.filter(({ index, state }) =>
    voters.some(({ address, life }) => address === was.nodes[index]?.address && life === state.life),
  );
  const quorum = voters.length === 0 ? 0 : Math.floor(voters.length / 2) + 1;
  const isQuorum = voting.length >= quorum;
  const logs = isQuorum ? voting.map(({ state }) => state.raft) : [];
  const machine = entriesToRecover(ahead.raft, logs).reduce(
    (before, entry) => entryApplied(inner, group.address, before, entry).machine,
    ahead.machine,
  );
  const lacks = `the latest writes to group ${group.name}, because that takes snapshots of ${quorum} of its ${voters.length} members`;
  return { machine, elapsedMs: savedAfterMs(machine, saved), lacks: isQuorum ? [] : [lacks] };
};

/** The snapshots of a replicated system; `undefined` unless those of the inner system are portable. */
export const groupSnapshots = (
  inner: Inner,
  { holds, rebased, portable }: Partial<SnapshotParts<unknown>> = {},
): SnapshotParts<Member> | undefined => {
  if (holds === undefined || portable === undefined) return undefined;
  const exported: Portable['exported'] = (initial, then, was, lost) => {
    const groups = groupsOf(was.nodes);
    const hosts = groups.flatMap((group, index) => {
      const saved = then.filter((node) => was.nodes[node.index]?.group === group.name);
      if (saved.length === 0) return [];
      const { machine, elapsedMs, lacks } = recovered(inner, group, saved, was);
      return [{ index, state: rebased?.(machine.inner, { lastMs: machine.time, elapsedMs }) ?? machine.inner, lacks }];
    });
    const nodes = groups.map(({ name, address, joined }) => ({ id: name, address, joined }));
    const carried = portable.exported(initial.machine.inner, hosts, { ...was, nodes }, lost);
    if (E.isLeft(carried)) return carried;
    const lacks = [carried.right.lacks ?? [], ...hosts.map((host) => host.lacks)].flat().join(', and ');
    return E.right({ state: carried.right.state, ...(lacks !== '' && { lacks }) });
  };
  const ofMembers: Portable = {
    service: portable.service,
    exported,
    objection: ({ machine }, carried) => portable.objection?.(machine.inner, carried),
    imported: (initial, carried) => ({
      ...initial,
      machine: { ...initial.machine, inner: portable.imported(initial.machine.inner, carried) },
    }),
  };
  return {
    holds: ({ machine }) => holds(machine.inner),
    rebased: rebasedMember,
    restored: restoredBy(ofMembers),
    portable: ofMembers,
  };
};
