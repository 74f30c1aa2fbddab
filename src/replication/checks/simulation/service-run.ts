/** A user's service in one simulated run. The nodes run the real evaluator, and the checks watch its ports. */
import { followedBy } from '../../../checks/simulator/checkers/progress.js';
import type {
  ClientIo,
  ClientProgram,
  DrawOptions,
  SimulatedCluster,
} from '../../../checks/simulator/simulated-system.js';
import { systemOptionsOf } from '../../../checks/simulator/system-options.js';
import { every } from '../../../node/environment.js';
import type { Random } from '../../../platform/random.js';
import type { ServicePorts, StartedService } from '../../../refinement/service-control.js';
import type { Definition } from '../../../services/definition.js';
import { bytesOf } from '../../../services/machine.js';
import { holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { effectValue, encodePayload } from '../../effects/link.js';
import type { ReplicaView, ServiceHooks } from '../../effects/replica-view.js';
import { isStore } from '../../effects/store.js';
import type { ServiceTypes } from '../../refinement/types.js';
import { joined, type Message, requestDigest, type ServiceMessage, serviceCodec } from '../../shared/messages.js';
import { effectsVersion } from '../../shared/requests.js';
import { Deployments, type Installed } from './deployments.js';
import type { RsmClientHistory } from './history.js';
import type { LoneTimers } from './lone-timers.js';
import { OldCodeCheck } from './old-code.js';
import { SeededRunner } from './seeded-runner.js';
import { ServiceMonitor } from './service-monitor.js';
import type { ServiceTraffic } from './service-traffic.js';
import type { RsmSteering } from './steering.js';

interface ServiceParts {
  /** The cluster's own, which further checks have wrapped. */
  readonly history: RsmClientHistory;
  readonly options: DrawOptions;
  readonly lone: LoneTimers | undefined;
  readonly traffic: ServiceTraffic | undefined;
}

type Cluster = SimulatedCluster<ServiceTypes>;
type Ports = ServicePorts<ServiceMessage>;
type Started = StartedService<ServiceMessage>;

/** The share of the runs in which clients also send effects, and the share of their requests that they do it for. */
const forgeries = { runs: 0.25, requests: 0.1 } as const;

const forgedPayload = encodePayload({ patch: new Uint8Array(), reply: joined([bytesOf('"forged"')]) });

class ServiceRun {
  /** The cluster's constants, whose application starts its service through this run. */
  readonly constants: Cluster['constants'];
  readonly monitor: ServiceMonitor;
  readonly deployments: Deployments;
  /** As on a new cluster of real nodes, the first requests wait for the switch to the highest protocol version. */
  delaysRequests: boolean;
  readonly #cluster: Cluster;
  readonly #history: RsmClientHistory;
  readonly #random: Random;
  readonly #forges: boolean;

  constructor(cluster: Cluster, latest: Definition, random: Random, { history, options }: ServiceParts) {
    const { seed = 1, holdVersion = effectsVersion } = options;
    const { builds = seed % 3 === 0, upgrades = false } = systemOptionsOf(options) as RsmSteering;
    this.delaysRequests = holdVersion >= effectsVersion && !upgrades;
    const hooks: Pick<ServiceHooks, 'startService'> = { startService: (ports, replica) => this.#start(ports, replica) };
    this.constants = { ...cluster.constants, app: { ...cluster.constants.app, ...hooks } };
    this.monitor = new ServiceMonitor(this.constants, latest, random.int(0, 2 ** 40));
    this.deployments = new Deployments(cluster.hosts, latest, random.fork(), builds, holdVersion >= effectsVersion);
    this.#cluster = cluster;
    this.#history = history;
    this.#random = random;
    this.#forges = random.chance(forgeries.runs);
  }

  watched(client: ClientProgram<ServiceMessage>): ClientProgram<ServiceMessage> {
    const watching = (io: ClientIo<ServiceMessage>): ClientIo<ServiceMessage> => ({
      ...io,
      send: (target, message) => {
        if (message.tag !== 'request') return io.send(target, message);
        this.monitor.sent(message, io.nowMs);
        const forged = this.#forges && this.#random.chance(forgeries.requests) ? this.#forged(message) : undefined;
        if (forged !== undefined) io.send(target, forged);
        return io.send(target, message);
      },
    });
    return { ...client, start: (io) => client.start(watching(io)), receive: (packet) => client.receive(packet) };
  }

  /** Starts the service of a new process, and starts it again whenever the node gets other code. */
  #start(ports: Ports, replica: () => ReplicaView): Started {
    const { me, timers, periodMs } = ports;
    const listeners = new Map<EndPoint, (messages: readonly Uint8Array[]) => void>();
    const listen: Ports['listen'] = (address, listener) => {
      if (!listeners.has(address)) ports.listen(address, (messages) => listeners.get(address)?.(messages));
      listeners.set(address, listener);
    };
    this.deployments.starts(me);
    let installed = this.deployments.on(me);
    let started = this.#load(installed, { ...ports, listen }, replica);
    const stopReloading = every(timers, periodMs, () => {
      if (installed === this.deployments.on(me)) return;
      started.stop();
      installed = this.deployments.on(me);
      started = this.#load(installed, { ...ports, listen }, replica);
    });
    return {
      get status() {
        return started.status;
      },
      get isStarting() {
        return started.isStarting;
      },
      arrived: (message, source) => this.#arrived(message, source) && started.arrived(message, source),
      receive: (source, bytes) => started.receive(source, bytes),
      stop: () => {
        stopReloading();
        started.stop();
      },
    };
  }

  /** An effect for `request` with the stamp that the store expects. */
  #forged(request: Message<'request'>): Message<'request'> | undefined {
    const { store } = this.monitor;
    if (store === undefined) return undefined;
    const link = { epoch: store.epoch, owner: store.owner, link: store.link, timeMs: store.clock[0] };
    return { ...request, value: effectValue(requestDigest(request.value), { ...link, bytes: forgedPayload }) };
  }

  #arrived(message: ServiceMessage, source: EndPoint): boolean {
    if (message.tag !== 'request' && message.tag !== 'read') return true;
    if (this.delaysRequests && this.monitor.store === undefined) return false;
    this.#history.order.arrived(source, message);
    if (message.tag === 'read') this.monitor.reads.arrived(source, message);
    else this.monitor.arrived(message);
    return true;
  }

  #load({ build, latest }: Installed, given: Ports, replica: () => ReplicaView): Started {
    const { monitor } = this;
    const runner = new SeededRunner(latest, build, given.timers.nowMs, {
      readingsAt: (nowMs) => monitor.readingsAt(nowMs),
      onFailedSwitch: (draft, readings, why) => monitor.switchFailed(draft, readings, why),
    });
    const oldCode = new OldCodeCheck({ ...given, build });
    const ports: Ports = {
      ...given,
      build,
      handOver: (successors) => {
        const isAccepted = given.handOver(successors);
        oldCode.handsOver(isAccepted);
        return isAccepted;
      },
      pass: (packet) => {
        const { message } = packet;
        const { app } = replica();
        const isFirstLink = message.tag === 'upgrade' && message.bytes !== undefined && message.values?.[2] === 0;
        if (isFirstLink && isStore(app)) monitor.report(oldCode.takesOver(app));
        return given.pass(packet);
      },
      send: (target, bytes) => {
        const decoded = serviceCodec.decode(bytes);
        const { app } = replica();
        if (E.isRight(decoded) && decoded.right.tag === 'answer' && isStore(app))
          monitor.reads.answered(target, decoded.right, runner.last, app);
        else
          monitor.report(
            violated('INVARIANT', 'the reply to a request comes only from its committed effect', { target }),
          );
        given.send(target, bytes);
      },
    };
    const started = (this.#cluster.constants.app as unknown as ServiceHooks).startService(ports, replica, runner);
    return {
      get status() {
        return started.status;
      },
      get isStarting() {
        return started.isStarting;
      },
      arrived: (message, source) => started.arrived(message, source),
      receive: (source, bytes) => {
        if (isStore(replica().app)) oldCode.received(source, bytes);
        return started.receive(source, bytes);
      },
      stop: () => started.stop(),
    };
  }
}

/** `cluster`, whose application is the seeded service `latest`, with deployments and the checks of a service. */
export const withService = (cluster: Cluster, latest: Definition, random: Random, parts: ServiceParts): Cluster => {
  const { clients, tally, progress, judgeTiming } = cluster;
  const { history, lone, traffic } = parts;
  const run = new ServiceRun(cluster, latest, random, parts);
  const { constants, monitor, deployments } = run;
  if (lone !== undefined) lone.isPending = () => monitor.hasTimers;
  if (traffic !== undefined) traffic.store = () => monitor.store;
  return {
    ...cluster,
    constants,
    runsService: true,
    startsAtHighestVersion: run.delaysRequests,
    clients: clients.map((client) => (client.bind === undefined ? run.watched(client) : client)),
    tally: {
      observe: (transition, isPartitioned) => {
        tally?.observe(transition, isPartitioned);
        monitor.stepped(transition.before, transition.after);
        if (monitor.hasExecuted) deployments.stepped();
      },
      counts: () => ({ ...tally?.counts(), ...monitor.counts }),
    },
    judgeTiming: (clockGainMs, runMs) => {
      const verdict = monitor.judge(clockGainMs, (read) => history.order.answered(read));
      // The model of the history would need each call's readings, keys and events. The monitor has checked the same
      // order with them.
      if (monitor.hasReadings || traffic !== undefined) history.onlyCount();
      return E.isLeft(verdict) ? verdict : (judgeTiming?.(clockGainMs, runMs) ?? holds);
    },
    ...(progress && {
      progress: (healed) => {
        // A member that has crashed for good may have prevented the agreement on a version.
        run.delaysRequests &&= healed.running.length === cluster.hosts.length || monitor.store !== undefined;
        deployments.finish();
        return followedBy(progress(healed), () => monitor.settled());
      },
    }),
  };
};
