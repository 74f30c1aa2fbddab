/**
 * Forms a new group beside a running cluster. The group starts with one voter and grows by ordinary membership changes.
 * It holds no data until the replicated system admits it afterwards, so an attempt that fails loses nothing.
 */
import type { GroupMember } from '../../../network/codec/group-schema.js';
import { E } from '../../../spec/prelude.js';
import { type GroupAdmin, hasMember } from './group-admin.js';

/** A group to form. */
export interface NewGroup {
  readonly name: string;
  /** Must not be empty. */
  readonly members: readonly GroupMember[];
  /** The names of the groups that are in the cluster. */
  readonly others: readonly string[];
}

/** Why the group cannot be formed now, in one sentence; `undefined` if it can. */
const objection = async (
  admin: GroupAdmin,
  { name, members, others }: NewGroup,
  deadlineMs: number,
): Promise<string | undefined> => {
  for (const other of others) {
    const leading = await admin.awaitLeader(other, deadlineMs);
    if (leading === undefined)
      return `group ${other} has no leader, and every group must learn of a new one; start a majority of its nodes first`;
    const earlier = leading.groups.find(({ group, configuration }) => group === name && configuration > 0);
    if (earlier !== undefined && !earlier.members.some(({ address }) => hasMember(members, address)))
      return `the cluster has had a group ${name} with other nodes, so give the new group another name`;
  }
  return undefined;
};

/** The step that was not done by `deadlineMs`; `undefined` once all members vote and all groups know each other. */
const formed = async (admin: GroupAdmin, group: NewGroup, deadlineMs: number): Promise<string | undefined> => {
  const { name, members, others } = group;
  // With keys, a new node cannot even learn the cluster ID before the running nodes know its key.
  for (const other of others)
    if (!(await admin.introduce(other, { group: name, configuration: 0, members }, deadlineMs)))
      return `group ${other} has not learned of the new nodes`;
  // Every node must answer. A silent one could be the first voter of an earlier attempt, and there would then be two.
  let isFounded = false;
  for (const { address } of members) {
    const status = await admin.awaitStatus(address, deadlineMs);
    if (status === undefined) return `the node at ${address} does not answer`;
    if (status.group !== name) return `the node at ${address} runs in group ${status.group}`;
    isFounded ||= status.members.length > 0;
  }
  if (!isFounded && !(await admin.found(members[0] as GroupMember, deadlineMs)))
    return 'its first node has not become a voter';
  for (const member of members)
    if (!(await admin.add(name, member, deadlineMs))) return `the node at ${member.address} does not vote yet`;
  for (const other of others) {
    const [own, theirs] = [await admin.awaitLeader(name, deadlineMs), await admin.awaitLeader(other, deadlineMs)];
    const isKnown =
      own !== undefined &&
      theirs !== undefined &&
      (await admin.introduce(other, own, deadlineMs)) &&
      (await admin.introduce(name, theirs, deadlineMs));
    if (!isKnown) return `it and group ${other} do not know each other's members yet`;
  }
  return undefined;
};

/** Forms the group, or resumes an earlier attempt. `Left` says why nothing changed. `Right` is any unfinished step. */
export const formGroup = async (
  admin: GroupAdmin,
  group: NewGroup,
  deadlineMs: number,
): Promise<E.Either<string, string | undefined>> => {
  const why = await objection(admin, group, deadlineMs);
  return why === undefined ? E.right(await formed(admin, group, deadlineMs)) : E.left(why);
};
