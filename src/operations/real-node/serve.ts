/** Runs a node in this process, behind an interface that is independent of the system's types. */

import type { OpenDoor } from '../../client/gateway-sessions.js';
import type { LocalService } from '../../client/local-service.js';
import { realTime } from '../../host/real-time.js';
import type { KeyLimit } from '../../network/encryption/key-ring.js';
import type { Resequencer } from '../../network/inbox.js';
import type { Understudy } from '../../node/bootstrap/messages.js';
import type { Peer } from '../../node/bootstrap/peer-watch.js';
import type { ConfirmationStatus } from '../../node/confirmation/confirmation.js';
import { type HostGuard, hostGuard } from '../../node/host-guard.js';
import type { JudgedSteps } from '../../node/judged-steps.js';
import type { QuotaStatus } from '../../node/memory-quota.js';
import type { MonitorStatus } from '../../node/node-monitor.js';
import type { VersionStatus } from '../../node/node-versions.js';
import type { SnapshotParts } from '../../node/storage/snapshot-parts.js';
import type { SyncStatus } from '../../node/storage/sync-status.js';
import { processCpuMs } from '../../platform/cpu-time.js';
import type { GatewayChannel } from '../../redis/sentinel/election.js';
import type { RespStore } from '../../redis/store.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import type { NodeHealth } from '../../refinement/health.js';
import type { ServiceStatus } from '../../refinement/service-control.js';
import type { HostTypes } from '../../refinement/system-types.js';
import type { ServiceLink } from '../../services/link.js';
import { isModulePath } from '../../services/modules/modules.js';
import type { Watched } from '../../services/watch/watch-server.js';
import type { Check } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { ClusterConfig, SystemShape } from '../config/cluster-file.js';
import { gatewayChannelOf } from './gateway-channel.js';
import type { RealNode } from './real-node.js';
import type { WithMembers } from './rejoin-check.js';
import type { ServeOptions } from './serve-options.js';

export type { RefusedStep, TakenPart } from '../../node/node-events.js';
export type { CheckLevel } from '../../node/node-judge.js';
export { InitViolation, type ServeOptions } from './serve-options.js';

/** A node's counters. */
export interface NodeStats {
  readonly steps: number;
  readonly stepsChecked: number;
  readonly violations: number;
  /** The CPU time that this process has used. */
  readonly cpuMs: number;
  /** The system's own counters, by name. */
  readonly host: Readonly<Record<string, number>>;
  readonly network: Readonly<Record<string, number>>;
}

/** A node in this process. */
export interface ServedNode {
  stats(): NodeStats;
  /** The node's current status, for monitoring. `health` is `undefined` if the system reports none. */
  observed(): ObservedNode;
  /** The system's own health report, which is cheaper than `observed`. */
  health?(): NodeHealth | undefined;
  /** Probes the other members. Their replies appear in `observed`. */
  askPeers(): void;
  /** Starts to transfer leadership before a shutdown. Returns whether the node has anything to transfer. */
  handOver(): boolean;
  /** Stops accepting client requests, except from the node's own gateway. `owes` is true while replies are pending. */
  turnClientsAway(): void;
  readonly owes: boolean;
  /**
   * Stops the node, ends its journal, and returns the result of a final full state comparison. The socket stays open
   * until `close`.
   */
  halt(): Check;
  close(): Promise<void>;
  /** Applies the keys and administrators of a checked configuration. `Left`: one sentence, and nothing has changed. */
  readonly reload?: (config: ClusterConfig) => E.Either<string, void>;
  /**
   * Opens the store behind the Redis gateway. Call it after the node has joined. `Left` is an error message. Absent if
   * the system has no gateway.
   */
  readonly openRespStore?: (timeoutMs: number) => Promise<E.Either<string, RespStore>>;
  /** Connects the Redis gateway to those of the other members. Absent if the system has no gateway. */
  readonly gatewayChannel?: GatewayChannel;
  /** Like `openRespStore`, for the etcd gateway. Its `figures` become part of the node's health. */
  readonly openService?: (
    timeoutMs: number,
    figures: () => NodeHealth['figures'],
  ) => Promise<E.Either<string, { readonly service: LocalService; readonly steps: JudgedSteps }>>;
  /** Like `openService`, for the HTTP port. */
  readonly openLink?: (
    timeoutMs: number,
    figures: () => NodeHealth['figures'],
  ) => Promise<E.Either<string, ServiceLink>>;
}

/** A node's status, for monitoring. */
export interface ObservedNode {
  readonly health: NodeHealth | undefined;
  readonly peers: readonly Peer[];
  /** Whether the protocol has taken over from faulty host code. */
  readonly isUnderstudy: boolean;
  /** Why and since when. */
  readonly understudy?: Understudy | undefined;
  /** Whether a new cluster's protocol version and quota have yet to take effect on this node. */
  readonly isFounding?: boolean;
  readonly versions?: VersionStatus;
  readonly quota?: QuotaStatus | undefined;
  readonly service?: ServiceStatus | undefined;
  /** Present if the node runs a user's service on an engine. */
  readonly confirmation?: ConfirmationStatus | undefined;
  /** Absent if the system has no monitor. */
  readonly monitor?: MonitorStatus | undefined;
  /** Absent for an in-memory node. */
  readonly syncs?: SyncStatus | undefined;
}

/** The parts of a node that its gateway can use. */
export interface RespStoreParts<T extends HostTypes> {
  readonly config: ClusterConfig;
  readonly constants: T['constants'];
  readonly host: T['host'];
  /** Whether `host` still runs. After the protocol takes over, `host` is no longer updated. */
  readonly hostActs: () => boolean;
  /** The protocol's state after the last step; `undefined` if host code runs with `--check off`. */
  readonly state?: () => T['state'] | undefined;
  /** The protocol version that this node has switched to. */
  readonly activeVersion?: () => number;
  /** For a store that reads the node's state itself, and must wait until that is durable. */
  readonly steps?: () => JudgedSteps;
  /** Wrap every call to `host` in this guard, which catches its exceptions. */
  readonly guard: HostGuard;
  readonly me: EndPoint;
  readonly openDoor: OpenDoor<T['message']>;
  /** How long a command waits for its reply. */
  readonly timeoutMs: number;
}

/** Connects a system to the gateways. */
export interface GatewayParts<T extends HostTypes> {
  /** Opens the store behind the Redis gateway. `Left` is an error message. */
  readonly open: (parts: RespStoreParts<T>) => Promise<E.Either<string, RespStore>>;
  /** Opens the replicated application for the etcd gateway; `Left`: one sentence. */
  readonly service?: (parts: RespStoreParts<T>) => Promise<E.Either<string, LocalService>>;
  /** Opens a user's service for the HTTP port; `Left`: one sentence. */
  readonly link?: (parts: RespStoreParts<T>) => Promise<E.Either<string, ServiceLink>>;
  /** The application that clients can watch, as of the node's last step. */
  readonly watched?: (parts: RespStoreParts<T>) => Watched;
  /** Tests whether a message from the network may enter queues of this size now. */
  readonly admission?: (
    parts: RespStoreParts<T>,
    queueBytes: number,
  ) => ((message: T['message'], source: EndPoint) => boolean) | undefined;
  /** Tests whether the node would ignore a message, now and in every later state. It then takes no step for it. */
  readonly obsolete?: (parts: RespStoreParts<T>) => (message: T['message']) => boolean;
  /** Tests whether a key with a limit may send a message. Without it, such a key can only ask for the status. */
  readonly permits?: (parts: RespStoreParts<T>) => (message: T['message'], limit: KeyLimit) => boolean;
  /** Restores the order of requests that the network has reordered. */
  readonly resequencer?: (parts: RespStoreParts<T>) => Resequencer<T['message']>;
  /** Why this configuration cannot have a Redis gateway, or `undefined` if it can. */
  readonly problem?: (config: ClusterConfig) => string | undefined;
}

/** Returns the function that makes a node serve watches, if its application is a user's module. */
const watchesFor = async <T extends HostTypes>(
  { application = '' }: ClusterConfig,
  { watched }: Partial<GatewayParts<T>> = {},
): Promise<((real: RealNode<T>, parts: RespStoreParts<T>) => void) | undefined> => {
  if (watched === undefined || !isModulePath(application)) return undefined;
  const { WatchServer } = await import('../../services/watch/watch-server.js');
  return ({ node, transport, access, addServer }, parts) => {
    const server = new WatchServer({
      timers: realTime,
      watched: () => (!node.isStopped && node.health?.leader?.address === parts.me ? watched(parts) : undefined),
      send: (target, bytes) => transport.sendAside(target, bytes),
      admits: (client, request) =>
        access.allows(client, (limit) => watched(parts).permits?.(request(), limit) === true),
      attribute: (client, request) => {
        const sender = access.senderOf(client);
        return sender && (watched(parts).attributed?.(request, sender) ?? request);
      },
    });
    addServer('watches', server);
    node.judgedSteps.onStep(() => server.wake());
  };
};

/** The node's own gateway, whose addresses are `doors`, is exempt, because it paces its requests itself. */
const filterInbox = <T extends HostTypes>(
  transport: RealNode<T>['transport'],
  gateway: GatewayParts<T> | undefined,
  parts: RespStoreParts<T>,
  doors: ReadonlySet<EndPoint>,
): void => {
  if (gateway?.obsolete) transport.discard(gateway.obsolete(parts));
  const { inbox } = transport;
  const { crowdedBytes } = inbox;
  const admits = crowdedBytes === undefined ? undefined : gateway?.admission?.(parts, crowdedBytes);
  if (admits !== undefined) inbox.filter((message, source) => doors.has(source) || admits(message, source));
};

/** Any key may ask for the status and the members, which a backup needs too. */
const permitsOf = <T extends HostTypes>(
  gateway: GatewayParts<T> | undefined,
  parts: RespStoreParts<T>,
): ((message: T['message'], limit: KeyLimit) => boolean) => {
  const ofSystem = gateway?.permits?.(parts);
  return (message, limit) => {
    const { tag } = message as { readonly tag?: unknown };
    if (tag === 'statusRequest' || tag === 'groupRequest') return true;
    return limit !== 'backup' && ofSystem?.(message, limit) === true;
  };
};

interface ServingParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly config: ClusterConfig;
  readonly options: ServeOptions;
  readonly gateway: GatewayParts<T> | undefined;
  readonly serveWatches: Awaited<ReturnType<typeof watchesFor<T>>>;
  readonly close: () => Promise<void>;
}

const servedNodeOf = <T extends HostTypes>(
  real: RealNode<T>,
  { definition, config, options, gateway, serveWatches, close }: ServingParts<T>,
): ServedNode => {
  const { node, constants, transport, access } = real;
  const { judge } = node;
  const guard = hostGuard(options.onHostThrew);
  const counters = guard(() => definition.counters?.(judge.host) ?? {}, {});
  const doors = new Set<EndPoint>();
  const gatewayParts = (timeoutMs: number): RespStoreParts<T> => ({
    config: { ...config, ...(config.keys && { keys: { ...config.keys, ...access.memberKeys?.forClients } }) },
    constants,
    host: judge.host,
    hostActs: () => judge.hostActs,
    state: () => judge.state,
    activeVersion: () => node.versions?.active ?? 1,
    steps: () => node.judgedSteps,
    guard,
    me: options.me,
    openDoor: (client, listener) => {
      doors.add(client);
      return node.openDoor(client, listener);
    },
    timeoutMs,
  });
  access.permits = permitsOf(gateway, gatewayParts(0));
  serveWatches?.(real, gatewayParts(0));
  filterInbox(transport, gateway, gatewayParts(0), doors);
  if (gateway?.resequencer) transport.inbox.resequence = gateway.resequencer(gatewayParts(0));
  const { service: openService, link: openLink } = gateway ?? {};
  let gatewayFigures: (() => NodeHealth['figures']) | undefined;
  return {
    ...(gateway && {
      openRespStore: (timeoutMs) => gateway.open(gatewayParts(timeoutMs)),
      gatewayChannel: gatewayChannelOf(real),
    }),
    ...(openService && {
      openService: async (timeoutMs, figures) => {
        gatewayFigures = figures;
        const service = await openService(gatewayParts(timeoutMs));
        return E.isLeft(service) ? service : E.right({ service: service.right, steps: node.judgedSteps });
      },
    }),
    ...(openLink && {
      openLink: (timeoutMs, figures) => {
        gatewayFigures = figures;
        return openLink(gatewayParts(timeoutMs));
      },
    }),
    stats: () => ({
      steps: node.steps,
      stepsChecked: judge.stepsChecked,
      violations: node.violations,
      network: { ...transport.counters },
      cpuMs: Math.round(processCpuMs()),
      host: counters(),
    }),
    observed: () => {
      const { health: own, peers, understudy, versions } = node;
      const health = own && gatewayFigures ? { ...own, figures: { ...own.figures, ...gatewayFigures() } } : own;
      const quota = own && node.quotaIn(own);
      return {
        health,
        quota,
        isFounding: node.isFounding,
        service: node.service,
        confirmation: node.confirmation,
        monitor: node.monitor,
        syncs: node.syncs,
        peers,
        isUnderstudy: understudy !== undefined,
        understudy,
        ...(versions && { versions }),
      };
    },
    health: () => node.health,
    askPeers: () => node.askPeers(),
    handOver: () => node.handOver(),
    turnClientsAway: () => transport.turnClientsAway(),
    get owes() {
      return node.owes;
    },
    reload: (next) => access.reload(next),
    halt: () => node.halt(),
    close,
  };
};

/** Starts a node and erases its type parameters. `Left` is an error message. */
export const serveNode = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  shape: SystemShape & WithMembers,
  config: ClusterConfig,
  options: ServeOptions,
  gateway: GatewayParts<T> | undefined,
  snapshots?: SnapshotParts<T['state']>,
): Promise<E.Either<string, ServedNode>> => {
  // Loaded here, because clients and checkers import this module with their system but never run a node.
  const { NodeLauncher } = await import('./node-launcher.js');
  const serveWatches = await watchesFor(config, gateway);
  const parts: ServingParts<T> = { definition, config, options, gateway, serveWatches, close: () => launcher.close() };
  // The caller keeps one object, whichever node is behind it.
  const onRelaunched = (real: RealNode<T>): void => {
    Object.defineProperties(served, Object.getOwnPropertyDescriptors(servedNodeOf(real, parts)));
  };
  const launcher = new NodeLauncher({ definition, shape, config, options, snapshots, onRelaunched });
  const started = await launcher.launch();
  if (E.isLeft(started)) return started;
  const served = servedNodeOf(started.right, parts);
  return E.right(served);
};
