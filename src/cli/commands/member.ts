/** `ironkeel member`: adds, removes and replaces members of a running cluster. */

import type { Command } from 'commander';
import type { LoadedCluster } from '../../cluster/registry/cluster-config.js';
import { assertAdministratorKey } from '../../define/tools/refused-key.js';
import { table } from '../../define/tools/table.js';
import { askConditions } from '../../operations/admin/ask-conditions.js';
import { groupMembershipAdmin } from '../../operations/admin/groups/membership-admin.js';
import { type MemberChange, type Objection, objectionTo } from '../../operations/admin/membership-admin.js';
import { mayBeHalfReplaced, nextStepOf, type Replacement } from '../../operations/admin/replacement.js';
import { addressConflict } from '../../operations/config/conflicts.js';
import { groupOfTwoWarning } from '../../operations/config/groups.js';
import { conclude, type ExitCode, exitCodes, UsageError } from '../../platform/outcome.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { loadAsClient } from '../client-flags.js';
import {
  type AdminFlags,
  answerTimeoutMs,
  askPatiently,
  type Membership,
  readMembership,
  refused,
  reportPending,
  submitChange,
  withAdminFlags,
} from './admin.js';
import { askGroups, groupToChange } from './member/groups.js';
import { awaitServing } from './member/readiness.js';
import { replaceMember, reread } from './member/replace.js';

/** A cluster, its current membership, and the admin commands that change it. */
interface AdminClient extends LoadedCluster, Membership {
  readonly group: string | undefined;
}

/** `group`: whose members are meant, in a cluster with groups. */
const openAdminClient = async (loaded: LoadedCluster, flags: AdminFlags, group?: string): Promise<AdminClient> => {
  const { config, system } = loaded;
  const { groupCodec } = system;
  const office = groupCodec && group !== undefined ? groupMembershipAdmin(groupCodec, group) : await system.members?.();
  if (office === undefined) throw new UsageError(`The system ${system.name} does not support membership changes.`);
  const unreachable = (why: string): UsageError => new UsageError(`Cannot read the member list: ${why}.`);
  const { told } = await readMembership({ config, office }, flags, unreachable);
  return { ...loaded, office, told, group };
};

type Node = LoadedCluster['config']['nodes'][number];

/** Finds a node by ID or address. A member's address works even if the configuration no longer lists it. */
const nodeNamed = ({ config, told }: AdminClient, word: string): Pick<Node, 'id' | 'address'> | undefined => {
  const node = config.nodes.find(({ id, address }) => id === word || address === word);
  const unnamed = [...told.members, ...told.awaited].find((address) => address === word);
  return node ?? (unnamed && { id: unnamed, address: unnamed });
};

const idOf = ({ config }: LoadedCluster, address: EndPoint): string =>
  config.nodes.find((node) => node.address === address)?.id ?? address;

const listed = (office: AdminClient, addresses: readonly EndPoint[]): string =>
  addresses.map((address) => idOf(office, address)).join(', ');

/** The error message for an objection. `goes` and `comes` are the nodes to remove and add, as the operator typed. */
const objectionWords = (
  office: AdminClient,
  why: Objection,
  remove: EndPoint | null,
  goes?: string,
  comes?: string,
): string => {
  const { members, awaited, answered } = office.told;
  const whole = office.group === undefined ? 'the cluster' : `group ${office.group}`;
  const silent = members.filter((member) => member !== remove && !answered.includes(member));
  return {
    unknown: `${goes} is not a member of ${whole}. The members are ${listed(office, members)}.`,
    known: `${comes} is already a member of ${whole}${goes === undefined ? '' : `. To remove ${goes} without a replacement, use ironkeel member remove`}.`,
    last: `${goes} is the last member of ${whole}. Add another member before you remove it.`,
    'under way': `Another membership change is in progress: ${listed(office, awaited)} was added and has not caught up yet. Wait for it, or remove it.`,
    standstill: `Removing ${goes} would leave ${whole} without a quorum, because ${listed(office, silent)} did not answer. Restart the stopped members first.`,
    'no change': 'The change neither adds nor removes a member.',
  }[why];
};

/** How often a new node is asked before it counts as not running. */
const surveysMax = 5;

/** Throws if the new node has a remaining member's address, or does not run. */
const assertCanJoin = async (office: AdminClient, address: EndPoint, remove: EndPoint | null): Promise<void> => {
  const { config, told } = office;
  const word = idOf(office, address);
  const conflict = await addressConflict(config, [...told.members.filter((member) => member !== remove), address]);
  if (conflict !== undefined) throw refused(conflict);
  const place = config.nodes.findIndex((node) => node.address === address);
  let survey = await askConditions(config, answerTimeoutMs);
  // A node that joins a restored cluster is silent while it loads the initial state that it has copied.
  for (let i = 1; i < surveysMax && E.isRight(survey) && survey.right[place] === undefined; i++)
    survey = await askConditions(config, answerTimeoutMs);
  if (E.isLeft(survey)) throw new UsageError(`Cannot open a client socket: ${survey.left}.`);
  if (survey.right[place] === undefined)
    throw new UsageError(
      `${word} does not answer at ${address}, so nothing was changed. Start it first, with ironkeel serve --join or --in-memory. If it is still loading its data, try again.`,
    );
};

/** The part of a replacement that must be valid now; `undefined` if an earlier command has begun it. */
const firstChangeOf = ({ config, told, group }: AdminClient, wanted: Replacement): MemberChange | undefined => {
  const { members, awaited } = told;
  const step = nextStepOf(told, wanted);
  if (step.tag === 'add' || step.tag === 'swap') return members.length === 1 ? wanted : step.change;
  const founders = config.nodes.filter((node) => node.group === group && node.joined !== true);
  const isFounder = founders.some(({ address }) => address === wanted.add.address);
  const areBothMembers = members.includes(wanted.remove) && !awaited.includes(wanted.add.address);
  return areBothMembers && (isFounder || !mayBeHalfReplaced(members.length, founders.length)) ? wanted : undefined;
};

/** Builds the change that removes `goes` and adds `comes`. Throws a `UsageError` if it is not allowed. */
const wantedOf = async (office: AdminClient, file: string, goes?: string, comes?: string): Promise<MemberChange> => {
  const { config, told } = office;
  const remove = goes === undefined ? null : nodeNamed(office, goes)?.address;
  if (remove === undefined) throw new UsageError(objectionWords(office, 'unknown', null, goes));
  const address = comes === undefined ? null : nodeNamed(office, comes)?.address;
  if (address === undefined)
    throw new UsageError(`The node "${comes}" is not in ${file}. Add it under "nodes", with "joined: true".`);
  const add = address && { address, key: config.keys?.members.get(address) ?? '' };
  // Replacing a node with itself is rejected, because a member rejoins without an admin command.
  const isOwnPlace = remove !== null && remove === address && told.members.includes(remove);
  const isReplacement = add !== null && remove !== null && remove !== address;
  const first = isReplacement ? firstChangeOf(office, { add, remove }) : { add, remove };
  if (first === undefined) return { add, remove };
  const why = isOwnPlace ? 'known' : objectionTo(told, first);
  if (why !== undefined) throw new UsageError(objectionWords(office, why, remove, goes, comes));
  if (add !== null) await assertCanJoin(office, add.address, first.remove);
  return { add, remove };
};

/** The value of `is` in the JSON output, which programs compare with. */
const catchingUp = 'catches up, and does not count yet';

const memberRows = (office: AdminClient): readonly (readonly string[])[] => {
  const { members, awaited, answered } = office.told;
  return [
    ...members.map((member) => [idOf(office, member), member, answered.includes(member) ? 'member' : 'no answer']),
    ...awaited.map((member) => [idOf(office, member), member, catchingUp]),
  ];
};

const shownRows = (rows: readonly (readonly string[])[]): readonly (readonly string[])[] =>
  rows.map((row) => row.map((cell) => (cell === catchingUp ? 'catching up, not voting yet' : cell)));

const show = (office: AdminClient, flags: AdminFlags, exitCode: ExitCode = exitCodes.ok): void => {
  const rows = memberRows(office);
  const json = flags.json === true;
  if (!json) process.stdout.write(table(['id', 'address', 'status'], shownRows(rows)));
  const { configuration } = office.told;
  const members = rows.map(([id, address, is]) => ({ id, address, is }));
  conclude({ command: 'member', exitCode, json, fields: { configuration, members } });
};

const list = async (flags: AdminFlags): Promise<void> => {
  const loaded = await loadAsClient(flags);
  if (loaded.system.groupCodec === undefined) return show(await openAdminClient(loaded, flags), flags);
  const asked = await askPatiently(loaded.config, flags, async (ms) => {
    const found = await askGroups(loaded, ms);
    return found.length === 0 ? E.left('no node answers') : E.right(found);
  });
  if (E.isLeft(asked)) throw new UsageError(`Cannot read the member list: ${asked.left}.`);
  const groups = asked.right;
  const rows = groups.flatMap((group) => memberRows({ ...loaded, ...group }).map((row) => [group.group, ...row]));
  const json = flags.json === true;
  if (!json) process.stdout.write(table(['group', 'id', 'address', 'status'], shownRows(rows)));
  const members = rows.map(([group, id, address, is]) => ({ group, id, address, is }));
  conclude({ command: 'member', exitCode: exitCodes.ok, json, fields: { members } });
};

/** A member that has only paused must not be dropped ahead of its replacement, so a silent one is asked once more. */
const withSecondLook = async (office: AdminClient, goes: string): Promise<AdminClient> => {
  const { members, answered } = office.told;
  const address = nodeNamed(office, goes)?.address;
  const isSilent = address !== undefined && members.includes(address) && !answered.includes(address);
  return isSilent ? { ...office, told: await reread(office, 2 * answerTimeoutMs) } : office;
};

const change = async (flags: AdminFlags, goes?: string, comes?: string): Promise<void> => {
  const loaded = await loadAsClient(flags);
  const opened = await openAdminClient(loaded, flags, await groupToChange(loaded, flags.config, goes, comes));
  await assertAdministratorKey(opened.config, flags);
  const names = goes === undefined || comes === undefined ? undefined : { goes, comes };
  const office = names === undefined ? opened : await withSecondLook(opened, names.goes);
  const wanted = await wantedOf(office, flags.config, goes, comes);
  const deadlineMs = performance.now() + flags.timeout;
  const { add, remove } = wanted;
  const { told, pending } =
    names === undefined || add === null || remove === null
      ? await submitChange(office, wanted, flags.timeout)
      : await replaceMember(office, { add, remove }, names, deadlineMs);
  const exitCode = reportPending(flags, pending);
  const unready =
    pending !== undefined || wanted.add === null
      ? undefined
      : await awaitServing(office, wanted.add.address, deadlineMs);
  if (unready !== undefined)
    process.stderr.write(`ironkeel: ${comes} is a member, but did not serve within ${flags.timeout} ms: ${unready}.\n`);
  if (office.group !== undefined && told.members.length === 2)
    process.stderr.write(`ironkeel: ${groupOfTwoWarning(office.group)}.\n`);
  show({ ...office, told }, flags, unready === undefined ? exitCode : exitCodes.inconclusive);
};

/** Adds `member` to the command line. */
export const registerMember = (program: Command): void => {
  const member = program
    .command('member')
    .description('List, add, remove and replace the members of a running cluster.');
  withAdminFlags(member.command('list').description('List the current members.')).action(list);
  withAdminFlags(
    member
      .command('add')
      .description(
        'Add a node to the cluster. The node must be running, and listed in the configuration with "joined: true". Waits until it has caught up, is a voting member and serves clients.',
      )
      .argument('<id>', 'ID of the new node'),
  ).action((comes: string, flags: AdminFlags) => change(flags, undefined, comes));
  withAdminFlags(
    member
      .command('remove')
      .description('Remove a member from the cluster.')
      .argument('<id>', 'ID or address of the member'),
  ).action((goes: string, flags: AdminFlags) => change(flags, goes));
  withAdminFlags(
    member
      .command('replace')
      .description(
        'Replace a member with a new node. The new node must be running, as for member add. If the old member answers, it stays until the new one has caught up. If the command is interrupted, repeat it.',
      )
      .argument('<id>', 'ID or address of the member to remove')
      .argument('<other>', 'ID of the node to add'),
  ).action((goes: string, comes: string, flags: AdminFlags) => change(flags, goes, comes));
};
