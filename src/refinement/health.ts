/** What a node's operator is told of its system: read now and then, from the state that really is. */
import type { EndPoint } from '../spec/endpoint.js';

/** A figure, and what it means, in one line. */
export type Figure = readonly [value: number, meaning: string];

/** How a system's part of a node is. What a system does not know is absent. */
export interface NodeHealth {
  /** The members of the cluster, this node among them, as it knows them. */
  readonly members?: readonly EndPoint[];
  /** Nodes that were added and do not vote yet. */
  readonly joining?: readonly EndPoint[];
  /** Former members, if the system remembers them. */
  readonly removed?: readonly EndPoint[];
  /** Grows with each membership change; absent if the members never change. Tools believe the highest number. */
  readonly configuration?: number;
  /** For a member of a group, whose other fields describe that group: the cluster's groups, by their addresses. */
  readonly groups?: Pick<NodeHealth, 'members' | 'removed' | 'configuration'>;
  /** For a member of a group: the nodes of all groups, which agree on protocol versions together. */
  readonly clusterNodes?: readonly EndPoint[];
  /** For a member of a group: the last members of the groups that were removed. */
  readonly removedGroupNodes?: readonly EndPoint[];
  /** How many of the members must run so that anybody is served; absent where each serves by itself. */
  readonly quorum?: number;
  /** The view that the node believes in, and who leads it. */
  readonly leader?: { readonly view: string; readonly address: EndPoint | undefined };
  /** Such as `candidate` or `tail`. By default `leader` or `follower` if `leader` is given, and otherwise `member`. */
  readonly role?: string;
  /** How much of a replicated log the node has applied, such as 12 `entries`. Tools derive each node's lag from it. */
  readonly applied?: { readonly value: number; readonly unit: string };
  /** How much the state holds, such as 12 `keys`. */
  readonly size?: { readonly value: number; readonly unit: string };
  /** For a store that supports a memory quota. The fields are absent until it has one. */
  readonly memory?: { readonly limitBytes?: number; readonly usedBytes?: number };
  /** Client requests executed. Tools add up the nodes' rates only if there is no `quorum`. */
  readonly requests?: number;
  /** What others have executed and this node has not, while it catches up; absent where it keeps up. */
  readonly behind?: number;
  /** Requests that were taken, and that this node still owes an answer. */
  readonly owed: number;
  /** Requests under a session that had ended, though its client still used it. */
  readonly sessionsMissed?: number;
  /** By name, in small letters with underscores; a name that ends in `_total` only grows. */
  readonly figures: Readonly<Record<string, Figure>>;
}
