/**
 * A cluster's state at one moment, for monitoring tools. It is plain JSON, and this file imports no code, so that a web
 * page can share the types. A field is absent if the system or the node does not report it.
 */

import type { ShardsView } from '../../define/tools/shards-view.js';
import type { ConsumerStatus, FailedTimer, IdempotencyKeysStatus } from '../../refinement/service-control.js';

/** Durations over the time since the previous poll. Percentiles are upper bounds, accurate to a factor of two. */
export interface Latency {
  readonly count: number;
  readonly meanMs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** A number and its plural unit, such as 12 `keys`. */
export interface Amount {
  readonly value: number;
  readonly unit: string;
}

/**
 * `not a member`: a silent node with `joined: true`, which was either never added or removed. `outdated`: the node runs
 * on the data directory of an incarnation that the cluster has replaced.
 */
export type NodeState =
  'up' | 'starting' | 'joining' | 'catching up' | 'outdated' | 'stopping' | 'down' | 'removed' | 'not a member';

/** One node. */
export interface NodeView {
  /** The address, for a member that the configuration does not list. */
  readonly id: string;
  readonly address: string;
  /** In a cluster with groups. */
  readonly group?: string;
  readonly state: NodeState;
  /** `leader`, `follower`, `member`, or the system's own word, such as `tail`. */
  readonly role?: string;
  /** Why the node cannot serve, or why little is known about it. One sentence without a full stop. */
  readonly problem?: string;
  /** Why the node's Redis gateway answers `LOADING`, if it does. */
  readonly gatewayLoading?: string;
  /** The ID of the cluster that it has joined. */
  readonly clusterId?: number;
  /** The version of Ironkeel. */
  readonly release?: string;
  /** The protocol version in use. */
  readonly protocolVersion?: number;
  /** How far the node is behind the most advanced member. */
  readonly lag?: Amount;
  /** How much the node's state holds. */
  readonly size?: Amount;
  /** Client requests executed. */
  readonly requests?: number;
  /** Rates need two polls of the same process. */
  readonly requestsPerSecond?: number;
  readonly steps?: number;
  readonly stepsChecked?: number;
  readonly stepsCheckedPerSecond?: number;
  readonly violations?: number;
  /** Latencies of Redis commands, host steps, their checks, and disk syncs. Each is absent without samples. */
  readonly latency?: Readonly<Partial<Record<'command' | 'step' | 'judge' | 'sync', Latency>>>;
  /** How long the node took to answer this poll. */
  readonly roundTripMs?: number;
  /** The size of the data directory; absent for an in-memory node. */
  readonly storageBytes?: number;
  /** The state that it is receiving from the node `from`. `isOutrun`: writes are so fast that it will need another. */
  readonly transfer?: {
    readonly from: string;
    readonly doneBytes: number;
    readonly totalBytes?: number | undefined;
    readonly isOutrun: boolean;
  };
  /** Set if the node has asked to join, but its memory limit is below the store's size. */
  readonly storeTooLarge?: { readonly usedBytes: number; readonly limitBytes: number };
  /** The store's memory quota. `setBy` is the ID of the node whose limit determines it. */
  readonly quota?: {
    readonly limitBytes: number;
    readonly usedBytes: number;
    readonly isReached: boolean;
    readonly setBy?: string | undefined;
  };
  /** The versions of a user's service. `waitingFor` names the members that lack the code of `supported`. */
  readonly service?: {
    readonly name: string;
    readonly active: number;
    readonly supported: number;
    /** The build that executes requests, and the one with which the node was started, if that is another. */
    readonly build?: string | undefined;
    readonly pendingBuild?: string | undefined;
    readonly waitingFor: readonly string[];
    /** Whether this node cannot switch, for example because `migrate` fails. */
    readonly isBlocked: boolean;
    /** The reason, if it is a change of the state's shape or an invariant. */
    readonly misfit?: string | undefined;
    /** The pending timers whose last attempt failed, and the first ten that will run again. */
    readonly failedTimers?: { readonly count: number; readonly next: readonly FailedTimer[] } | undefined;
    readonly consumers?: readonly ConsumerStatus[] | undefined;
    readonly idempotencyKeys?: IdempotencyKeysStatus | undefined;
  };
  /** The confirmation of a service's results. */
  readonly results?: {
    /** Whether the cluster confirms results, and whether this node is set to. */
    readonly isOn: boolean;
    readonly isWanted: boolean;
    /** Whether a new cluster's requests wait until it does. */
    readonly isAwaited: boolean;
    /** The replies that wait for a majority, and the age of the oldest. */
    readonly heldReplies: number;
    readonly heldBytes: number;
    readonly heldMs: number;
    /** Whether a member has other results, and no majority has this node's. */
    readonly isDisputed: boolean;
    /** Set if only `ironkeel resolve` or one of the `absent` members can end the dispute. */
    readonly deadlock?: { readonly batch: number; readonly absent: readonly string[] } | undefined;
    /** The last batch that has failed, because no majority could agree on it. */
    readonly failedBatch?: number | undefined;
    /** The members with other results. The first batch that differs is between `batch` and `lastBatch`. */
    readonly differences: readonly {
      readonly peer: string;
      readonly batch: number;
      readonly lastBatch: number;
      readonly request: string | undefined;
    }[];
  };
  readonly memoryBytes?: number;
  /** 1 is one busy core. */
  readonly cpuShare?: number;
  readonly uptimeMs?: number;
  /** Present if the protocol has taken over from faulty host code. */
  readonly understudy?: { readonly sinceMs: number; readonly code: string; readonly rule: string };
  /** Present if the system has a monitor. `since` is the first step that it checked, and `adopted` says why. */
  readonly monitor?: {
    readonly mode: string;
    readonly since?: { readonly start: number; readonly step: number } | undefined;
    readonly adopted?: string | undefined;
    readonly refusals: number;
  };
  /** The IDs of the members that this node cannot reach. */
  readonly unreachable?: readonly string[];
  /** The system's own metrics, by name. */
  readonly figures?: Readonly<Record<string, number>>;
}

/** A group of nodes that replicate one host. */
export interface GroupView {
  readonly name: string;
  /** The group's health, or why it is no part of the cluster. */
  readonly state: 'healthy' | 'degraded' | 'unavailable' | 'removed' | 'not a member';
  /** Each problem is one sentence without a final period. */
  readonly problems: readonly string[];
  /** The IDs of its current nodes. */
  readonly members: readonly string[];
  /** The ID of its leader. */
  readonly leader?: string;
  readonly requestsPerSecond?: number;
  /** How much its leader holds. */
  readonly size?: Amount;
  /** Its memory quota, as its leader reports it. */
  readonly quota?: NodeView['quota'];
}

/** A step that the judge refused. */
export interface RefusalView {
  readonly step: number;
  readonly code: string;
  readonly rule: string;
  /** The difference that the judge found, in words. Absent without the right to users' data. */
  readonly difference?: string;
  /** The two values in `difference`, unless it has another form or was cut. `place` is absent for a packet. */
  readonly sides?: { readonly place?: string; readonly host: string; readonly protocol: string };
  /** The absolute path of the trace on the node's machine. */
  readonly traceFile?: string;
}

/** Something that happened. */
export interface EventView {
  /** Unique within one monitor, and increasing. */
  readonly id: number;
  /** Since 1970, by the monitor's clock. */
  readonly timeMs: number;
  readonly node: string;
  readonly level: 'info' | 'warn' | 'error';
  /** The name of the log event, or `nodeDown`, `nodeUp`, `nodeRemoved` or `rangeMoved`, which the monitor observes. */
  readonly event: string;
  /** A full sentence. */
  readonly text: string;
  readonly refusal?: RefusalView;
}

/** A cluster. */
export interface ClusterView {
  readonly cluster: string;
  readonly system: string;
  /** When the poll ended, since 1970. */
  readonly timeMs: number;
  /**
   * What clients get. `degraded`: all requests are served, despite a problem. `full`: writes that do not fit are
   * refused.
   * `unavailable`: some or all requests are not served. `inconsistent`: the answer depends on the node that is asked.
   */
  readonly health: 'healthy' | 'degraded' | 'full' | 'unavailable' | 'inconsistent';
  /** The health in words, without a final period. */
  readonly headline: string;
  /** Whether the system reports the size of its quorum. */
  readonly hasQuorum: boolean;
  /** Set if the cluster is `degraded`, and its system does not report which nodes it needs to serve. */
  readonly mayBeUnavailable?: true;
  /** The cause of `health` comes first. Each problem is one sentence without a final period. */
  readonly problems: readonly string[];
  /** The ID of the leader. A cluster with groups has one in each group instead. */
  readonly leader?: string;
  /** The rate of the whole cluster. A replicated request counts once. */
  readonly requestsPerSecond?: number;
  /** In the order of the configuration, followed by members that it does not list. */
  readonly nodes: readonly NodeView[];
  /** Absent in a cluster without groups. With groups, `nodes` is ordered by group. */
  readonly groups?: readonly GroupView[];
  readonly shards?: ShardsView;
  /** The last 200, oldest first. */
  readonly events: readonly EventView[];
}
