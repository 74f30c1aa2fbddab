/** Records the schedule of a simulated run by watching its hosts and clients. */

import type { Codec } from '../../network/codec/codec.js';
import type { HostOf, SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { ClientIo, ClientProgram, SimulatedSystem } from '../simulator/simulated-system.js';
import { type Hints, handOverHint } from './hints.js';
import type { Received, Schedule, ScheduledStep } from './schedule.js';
import { ScheduleHash } from './schedule-hash.js';
import { clientStep, type WatchedStep, watched } from './watched-host.js';

/** The cluster that a run generated from its seed. */
export interface DrawnCluster<C> {
  readonly constants: C;
  readonly hosts: readonly EndPoint[];
}

/** How a node continued after a restart. */
export interface Restart<S> {
  /** The recovered state. It lacks the steps that had not reached the disk. */
  readonly state: S;
  /** Whether the protocol ran in the host's place. */
  readonly byProtocol: boolean;
}

/** Records a single run. */
export class Recorder<T extends SystemTypes> {
  readonly #steps: ScheduledStep[] = [];
  readonly #hash = new ScheduleHash();
  readonly #hashOfHosts = new ScheduleHash();
  readonly #hashWithClients = new ScheduleHash();
  readonly #restarts = new Map<number, Restart<T['state']>>();
  readonly #hints = new Map<number, Hints>();
  /** Restored hosts that have not stepped yet. Most never do, because they only test a recovery. */
  readonly #restored = new WeakMap<object, Restart<T['state']>>();
  /** The hints of the hosts that were asked to hand over since their last step. */
  readonly #handingOver = new WeakMap<object, string>();
  #libraries: readonly EndPoint[] = [];
  readonly #lastMs = new Map<EndPoint, number>();
  /** The new incarnation IDs of rejoined hosts that have not stepped yet. */
  readonly #lives = new Map<EndPoint, number>();
  #cluster: DrawnCluster<T['constants']> | undefined;
  #constantsOf: ((host: EndPoint) => T['constants']) | undefined;
  #clients = 0;
  #runsService = false;
  readonly #made = new Set<EndPoint>();
  #isFromDisk = false;

  /** The hosts' steps so far. */
  get schedule(): Schedule {
    const hosts = new Set(this.cluster.hosts);
    return this.#steps.filter((step) => hosts.has(step.node));
  }

  /** The steps of hosts and clients so far: the recorder's own array. */
  get scheduleWithClients(): Schedule {
    return this.#steps;
  }

  /** The hash of `schedule`. */
  get traceHashOfHosts(): string {
    return this.#hashOfHosts.digest();
  }

  /** The hash of the steps of the hosts and of the judged libraries. */
  get traceHash(): string {
    return this.#hash.digest();
  }

  /** The restarts, keyed by the ID of the node's first step after each. */
  get restarts(): ReadonlyMap<number, Restart<T['state']>> {
    return this.#restarts;
  }

  /** The transport's and the disk's hints, and the requests to hand over, by step ID. A schedule lacks them. */
  get hints(): ReadonlyMap<number, Hints> {
    return this.#hints;
  }

  /** The judged client libraries, whose steps are in `scheduleWithClients`. */
  get libraries(): readonly EndPoint[] {
    return this.#libraries;
  }

  /** The hash of `scheduleWithClients`. */
  get traceHashWithClients(): string {
    return this.#hashWithClients.digest();
  }

  /** The cluster that the run generated. Throws if no run was recorded. */
  get cluster(): DrawnCluster<T['constants']> {
    if (this.#cluster === undefined) throw new Error('no run was recorded');
    return this.#cluster;
  }

  /** Each host's own constants, if the run gave the hosts code of their own. */
  get constantsOf(): ((host: EndPoint) => T['constants']) | undefined {
    return this.#constantsOf;
  }

  /** Whether the nodes also answer clients outside their steps, so that a schedule cannot repeat the clients. */
  get runsService(): boolean {
    return this.#runsService;
  }

  /** The number of clients in the run. */
  get clients(): number {
    return this.#clients;
  }

  /** Whether a host may have restarted from its disk, which a schedule does not record. */
  get isFromDisk(): boolean {
    return this.#isFromDisk;
  }

  /** Wraps `system` so that this recorder observes its hosts and clients. Use the result for one run only. */
  watch(system: SimulatedSystem<T>): SimulatedSystem<T> {
    const { definition } = system;
    const { returning, refinement, understudy, restore, handOver } = definition;
    const { codec } = refinement;
    const watch = (host: HostOf<T>, me: EndPoint): HostOf<T> => {
      const onStep = (step: WatchedStep<T['action']>): void => {
        const restart = this.#restored.get(host);
        if (restart !== undefined) this.#restarts.set(this.#steps.length, restart);
        this.#restored.delete(host);
        const hint = this.#handingOver.get(host);
        this.#handingOver.delete(host);
        this.#add(hint === undefined ? step : { ...step, hints: [...(step.hints ?? []), hint] });
      };
      return watched(host, me, codec, onStep);
    };
    // Carries the new incarnation ID from `returning.from` to `createHost`, which a rejoining node calls next.
    let returned: number | undefined;
    const from: NonNullable<typeof returning>['from'] = (initial, life) => {
      returned = life;
      return (returning as NonNullable<typeof returning>).from(initial, life);
    };
    return {
      ...system,
      definition: {
        ...definition,
        ...(returning && { returning: { ...returning, from } }),
        ...(restore && {
          restore: (host, state) => {
            this.#restored.set(host as HostOf<T>, { state, byProtocol: false });
            restore(host, state);
          },
        }),
        ...(handOver && {
          handOver: (host, successors) => {
            this.#handingOver.set(host as HostOf<T>, handOverHint(successors));
            return handOver(host, successors);
          },
        }),
        // Without `restore`, the protocol runs after a restart.
        ...(understudy && {
          understudy: (me, state) => {
            this.#isFromDisk = true;
            const runner = understudy(me, state);
            this.#restored.set(runner, { state, byProtocol: true });
            watch(runner as never, me);
            return runner;
          },
        }),
        createHost: (constants, me) => {
          if (returned !== undefined) this.#lives.set(me, returned);
          else if (this.#made.has(me)) this.#isFromDisk = true;
          this.#made.add(me);
          returned = undefined;
          return watch(definition.createHost(constants, me), me);
        },
      },
      draw: (random, options) => {
        const drawn = system.draw(random, options);
        this.#cluster = { constants: drawn.constants, hosts: drawn.hosts };
        this.#constantsOf = drawn.constantsOf;
        this.#libraries = drawn.libraries ?? [];
        this.#clients = drawn.clients.length;
        this.#runsService = drawn.runsService === true;
        return { ...drawn, clients: drawn.clients.map((client) => this.#watchedClient(client, codec)) };
      },
    };
  }

  #watchedClient<M>(client: ClientProgram<M>, codec: Codec<M>): ClientProgram<M> {
    let io: ClientIo<M> | undefined;
    const { bind, beside, source } = client;
    return {
      ...(bind === undefined ? {} : { bind }),
      beside,
      source,
      start: (given) => {
        io = given;
        client.start(given);
      },
      receive: (packet) => {
        const received = { source: packet.source, bytes: codec.encode(packet.message) };
        if (io !== undefined) this.#clientReceived(io.me, io.nowMs(), received);
        client.receive(packet);
      },
    };
  }

  #clientReceived(node: EndPoint, timeMs: number, received: Received): void {
    this.#hashWithClients.add(clientStep(node, [received]));
    this.#steps.push({ id: this.#steps.length, node, timeMs, receives: [received] });
  }

  #add<W>(step: WatchedStep<W>): void {
    this.#hash.add(step);
    if (!this.#libraries.includes(step.node)) this.#hashOfHosts.add(step);
    this.#hashWithClients.add(step);
    const receives: Received[] = [];
    let timeMs = this.#lastMs.get(step.node) ?? 0;
    for (const event of step.events) {
      if (event.tag === 'receive') receives.push({ source: event.source, bytes: event.bytes });
      if (event.tag === 'clock') timeMs = event.timeMs;
    }
    this.#lastMs.set(step.node, timeMs);
    const life = this.#lives.get(step.node);
    this.#lives.delete(step.node);
    const id = this.#steps.length;
    if (step.hints?.length) this.#hints.set(id, step.hints);
    this.#steps.push({ id, node: step.node, timeMs, receives, ...(life !== undefined && { life }) });
  }
}
