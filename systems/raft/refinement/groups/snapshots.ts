/**
 * How a new cluster begins from snapshots of the members of groups (docs/ironkv.md). Each group's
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
import { entriesToRecover, mostUpToDate } from '../../protocol/recovery.js';
import { estimatedTime, type Raft } from '../../protocol/state.js';
import type { Config } from '../../shared/messages.js';
import { machineReplicas } from '../saved-log.js';

type Portable = NonNullable<SnapshotParts<Member>['portable']>;
type Cluster = Parameters<Portable['exported']>[2];
type OldGroup = ReturnType<typeof groupsOf<Cluster['nodes'][number]>>[number];

interface Recovered {
  readonly machine: GroupMachine;
  /** The time between the machine's last entry and the save. */
  readonly elapsedMs: number;
  /** Absent if the machine has every acknowledged write. */
  readonly lacks?: string;
  readonly revised: boolean;
}

/** The saves of one backup are taken to be at most this far apart, if their files do not say. */
const savesApartMsMax = 600_000;

/** Release 0.2.0 saved only estimates of the log's time. These are their distances from the machine's last entry. */
const estimatedGaps = ({ time }: GroupMachine, saved: readonly Raft[]): readonly number[] =>
  saved.map(({ clock }) => clock.stamp - time).filter((ms) => ms >= 0 && ms < clockLeapMsMin);

/** The time between the machine's last entry and the save, as measured by the members that had this entry. */
const savedAfterMs = (machine: GroupMachine, saved: readonly Raft[]): number => {
  const seen = saved.flatMap(({ lastBatch }) => lastBatch ?? []);
  if (seen.length > 0) return Math.max(0, ...seen.map(({ stamp, atMs }) => (stamp === machine.time ? -atMs : 0)));
  // An estimate that is far ahead of another contains the difference of two leaps.
  const gaps = estimatedGaps(machine, saved);
  return Math.max(0, ...gaps.filter((ms) => ms <= Math.min(...gaps) + savesApartMsMax));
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
  const logs = saved.map(({ state }) => state.raft);
  // A node that was removed, or has lost its state since, may lack entries that were committed with its vote.
  const quorumOf = ({ members: { voters } }: Config): readonly Raft[] => {
    const voting = saved.filter(({ index, state }) =>
      voters.some(({ address, life }) => address === was.nodes[index]?.address && life === state.life),
    );
    return 2 * voting.length > voters.length ? voting.map(({ state }) => state.raft) : [];
  };
  // Also of a minority: a follower learns only later that its last entries were committed and acknowledged.
  const entries = entriesToRecover(ahead.raft, logs);
  const machine = entries.reduce(
    (before, entry) => entryApplied(inner, group.address, before, entry).machine,
    ahead.machine,
  );
  const elapsedMs = savedAfterMs(machine, logs);
  const revised =
    entries.length !== entriesToRecover(ahead.raft, quorumOf(ahead.raft.configs[0] as Config)).length ||
    elapsedMs !== Math.max(0, ...estimatedGaps(machine, logs));
  const config = (mostUpToDate(logs) as Raft).configs.at(-1) as Config;
  const size = config.members.voters.length || group.nodes.length;
  const isNeverFounded = config.members.voters.length === 0 && saved.length === size;
  if (isNeverFounded || quorumOf(config).length > 0) return { machine, elapsedMs, revised };
  const lacks = `the latest writes to group ${group.name}, because that takes snapshots of ${Math.floor(size / 2) + 1} of its ${size} members`;
  return { machine, elapsedMs, revised, lacks };
};

/** The snapshots of a replicated system; `undefined` unless those of the inner system are portable. */
export const groupSnapshots = (
  inner: Inner,
  { holds, usedBytes, rebased, portable }: Partial<SnapshotParts<unknown>> = {},
): SnapshotParts<Member> | undefined => {
  if (holds === undefined || portable === undefined) return undefined;
  const exported: Portable['exported'] = (initial, then, was, lost) => {
    const groups = groupsOf(was.nodes).map((group) => ({
      ...group,
      address: initial.constants.groups.find(({ name }) => name === group.name)?.address ?? group.address,
    }));
    const hosts = groups.flatMap((group, index) => {
      const saved = then.filter((node) => was.nodes[node.index]?.group === group.name);
      if (saved.length === 0) return [];
      const { machine, elapsedMs, lacks, revised } = recovered(inner, group, saved, was);
      const state = rebased?.(machine.inner, { lastMs: machine.time, elapsedMs }) ?? machine.inner;
      return [{ index, state, incomplete: lacks !== undefined, lacks, revised }];
    });
    const nodes = groups.map(({ name, address, joined }) => ({ id: name, address, joined }));
    const carried = portable.exported(initial.machine.inner, hosts, { ...was, nodes }, lost);
    if (E.isLeft(carried)) return carried;
    // A group that owned no keys has lost no writes.
    const lacking = carried.right.staleRanges?.length === 0 ? [] : [carried.right, ...hosts];
    const lacks = lacking.flatMap((one) => one.lacks ?? []).join(', and ');
    const revised = hosts.some((host) => host.revised);
    return E.right({ ...carried.right, ...(lacks !== '' && { lacks }), ...(revised && { revised }) });
  };
  const { placed } = portable;
  const ofMembers: Portable = {
    service: portable.service,
    exported,
    objection: ({ machine }, carried) => portable.objection?.(machine.inner, carried),
    ...(placed && { placed: ({ machine }, carried, request) => placed(machine.inner, carried, request) }),
    imported: (initial, carried) => ({
      ...initial,
      machine: { ...initial.machine, inner: portable.imported(initial.machine.inner, carried) },
    }),
  };
  return {
    holds: ({ machine }) => holds(machine.inner),
    usedBytes: ({ machine }) => usedBytes?.(machine.inner),
    rebased: rebasedMember,
    restored: restoredBy(ofMembers),
    replicas: machineReplicas(),
    fromPeer: (initial, { machine }) => ({ ...initial, machine }),
    portable: ofMembers,
  };
};
