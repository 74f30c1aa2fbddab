/** The health report that a system provides to operators. It is polled from the node's live state. */
import type { EndPoint } from '../spec/endpoint.js';

/** A metric's value and its one-line description. */
export type Figure = readonly [value: number, meaning: string];

/**
 * Which incarnation a node is, and which ones it knows as voters. An initial member's first incarnation has the ID 0.
 */
export interface Incarnations {
  readonly life: number;
  /** Grows whenever `voters` changes. */
  readonly configuration: number;
  readonly voters: readonly { readonly address: EndPoint; readonly life: number }[];
}

/** The system-specific health of a node. A system omits the fields that it cannot provide. */
export interface NodeHealth {
  /** The members of the cluster as this node knows them, including itself. */
  readonly members?: readonly EndPoint[];
  /** Nodes that were added and do not vote yet. */
  readonly joining?: readonly EndPoint[];
  /** Former members, if the system remembers them. */
  readonly removed?: readonly EndPoint[];
  /** Grows with each membership change; absent if the members never change. Tools trust the highest number. */
  readonly configuration?: number;
  /** For a member of a group, whose other fields describe that group: the cluster's groups, by their addresses. */
  readonly groups?: Pick<NodeHealth, 'members' | 'removed' | 'configuration'>;
  /** For a member of a group: the nodes of all groups, which agree on protocol versions together. */
  readonly clusterNodes?: readonly EndPoint[];
  /** For a member of a group: the last members of the groups that were removed. */
  readonly removedGroupNodes?: readonly EndPoint[];
  /** The number of members that must be running to serve clients. Absent if each node serves independently. */
  readonly quorum?: number;
  /** For a system that readmits nodes which lost their state. Only the voters' incarnations count toward `quorum`. */
  readonly incarnations?: Incarnations;
  /** The node's current view, and that view's leader. */
  readonly leader?: { readonly view: string; readonly address: EndPoint | undefined };
  /**
   * Set if the node cannot serve while `leader` is unreachable. The node then reports that it is not ready. Leave it
   * out if only client requests trigger an election: no requests are routed to a node that is not ready, so it would
   * never elect a new leader.
   */
  readonly needsLeader?: boolean;
  /** Such as `candidate` or `tail`. By default `leader` or `follower` if `leader` is given, and otherwise `member`. */
  readonly role?: string;
  /** How much of a replicated log the node has applied, such as 12 `entries`. Tools derive each node's lag from it. */
  readonly applied?: { readonly value: number; readonly unit: string };
  /** How much the state holds, such as 12 `keys`. */
  readonly size?: { readonly value: number; readonly unit: string };
  /** For a store that supports a memory quota. The sizes are absent until a quota is set. */
  readonly memory?: {
    readonly limitBytes?: number;
    readonly usedBytes?: number;
    /** The writes that this process has refused at the quota. Without this or `isRefusing`, tools go by the sizes. */
    readonly refusals?: number;
    /** For a store whose state records that it has refused a write since it last gained room. */
    readonly isRefusing?: boolean;
  };
  /** Client requests executed. Tools add up the nodes' rates only if there is no `quorum`. */
  readonly requests?: number;
  /** How far the node's execution lags behind the others while it catches up. Absent if it is up to date. */
  readonly behind?: number;
  /**
   * Set until the process has learned how far its cluster is, and has executed that far. The node is not ready
   * meanwhile: `behind` cannot show a lag that no peer has reported yet.
   */
  readonly isStarting?: boolean;
  /** The states that the node is sending. `isOutrun`: it has dropped log entries that the receiver still needs. */
  readonly transfers?: readonly {
    readonly to: EndPoint;
    readonly doneBytes: number;
    readonly isOutrun: boolean;
    /** What precedes the application's state, such as the cached replies. */
    readonly headBytes?: number;
  }[];
  /** The last few copies of the state that the node received and did not install. `number` counts them from 1. */
  readonly discardedCopies?: readonly {
    readonly number: number;
    readonly from: EndPoint;
    readonly reason: 'differs' | 'refused';
  }[];
  /** The number of accepted requests that this node has not answered yet. */
  readonly owed: number;
  /** The number of requests that arrived for a session that had already ended. */
  readonly sessionsMissed?: number;
  /** Metrics by snake_case name. A name that ends in `_total` is a counter, which only grows. */
  readonly figures: Readonly<Record<string, Figure>>;
}
