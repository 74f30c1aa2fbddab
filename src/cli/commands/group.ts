/** `ironkeel group`: adds and removes the groups of a replicated system, and moves their leadership. */

import type { Command } from 'commander';
import { nodeIn } from '../../cluster/registry/cluster-config.js';
import { contextOf, openMonitor, toolsOf } from '../../cluster/registry/tool-context.js';
import { assertAdministratorKey } from '../../define/tools/refused-key.js';
import type { ShardsView } from '../../define/tools/shards-view.js';
import { monotonicNowMs } from '../../host/real-time.js';
import { askConditions } from '../../operations/admin/ask-conditions.js';
import { GroupAdmin, hasMember } from '../../operations/admin/groups/group-admin.js';
import { formGroup } from '../../operations/admin/groups/new-group.js';
import type { MemberChange } from '../../operations/admin/membership-admin.js';
import { groupOfTwoWarning } from '../../operations/config/groups.js';
import { conclude, UsageError } from '../../platform/outcome.js';
import { groupNameOf } from '../../spec/groups.js';
import { E } from '../../spec/prelude.js';
import {
  type AdminFlags,
  answerTimeoutMs,
  type Membership,
  readMembership,
  refused,
  reportPending,
  submitChange,
  withAdminFlags,
} from './admin.js';
import { type GroupedCluster, groupIn, loadGrouped } from './group/grouped-cluster.js';
import { awaitServing } from './member/readiness.js';
import { groupTable } from './status/group-table.js';

/** A group answers only through its leader, so this leaves time for an election. */
const leaderTimeoutMs = 3000;

/** Prints the groups. `rest` is what a change has left undone. */
const show = async (cluster: GroupedCluster, flags: AdminFlags, rest?: string): Promise<void> => {
  const exitCode = reportPending(flags, rest);
  const monitor = await openMonitor(cluster, { userData: false, withShards: false });
  const view = await monitor.poll(answerTimeoutMs).finally(() => monitor.close());
  const json = flags.json === true;
  if (!json) process.stdout.write(groupTable(view));
  conclude({ command: 'group', exitCode, json, fields: { groups: view.groups } });
};

/** `undefined` for a system that reports no ranges. */
const shardsOf = async (cluster: GroupedCluster): Promise<ShardsView | undefined> => {
  const reader = await (await toolsOf(cluster.system)).shards?.(contextOf(cluster));
  return reader?.read(leaderTimeoutMs).finally(() => reader.close());
};

/** Why a group without a quorum cannot be removed, and how to do without it. */
const deadGroupWords = async (cluster: GroupedCluster, name: string): Promise<string> => {
  const shards = await shardsOf(cluster);
  const isEmpty = shards?.ranges.every(({ owner }) => owner !== null) && shards.moves.every(({ to }) => to !== name);
  const why = isEmpty
    ? 'The other groups own every key, but even an empty group must confirm its own removal: the others cannot tell whether it is gone or only cut off, and their maps may still lead to keys through it'
    : 'It may own keys, which no other group has';
  return `group ${name} has no quorum. ${why}. Start a majority of its nodes, and repeat the command. If they are gone for good, stop the writers, run ironkeel snapshot save --lose ${name}, and restore that backup with --lose ${name} as a new cluster, which loses ${isEmpty ? 'no key' : 'those keys'} (docs/backup.md)`;
};

/** The replicated system's own membership, whose members are groups. `leaver` is the group that is to be removed. */
const askHosts = async (cluster: GroupedCluster, flags: AdminFlags, leaver?: string): Promise<Membership> => {
  const { config, system } = cluster;
  const office = await system.members?.();
  if (office === undefined) throw new UsageError(`The system ${system.name} cannot add or remove groups.`);
  const noQuorum = (): UsageError => refused('no group has a quorum, so start its nodes first');
  const hosts = await readMembership({ config, office }, flags, noQuorum, leaderTimeoutMs);
  await assertAdministratorKey(config, flags);
  const silent = hosts.told.members.filter((host) => !hosts.told.answered.includes(host)).map(groupNameOf);
  if (leaver !== undefined && silent.join() === leaver) throw refused(await deadGroupWords(cluster, leaver));
  if (silent.length > 0)
    throw refused(
      `every group must take part in this change, but ${silent.join(', ')} has no quorum; start its nodes first`,
    );
  return hosts;
};

/** Submits a change of the groups, and returns what remains to be done at the deadline. */
const ordered = async (hosts: Membership, change: MemberChange, deadlineMs: number): Promise<string | undefined> =>
  (await submitChange(hosts, change, Math.max(1, deadlineMs - monotonicNowMs()), 'run the command again')).pending;

const add = async (name: string, flags: AdminFlags): Promise<void> => {
  const cluster = await loadGrouped(flags);
  const { config, codec } = cluster;
  const { address, nodes, joined } = groupIn(cluster, flags, name);
  const hosts = await askHosts(cluster, flags);
  if (hosts.told.members.includes(address))
    throw refused(`group ${name} is already in the cluster; to add a node to it, use ironkeel member add`);
  if (!joined) throw refused(`group ${name} has left the cluster, so give the new group another name`);
  const conditions = await askConditions({ ...config, nodes }, leaderTimeoutMs);
  const silent = nodes.filter((_, i) => E.isLeft(conditions) || conditions.right[i] === undefined).map(({ id }) => id);
  if (silent.length > 0)
    throw refused(`${silent.join(', ')} did not answer; start every node of group ${name} with ironkeel serve --join`);
  if (nodes.length === 2) process.stderr.write(`ironkeel: ${groupOfTwoWarning(name)}.\n`);
  const deadlineMs = monotonicNowMs() + flags.timeout;
  const members = nodes.map((node) => ({ address: node.address, key: config.keys?.members.get(node.address) ?? '' }));
  const others = hosts.told.members.flatMap((host) => groupNameOf(host) ?? []);
  const formed = await GroupAdmin.with({ config, codec, commands: true }, (admin) =>
    formGroup(admin, { name, members, others }, deadlineMs),
  );
  if (E.isLeft(formed)) throw refused(formed.left);
  if (formed.right !== undefined) return show(cluster, flags, `${formed.right}, so run the command again`);
  let rest = await ordered(hosts, { add: { address, key: '' }, remove: null }, deadlineMs);
  const servingByMs = performance.now() + deadlineMs - monotonicNowMs();
  for (const node of nodes) {
    const why = rest === undefined ? await awaitServing(cluster, node.address, servingByMs) : undefined;
    if (why !== undefined) rest = `node ${node.id} does not serve yet: ${why}`;
  }
  return show(cluster, flags, rest);
};

/** The keys that `group` owns; 0 for a system that reports no ranges. */
const keysOwnedBy = async (cluster: GroupedCluster, group: string): Promise<number> => {
  const shards = await shardsOf(cluster);
  return (shards?.ranges ?? []).reduce((sum, { owner, keys }) => sum + (owner === group ? keys : 0), 0);
};

const remove = async (name: string, flags: AdminFlags & { readonly moveKeys?: boolean }): Promise<void> => {
  const cluster = await loadGrouped(flags);
  const { address } = groupIn(cluster, flags, name);
  const hosts = await askHosts(cluster, flags, name);
  const { members } = hosts.told;
  if (!members.includes(address))
    throw refused(`group ${name} is not in the cluster, whose groups are ${members.map(groupNameOf).join(', ')}`);
  if (members.length === 1) throw refused(`${name} is the last group of the cluster`);
  const keys = flags.moveKeys === true ? 0 : await keysOwnedBy(cluster, name);
  if (keys > 0)
    throw refused(
      `group ${name} still owns ${keys} ${keys === 1 ? 'key' : 'keys'}; pass --move-keys to move its keys to the other groups first`,
    );
  const rest = await ordered(hosts, { add: null, remove: address }, monotonicNowMs() + flags.timeout);
  return show(cluster, flags, rest);
};

const transferLeadership = async (id: string, flags: AdminFlags): Promise<void> => {
  const cluster = await loadGrouped(flags);
  const { config, codec } = cluster;
  const { address, group = '' } = nodeIn(config, flags.config, id);
  await assertAdministratorKey(config, flags);
  const leads = await GroupAdmin.with({ config, codec, commands: true }, async (admin) => {
    const { newest, answers } = await admin.survey(group);
    if (newest !== undefined && !hasMember(newest.members, address))
      return E.left(`${id} is not a voting member of group ${group}`);
    if (!answers.has(address)) return E.left(`${id} does not answer`);
    return E.right(await admin.transferLeadership(group, address, monotonicNowMs() + flags.timeout));
  });
  if (E.isLeft(leads)) throw refused(leads.left);
  return show(cluster, flags, leads.right ? undefined : `${id} may be behind, or group ${group} has no quorum`);
};

/** Adds `group` to the command line. */
export const registerGroup = (program: Command): void => {
  const group = program
    .command('group')
    .description('List, add and remove the replicated groups of a running cluster.');
  withAdminFlags(group.command('list').description('List the groups with their members and leaders.')).action(
    async (flags: AdminFlags) => show(await loadGrouped(flags), flags),
  );
  withAdminFlags(
    group
      .command('add')
      .description(
        'Add a group to the cluster. Its nodes must be running, and listed in the configuration with "joined: true". The new group owns no keys.',
      )
      .argument('<name>', 'name of the new group'),
  ).action(add);
  withAdminFlags(
    group
      .command('remove')
      .description('Remove a group from the cluster. Its nodes exit when it has left.')
      .argument('<name>', 'name of the group')
      .option('--move-keys', "first move the group's keys to the other groups, instead of refusing"),
  ).action(remove);
  withAdminFlags(
    group
      .command('transfer-leadership')
      .description('Make a node the leader of its group, without waiting for an election timeout.')
      .argument('<id>', 'ID of the new leader'),
  ).action(transferLeadership);
};
