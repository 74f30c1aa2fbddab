/** The interface between `ironkeel member` and a system that supports membership changes. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { E } from '../../spec/prelude.js';
import type { ClusterConfig } from '../config/cluster-file.js';

/** A cluster's membership, as reported by the nodes that replied. */
export interface MembershipView {
  /** The configuration number. It starts at 1 and increases with each change. */
  readonly configuration: number;
  readonly members: readonly EndPoint[];
  /** Nodes that were added but are not voting members yet. */
  readonly awaited: readonly EndPoint[];
  /** The members that answered. */
  readonly answered: readonly EndPoint[];
  /** The current values of the parameters that can change at run time. Absent if there are none. */
  readonly parameters?: Readonly<Record<string, number>>;
}

/** A node to add (with its public key, if the cluster uses keys), a node to remove, and new parameter values. */
export interface MemberChange {
  readonly add: { readonly address: EndPoint; readonly key: string } | null;
  readonly remove: EndPoint | null;
  readonly parameters?: Readonly<Record<string, number>>;
}

/**
 * Why a change is rejected. `unknown`: the node to remove is not a member. `known`: the node to add already is. `last`:
 * no current member would remain. `under way`: an earlier change is in progress. `standstill`: the remaining members
 * would have no reachable majority. `no change`: the change would have no effect.
 */
export type Objection = 'unknown' | 'known' | 'last' | 'under way' | 'standstill' | 'no change';

/** Validates a change against the reported membership. Returns `undefined` if the change is allowed. */
export const objectionTo = (
  told: MembershipView,
  { add, remove, parameters = {} }: MemberChange,
): Objection | undefined => {
  const { members, awaited, answered } = told;
  const rest = members.filter((member) => member !== remove);
  const shrinks = rest.length < members.length;
  if (remove !== null && !shrinks && !awaited.includes(remove)) return 'unknown';
  if (add !== null && rest.includes(add.address)) return 'known';
  if (rest.length === 0) return 'last';
  if (awaited.length > 0 && (add !== null || shrinks)) return 'under way';
  if (shrinks && 2 * rest.filter((member) => answered.includes(member)).length <= rest.length) return 'standstill';
  const isSo = Object.entries(parameters).every(([name, value]) => told.parameters?.[name] === value);
  return add === null && remove === null && isSo ? 'no change' : undefined;
};

/** The outcome of a change. If `late` is true, it was submitted but timed out, and may still take effect. */
export interface ChangeEnd {
  readonly told: MembershipView;
  readonly late: boolean;
  /** Describes the work that remains after a timeout. Absent if the change continues without the operator. */
  readonly rest?: string;
}

/** The admin commands for membership changes. A system's optional `members` part loads them. */
export interface MembershipAdmin {
  /** Queries the membership from all nodes in `config`. `Left` is an error message. */
  readonly ask: (config: ClusterConfig, timeoutMs: number) => Promise<E.Either<string, MembershipView>>;
  /**
   * Submits a change to the membership `told`. Waits until the added node is a voting member and the removed node is no
   * longer needed. `Left` is an error message, and means that nothing changed.
   */
  readonly order: (
    config: ClusterConfig,
    told: MembershipView,
    change: MemberChange,
    timeoutMs: number,
  ) => Promise<E.Either<string, ChangeEnd>>;
  /** Whether a node can leave only while every member runs. */
  readonly removalNeedsAll?: boolean;
  /** Sends `replicas` the command to fail a disputed batch. Their reports show whether it took effect. */
  readonly failBatch?: (
    config: ClusterConfig,
    replicas: readonly EndPoint[],
    batch: number,
  ) => Promise<E.Either<string, void>>;
}
