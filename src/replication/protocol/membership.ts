/** Cluster membership, which is part of the replicated state (systems/ironrsm/README.md, "Configurations"). */
import { type Configuration, firstLimits, type Limits, limitNames } from '../shared/configuration.js';
import {
  type ChangeRequest,
  configurationsMax,
  formerMax,
  type Membership,
  type MembersRequest,
  type ReplaceRequest,
  replicasMax,
} from '../shared/messages.js';

/** The membership at bootstrap. */
export const firstMembership = ({ replicas, parameters }: Configuration): Membership => ({
  configuration: 1,
  since: 0,
  members: replicas.map((address) => ({ address, key: '', life: 0 })),
  awaited: null,
  former: [],
  limits: firstLimits(parameters),
});

/** The result of a change, without its configuration number and log position. */
type Members = Omit<Membership, 'configuration' | 'since'>;

const replaced = (m: Membership, { member, life }: ReplaceRequest): Members | undefined => {
  const { members, awaited, former, limits } = m;
  const before = members[member];
  if (before !== undefined) return { members: members.with(member, { ...before, life }), awaited, former, limits };
  if (member !== members.length || awaited === null) return undefined;
  return { members: [...members, { ...awaited, life }], awaited: null, former, limits };
};

const isSame = (a: Limits, b: Limits): boolean => limitNames.every((name) => a[name] === b[name]);

/** Applies an admin command. Returns `undefined` if it is invalid or changes nothing. */
const reordered = (m: Membership, { add, remove, limits }: ChangeRequest): Members | undefined => {
  if (add === null && remove === null)
    return limits === null || isSame(limits, m.limits) ? undefined : { ...m, limits };
  const members = m.members.filter(({ address }) => address !== remove);
  const awaited = m.awaited?.address === remove ? null : m.awaited;
  const isKnown = members.length < m.members.length || awaited !== m.awaited;
  if ((remove !== null && !isKnown) || members.length === 0) return undefined;
  // Members are added one at a time, so that the majorities of consecutive configurations intersect.
  const isFree = awaited === null && members.every(({ address }) => address !== add?.address);
  if (add !== null && (!isFree || members.length === replicasMax)) return undefined;
  const life = m.members.find(({ address }) => address === remove)?.life ?? null;
  const former = remove === null ? m.former : [...m.former, { address: remove, life }];
  return {
    members,
    awaited: add ?? awaited,
    former: former.filter(({ address }) => address !== add?.address).slice(-formerMax),
    limits: limits ?? m.limits,
  };
};

/** The membership after `r` executes in operation `opn`. Returns `m` itself if `r` has no effect. */
export const changed = (m: Membership, r: MembersRequest, opn: number): Membership => {
  const { configuration } = m;
  if (r.configuration !== configuration || configuration >= configurationsMax) return m;
  const members = r.tag === 'replace' ? replaced(m, r) : reordered(m, r);
  return members === undefined ? m : { ...m, ...members, configuration: configuration + 1, since: opn + 1 };
};
