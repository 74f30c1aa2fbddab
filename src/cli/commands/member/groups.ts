/** What `ironkeel member` needs in a cluster with groups, where each group has its own members. */

import type { LoadedCluster } from '../../../cluster/registry/cluster-config.js';
import { groupMembershipAdmin } from '../../../operations/admin/groups/membership-admin.js';
import type { MembershipAdmin, MembershipView } from '../../../operations/admin/membership-admin.js';
import { UsageError } from '../../../platform/outcome.js';
import { groupsOf } from '../../../spec/groups.js';
import { E } from '../../../spec/prelude.js';
import { answerTimeoutMs } from '../admin.js';

interface AskedGroup {
  readonly group: string;
  readonly office: MembershipAdmin;
  readonly told: MembershipView;
}

/** The members of each group that answers. */
export const askGroups = async (
  { config, system: { groupCodec } }: LoadedCluster,
  timeoutMs = answerTimeoutMs,
): Promise<readonly AskedGroup[]> => {
  if (groupCodec === undefined) return [];
  const asked = groupsOf(config.nodes).map(async ({ name: group }) => {
    const office = groupMembershipAdmin(groupCodec, group);
    const told = await office.ask(config, timeoutMs);
    return E.isLeft(told) ? [] : [{ group, office, told: told.right }];
  });
  return (await Promise.all(asked)).flat();
};

/** The group of the nodes that the words name; `undefined` in a cluster without groups. Throws a `UsageError`. */
export const groupToChange = async (
  loaded: LoadedCluster,
  file: string,
  goes: string | undefined,
  comes: string | undefined,
): Promise<string | undefined> => {
  if (loaded.system.groupCodec === undefined) return undefined;
  const [from, to] = [goes, comes].map(
    (word) => loaded.config.nodes.find(({ id, address }) => id === word || address === word)?.group,
  );
  if (comes !== undefined && to === undefined)
    throw new UsageError(
      `The node "${comes}" is not in ${file}. Add it under "nodes", with its group and "joined: true".`,
    );
  if (from !== undefined && to !== undefined && from !== to)
    throw new UsageError(
      `${goes} is in group ${from} and ${comes} is in group ${to}: a node can replace only a member of its own group.`,
    );
  const hasLeaver = ({ told }: AskedGroup): boolean => [...told.members, ...told.awaited].some((node) => node === goes);
  const group = to ?? from ?? (await askGroups(loaded)).find(hasLeaver)?.group;
  if (group === undefined)
    throw new UsageError(`${goes} is not a member of any group. To remove a whole group, use ironkeel group remove.`);
  return group;
};
