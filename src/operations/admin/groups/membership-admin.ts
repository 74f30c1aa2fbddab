/** Changes the members of one group, for `ironkeel member`. */
import { monotonicNowMs } from '../../../host/real-time.js';
import type { Codec } from '../../../network/codec/codec.js';
import type { GroupMessage } from '../../../network/codec/group-schema.js';
import { E } from '../../../spec/prelude.js';
import type { ChangeEnd, MemberChange, MembershipAdmin, MembershipView } from '../membership-admin.js';
import { GroupAdmin, type GroupSurvey } from './group-admin.js';

const membershipFrom = ({ answers, newest }: GroupSurvey): MembershipView | undefined => {
  if (newest === undefined) return undefined;
  const members = newest.members.map(({ address }) => address);
  return {
    // A status counts configurations from 0.
    configuration: newest.configuration + 1,
    members,
    awaited: newest.learners.map(({ address }) => address),
    answered: members.filter((member) => answers.has(member)),
  };
};

/** Applies a change. Returns a description of the work that remains at the deadline, or `undefined` if it is done. */
const changed = async (
  admin: GroupAdmin,
  group: string,
  { add, remove }: MemberChange,
  deadlineMs: number,
): Promise<string | undefined> => {
  // In this order a group never has fewer voters than before.
  if (add !== null && !(await admin.add(group, add, deadlineMs)))
    return `the new node does not vote yet${remove === null ? '' : '; once it does, remove the old one with ironkeel member remove'}`;
  if (remove !== null && !(await admin.remove(group, remove, deadlineMs)))
    return 'check ironkeel member list, and run ironkeel member remove if the node is still a member';
  return undefined;
};

/** The membership commands for `group`. Its members notify the other groups of a change. */
export const groupMembershipAdmin = (codec: Codec<GroupMessage>, group: string): MembershipAdmin => ({
  ask: (config, timeoutMs) =>
    GroupAdmin.with({ config, codec, commands: false }, async (admin) => {
      const told = membershipFrom(await admin.survey(group, false, timeoutMs));
      return told === undefined ? E.left(`no node of group ${group} answers`) : E.right(told);
    }),
  order: async (config, told, change, timeoutMs) => {
    const { members, answered } = told;
    if (members.length === 0)
      return E.left(`group ${group} is not in the cluster yet, so add it with ironkeel group add`);
    if (2 * answered.length <= members.length)
      return E.left(
        `group ${group} has no quorum, because only ${answered.length} of its ${members.length} members answer; start the others first`,
      );
    return GroupAdmin.with<ChangeEnd>({ config, codec, commands: true }, async (admin) => {
      const rest = await changed(admin, group, change, monotonicNowMs() + timeoutMs);
      const now = membershipFrom(await admin.survey(group)) ?? told;
      return E.right({ told: now, late: rest !== undefined, ...(rest !== undefined && { rest }) });
    });
  },
});
