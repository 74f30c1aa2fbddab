/** Adds hosts to an IronKV cluster, and removes them after moving their ranges (README.md, "What clients add"). */
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicNowMs } from '../../../src/host/real-time.js';
import type {
  ChangeEnd,
  MemberChange,
  MembershipAdmin,
  MembershipView,
} from '../../../src/operations/admin/membership-admin.js';
import { type ClusterConfig, clientSocketFor } from '../../../src/operations/config/cluster-file.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { groupNameOf } from '../../../src/spec/groups.js';
import { E } from '../../../src/spec/prelude.js';
import type { MemberRefusal, MemberVerdict } from '../shared/messages.js';
import { Administrator, type AdministratorOptions } from './administrator.js';
import { drain, drainObstacle } from './balance/drain.js';
import { Surveyor } from './balance/surveyor.js';
import { silentHosts } from './coverage.js';
import { addressingOf } from './groups.js';
import { askStatus, type HostStatus } from './status.js';

const pollMs = 50;

const words: Readonly<Record<MemberRefusal, string>> = {
  NOT_ADMINISTRATOR: 'the hosts\' configuration does not list this address under "administrators"',
  NOT_KEEPER: 'no reachable host owns the lowest key, and only its owner can change the membership',
  UNDER_WAY:
    'another host is joining or leaving. Wait for that to finish, or repeat the removal of the host that is leaving',
  IS_ADMINISTRATOR: 'an administrator cannot be a host',
  HAS_LEFT: 'that address has left the cluster, and cannot be reused. Start the host on another port',
  TOO_MANY_HOSTS: 'the cluster has reached its lifetime limit of 256 hosts',
  UNKNOWN_HOST: 'it is not a host of the cluster',
  LAST_HOST: 'it is the last host, so no other host could take its keys',
};

/** The refusals that need different wording if the hosts are groups. */
const groupWords: Readonly<Partial<Record<MemberRefusal, string>>> = {
  UNDER_WAY: 'another group is joining or leaving; wait for that to finish, or repeat its command',
  HAS_LEFT: 'a group of that name has left the cluster, so give the new group another name',
  LAST_HOST: 'it is the last group, so no other group could take its keys',
};

const optionsFor = (config: ClusterConfig): AdministratorOptions => ({
  ...clientSocketFor(config),
  ...addressingOf(config),
  administrators: config.administrators ?? [],
  nameOf: (host) => config.nodes.find(({ address }) => address === host)?.id ?? groupNameOf(host) ?? host,
});

/** The cluster's membership according to the status replies, or `undefined` if there are none. */
const membershipFrom = (statuses: readonly HostStatus[]): MembershipView | undefined => {
  const heard = statuses.filter(({ standing }) => standing !== undefined);
  if (heard.length === 0) return undefined;
  const members = heard.flatMap(({ address, standing }) => (standing === 'left' ? [] : [address]));
  const answered = heard.flatMap(({ address, answer }) => (answer === undefined ? [] : [address]));
  const changes = heard.filter(({ standing }) => standing === 'left').length + heard.length;
  return { configuration: changes, members, awaited: [], answered };
};

const ask: MembershipAdmin['ask'] = async (config, timeoutMs) => {
  const statuses = await askStatus(optionsFor(config), timeoutMs);
  if (E.isLeft(statuses)) return statuses;
  const told = membershipFrom(statuses.right);
  return told === undefined ? E.left('no reachable host knows the member list') : E.right(told);
};

/**
 * Repeats a membership command until it is refused, its verdict is in `until`, or the deadline passes. Returns the
 * verdict, or `undefined` if it is unknown.
 */
const ordered = async (
  by: Administrator,
  host: EndPoint,
  key: string,
  change: 'join' | 'leave',
  { until, deadlineMs }: { readonly until: readonly MemberVerdict[]; readonly deadlineMs: number },
): Promise<MemberVerdict | undefined> => {
  let isTaken = false;
  for (;;) {
    const verdict = await by.member({ host, key, change });
    isTaken ||= verdict === 'changing';
    // Retry on `NOT_KEEPER`: only the owner of the empty key accepts changes, and that key may be in transit.
    const isOpen = verdict === undefined || verdict === 'changing' || verdict === 'NOT_KEEPER';
    if ((verdict !== undefined && until.includes(verdict)) || !isOpen) return verdict;
    // Never return `NOT_KEEPER`, which reads as a refusal: the owner may have accepted the change and lost its reply.
    if (monotonicNowMs() >= deadlineMs) return isTaken ? 'changing' : undefined;
    await sleep(pollMs);
  }
};

const isRefusal = (verdict: MemberVerdict): verdict is MemberRefusal => verdict !== 'changing' && verdict !== 'done';

/** `Left`: why nothing changed. `Right`: the remaining work, or `undefined` if the change is complete. */
type End = E.Either<string, string | undefined>;

/** The result of a refused or unconfirmed change; `undefined` if the change is in progress or done. */
const unbegun = (host: EndPoint, verdict: MemberVerdict | undefined): End | undefined => {
  if (verdict === undefined) return E.right(`${words.NOT_KEEPER}; the owner may have accepted the change`);
  if (!isRefusal(verdict)) return undefined;
  return E.left((groupNameOf(host) === undefined ? undefined : groupWords[verdict]) ?? words[verdict]);
};

/** An error that names the silent hosts, if any. A host can leave only after every peer has confirmed. */
const silence = (statuses: readonly HostStatus[], by: Administrator): string | undefined => {
  const silent = silentHosts(statuses).flatMap((i) => statuses[i] ?? []);
  const names = silent.flatMap(({ address, standing }) => (standing === undefined ? [] : [by.nameOf(address)]));
  return names.length === 0
    ? undefined
    : `${names.join(', ')} did not answer. A host can leave only after it has moved its keys and notified every other host. Restart the stopped hosts first`;
};

const removed = async (by: Administrator, surveyor: Surveyor, host: EndPoint, deadlineMs: number): Promise<End> => {
  // A host that has begun to leave can never stay, so check first that its keys fit elsewhere.
  const hasBegun = (await by.status()).some(({ address, standing }) => address === host && standing === 'leaving');
  const obstacle = hasBegun ? undefined : await drainObstacle(surveyor, host, deadlineMs);
  if (obstacle !== undefined) return E.left(obstacle);
  const early = unbegun(host, await ordered(by, host, '', 'leave', { until: ['changing', 'done'], deadlineMs }));
  if (early !== undefined) return early;
  const unmoved = await drain(by, surveyor, host, deadlineMs);
  const again = 'the host leaves once its ranges have moved, so repeat the removal';
  if (unmoved !== undefined) return E.right(`${again} (${unmoved})`);
  const end = await ordered(by, host, '', 'leave', { until: ['done'], deadlineMs });
  return E.right(end === 'done' ? undefined : again);
};

const changed = async (
  by: Administrator,
  surveyor: Surveyor,
  { add, remove }: MemberChange,
  timeoutMs: number,
): Promise<End> => {
  const deadlineMs = monotonicNowMs() + timeoutMs;
  // Check before adding the new host, or a replacement would stop halfway.
  const silent = remove === null ? undefined : silence(await by.status(), by);
  if (silent !== undefined) return E.left(silent);
  if (add === null) return remove === null ? E.right(undefined) : removed(by, surveyor, remove, deadlineMs);
  const joined = await ordered(by, add.address, add.key, 'join', { until: ['done'], deadlineMs });
  const early = unbegun(add.address, joined);
  if (early !== undefined) return early;
  const stays = remove === null ? '' : `; ${by.nameOf(remove)} is still a member, so remove it afterwards`;
  if (joined !== 'done') return E.right(`some hosts have yet to learn of the new host${stays}`);
  const left = remove === null ? E.right(undefined) : await removed(by, surveyor, remove, deadlineMs);
  return E.isLeft(left) ? E.right(`the new host has joined, but ${left.left}${stays}`) : left;
};

const order: MembershipAdmin['order'] = async (config, told, change, timeoutMs) => {
  const administrator = await Administrator.open(optionsFor(config));
  if (E.isLeft(administrator)) return administrator;
  const by = administrator.right;
  try {
    const surveyor = await Surveyor.open(config);
    if (E.isLeft(surveyor)) return surveyor;
    const end = await changed(by, surveyor.right, change, timeoutMs).finally(() => surveyor.right.close());
    if (E.isLeft(end)) return E.left(end.left);
    const now = membershipFrom(await by.status()) ?? told;
    const rest = end.right;
    const result: ChangeEnd = { told: now, late: rest !== undefined, ...(rest !== undefined && { rest }) };
    return E.right(result);
  } finally {
    await by.close();
  }
};

/** IronKV's admin client for membership changes. */
export const ironkvMembershipAdmin: MembershipAdmin = { ask, order, removalNeedsAll: true };
