/** The interface between a node's runtime and a user's service on a replication engine. */
import type { SenderIdentity } from '../network/sender-identity.js';
import type { EndPoint } from '../spec/endpoint.js';
import type { Packet } from '../spec/packet.js';
import type { StopNode } from '../spec/stop-node.js';
import type { CallLimiter } from './call-limiter.js';
import type { NodeHealth } from './health.js';

/** The engines' first protocol version in which a switch names a build, and replicas ignore exception texts. */
export const buildsVersion = 5;

/** The engines' first protocol version in which `ActiveCode.isExact` holds. Without an engine, that is version 4. */
export const recordingVersion = 6;

export { confirmedVersion } from '../spec/result-history.js';

/** Starts a reason that quotes only the service's code, and no data. `status` may show it. */
export const misfitWords = 'the new code does not fit the data: ';

/** The code with which a node was started. */
export interface NodeBuild {
  /** A digest of the service's module and its imports. */
  readonly id: number;
  /** When this node changed to that code, by its wall clock. */
  readonly sinceMs: number;
  /** Whether a switch of versions leaves out the members that do not answer. */
  readonly isMajorityEnough?: boolean;
}

/** A build's ID as operators see it. */
export const buildName = (id: number): string => id.toString(16).padStart(12, '0');

/** A pending timer whose last attempt failed. Its key and arguments are left out, because they are users' data. */
export interface FailedTimer {
  readonly request: string;
  readonly cause: string;
  readonly failures: number;
  readonly retryInMs: number;
}

/** How far a consumer of a service's events has come. */
export interface ConsumerStatus {
  readonly name: string;
  readonly cursor: number;
  /** The number and the size of the events that it has not passed, and the age of the oldest. */
  readonly lag: number;
  readonly lagBytes: number;
  readonly lagMs: number;
}

/** The idempotency keys that a service keeps. */
export interface IdempotencyKeysStatus {
  readonly count: number;
  /** What they count toward the memory quota, and their share of it. There is no share without a quota. */
  readonly bytes: number;
  readonly bytesMax: number | undefined;
}

/** A service's versions on one node, for operators. */
export interface ServiceStatus {
  readonly name: string;
  readonly active: number;
  /** The latest version in this node's code. */
  readonly supported: number;
  /** The build of the last leader. */
  readonly build?: string | undefined;
  /** The build with which this node was started, if that is another one. */
  readonly pendingBuild?: string | undefined;
  /** The members that a later version waits for, because they have other code or do not answer. */
  readonly waitingFor: readonly EndPoint[];
  /** Why this node's code cannot take over. */
  readonly obstacle?: string | undefined;
  /** Whether `obstacle` may quote stored data. */
  readonly mayQuoteData?: boolean;
  /** In the order of their next attempts. Absent if there is none, and a sample if there are many. */
  readonly failedTimers?: readonly FailedTimer[];
  readonly failedTimerCount?: number | undefined;
  /** Absent if there is none. */
  readonly consumers?: readonly ConsumerStatus[];
  /** Absent until the first key. */
  readonly idempotencyKeys?: IdempotencyKeysStatus;
}

/** What a node offers to the code that runs its service. It is the same on a real and on a simulated node. */
export interface ServicePorts<M> {
  readonly me: EndPoint;
  /** The cluster ID. */
  readonly birth: number;
  readonly build: NodeBuild;
  /** Absent on a simulated node. */
  readonly limiter: CallLimiter | undefined;
  readonly timers: { nowMs(): number; at(timeMs: number, callback: () => void): () => void };
  /** The period of regular work. */
  readonly periodMs: number;
  /** A random integer from 1 to 2^53 - 1. */
  readonly draw: () => number;
  /** Who has sent the packet that is arriving from `source`. Absent on a simulated node, which has no keys. */
  readonly senderOf?: ((source: EndPoint) => SenderIdentity | undefined) | undefined;
  readonly health: () => NodeHealth | undefined;
  /** Whether a majority has confirmed all results that this replica has computed itself. */
  readonly isConfirmed: () => boolean;
  /** Calls back within each accepted step. */
  readonly onStep: (listener: () => void) => void;
  /** Calls back when the main loop has finished its current work. */
  readonly afterStep: (callback: () => void) => void;
  /** Calls back once no power loss can undo the batches that the node has executed. */
  readonly afterCommit: (callback: () => void) => void;
  /** Gives the host a packet, which `arrived` does not get. Returns `false` if the inbox is full. */
  readonly pass: (packet: Packet<M>) => boolean;
  /** Receives what the host sends to `address`, which no machine has. */
  readonly listen: (address: EndPoint, listener: (messages: readonly Uint8Array[]) => void) => void;
  /** Sends a client a message that no step has made. */
  readonly send: (target: EndPoint, bytes: Uint8Array) => void;
  /** Sends on the control channel. */
  readonly sendAside: (target: EndPoint, bytes: Uint8Array) => void;
  readonly flush: () => void;
  /** Tells the host that `node`, which may be this one, is alive although it will take no step for up to `ms`. */
  readonly noteBusy: (node: EndPoint, ms: number) => void;
  /** Asks the host to transfer its leadership to one of these members. Returns whether it will try. */
  readonly handOver: (successors: readonly EndPoint[]) => boolean;
  readonly stopNode: (reason: StopNode) => void;
}

/** A service on a running node. */
export interface StartedService<M = unknown> {
  /** An application over bytes has none before the switch to effects. */
  readonly status: ServiceStatus | undefined;
  /** Whether a new cluster's requests wait for its first effect, or for its switch to the latest version. */
  readonly isStarting: boolean;
  /** Takes a packet for the node's inbox, and returns whether the host gets it too. */
  arrived(message: M, source: EndPoint): boolean;
  /** Handles a message of the control channel. Returns `false` if it is not about the service. */
  receive(source: EndPoint, bytes: Uint8Array): boolean;
  /** For `ironkeel dev`: goes on with the service `api` as the build `id`. `false` if that does not fit the data. */
  replaceCode?(api: unknown, id: number): boolean;
  stop(): void;
}

/** The diagnostics channel on which a node publishes its `StartedService`. */
export const startedServiceChannel = 'ironkeel:service';

/** What a replica's state says about the code that last led. */
export interface LoggedFacts {
  /** The `NodeBuild.sinceMs` of that leader. */
  readonly sinceMs: number;
  /** What each position of a request's arguments means. */
  readonly layout: Readonly<Record<string, readonly [name: string, owner: string, kind?: string]>>;
}

/** The service in one state of its replica. */
export interface ServiceView<M> {
  /** Why a node with this state must not start with its code; `undefined` if it may. */
  problem(): string | undefined;
  /** `undefined` until the first effect of a new cluster. */
  loggedCode(): LoggedFacts | undefined;
  /** `current` gives the view of the replica's latest state. */
  start(ports: ServicePorts<M>, current: () => this): StartedService<M>;
}

/** How a node finds the service. Both functions return `undefined` for other applications. */
export interface ServiceAccess<S, M> {
  readonly inState: (state: S) => ServiceView<M> | undefined;
  /** For a node whose refinement check is off, and which therefore has no protocol state. */
  readonly inHost: (host: unknown) => ServiceView<M> | undefined;
}
