/**
 * The order in which one member replaces another. Each step follows from the reported membership alone, so an
 * interrupted replacement continues when its command is repeated.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { type MemberChange, type MembershipView, objectionTo } from './membership-admin.js';

/** A node to add, and the member whose place it takes. */
export interface Replacement {
  readonly add: NonNullable<MemberChange['add']>;
  readonly remove: EndPoint;
}

/**
 * `add` and `remove` are the two halves of a replacement, and `swap` is both in one change. A wait ends when the new
 * node has caught up, when it answers again, or when the members allow the removal.
 */
export type ReplacementStep =
  | { readonly tag: 'add' | 'remove' | 'swap'; readonly change: MemberChange }
  | { readonly tag: 'wait'; readonly until: 'caughtUp' | 'answers' | 'removable' }
  | { readonly tag: 'done' };

/** The next step of a replacement, given the membership `told`. */
export const nextStepOf = (told: MembershipView, { add, remove }: Replacement): ReplacementStep => {
  const { members, awaited, answered } = told;
  const isOldRunning = answered.includes(remove);
  if (awaited.includes(add.address)) return { tag: 'wait', until: 'caughtUp' };
  // Without its old member, a cluster of three needs both others until the new one has its copy, so one crash would
  // stop it. A member that is down gives no vote to lose.
  if (!members.includes(add.address))
    return isOldRunning ? { tag: 'add', change: { add, remove: null } } : { tag: 'swap', change: { add, remove } };
  if (!members.includes(remove)) return { tag: 'done' };
  if (isOldRunning && !answered.includes(add.address)) return { tag: 'wait', until: 'answers' };
  const change = { add: null, remove };
  return objectionTo(told, change) === undefined ? { tag: 'remove', change } : { tag: 'wait', until: 'removable' };
};

/**
 * Whether `size` members can be those of a half-finished replacement, in a cluster or group that began with `founders`.
 * Otherwise a mistyped replacement of one member by another would cost the cluster its fault tolerance.
 */
export const mayBeHalfReplaced = (size: number, founders: number): boolean => size % 2 === 0 || size === founders + 1;
