/** Notes the schedule of a simulated run, by watching its hosts and clients. */
import type { Codec } from '../../network/codec/codec.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { ClientIo, ClientProgram, SimulatedSystem } from '../simulator/simulated-system.js';
import type { Received, Schedule, ScheduledStep } from './schedule.js';
import { ScheduleHash } from './schedule-hash.js';
import { clientStep, type WatchedStep, watched } from './watched-host.js';

/** A cluster that a run drew. */
export interface DrawnCluster<C> {
  readonly constants: C;
  readonly hosts: readonly EndPoint[];
}

/** What a run did, for one run only. */
export class Recorder<T extends SystemTypes> {
  readonly #steps: ScheduledStep[] = [];
  readonly #hash = new ScheduleHash();
  readonly #hashWithClients = new ScheduleHash();
  readonly #lastMs = new Map<EndPoint, number>();
  /** Lives in which hosts came back, and took no step yet. */
  readonly #lives = new Map<EndPoint, number>();
  #cluster: DrawnCluster<T['constants']> | undefined;
  #clients = 0;
  readonly #made = new Set<EndPoint>();
  #isFromDisk = false;
  #hasSettledSends = false;
  readonly #keepsSettled: boolean;

  /** Without `keepsSettled`, every send waits for the disk, as in the whole runs that earlier releases saved. */
  constructor(keepsSettled = true) {
    this.#keepsSettled = keepsSettled;
  }

  /** Whether a host has marked a send as settled. */
  get hasSettledSends(): boolean {
    return this.#hasSettledSends;
  }

  /** The hosts' steps so far. */
  get schedule(): Schedule {
    const hosts = new Set(this.cluster.hosts);
    return this.#steps.filter((step) => hosts.has(step.node));
  }

  /** The steps of hosts and clients so far: the recorder's own array. */
  get scheduleWithClients(): Schedule {
    return this.#steps;
  }

  /** Of `schedule`. */
  get traceHash(): string {
    return this.#hash.digest();
  }

  /** Of `scheduleWithClients`. */
  get traceHashWithClients(): string {
    return this.#hashWithClients.digest();
  }

  /** The cluster that the run drew; throws before a run. */
  get cluster(): DrawnCluster<T['constants']> {
    if (this.#cluster === undefined) throw new Error('no run was recorded');
    return this.#cluster;
  }

  /** How many clients the run drew. */
  get clients(): number {
    return this.#clients;
  }

  /** Whether a host went on from what was on its disk, of which a schedule knows nothing. */
  get isFromDisk(): boolean {
    return this.#isFromDisk;
  }

  /** `system` with hosts and clients that this recorder watches: run it once. */
  watch(system: SimulatedSystem<T>): SimulatedSystem<T> {
    const { definition } = system;
    const { returning, refinement, understudy } = definition;
    const { codec } = refinement;
    const keepsSettled = (): boolean => {
      this.#hasSettledSends = true;
      return this.#keepsSettled;
    };
    // Who comes back is made at once after its first state.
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
        // Without `restore`, the protocol runs after a restart. Its boot step belongs in the schedule.
        ...(understudy &&
          refinement.protocol.boot && {
            understudy: (me, state) => {
              this.#isFromDisk = true;
              const runner = understudy(me, state);
              return watched(runner as never, me, codec, (step) => this.#add(step), keepsSettled) as typeof runner;
            },
          }),
        createHost: (constants, me) => {
          if (returned !== undefined) this.#lives.set(me, returned);
          else if (this.#made.has(me)) this.#isFromDisk = true;
          this.#made.add(me);
          returned = undefined;
          return watched(definition.createHost(constants, me), me, codec, (step) => this.#add(step), keepsSettled);
        },
      },
      draw: (random, options) => {
        const drawn = system.draw(random, options);
        this.#cluster = { constants: drawn.constants, hosts: drawn.hosts };
        this.#clients = drawn.clients.length;
        return { ...drawn, clients: drawn.clients.map((client) => this.#watchedClient(client, codec)) };
      },
    };
  }

  #watchedClient<M>(client: ClientProgram<M>, codec: Codec<M>): ClientProgram<M> {
    let io: ClientIo<M> | undefined;
    const { bind, beside } = client;
    return {
      ...(bind === undefined ? {} : { bind }),
      beside,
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
    this.#steps.push({ id, node: step.node, timeMs, receives, ...(life !== undefined && { life }) });
  }
}
