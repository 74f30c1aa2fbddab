/** The client machine of a scripted cluster. Like `ironkeel client`, it opens a new session for each request. */
import type { ClientIo, ClientProgram } from '../../../checks/simulator/simulated-system.js';
import { DrivenClients } from '../../../checks/simulator/users/driven-clients.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { natMax } from '../../../spec/nat.js';
import type { Packet } from '../../../spec/packet.js';
import { ClientCore } from '../../client/core.js';
import type { ClientEffects } from '../../client/options.js';
import type { Outcome } from '../../client/outcome.js';
import type { Asked } from '../../client/pending.js';
import type { ServiceMessage } from '../../shared/messages.js';
import type { World } from './world.js';

const timeoutMs = 10_000;
const options = { ordered: false, window: 1, retryMs: 150, retryMsMax: 1000 } as const;

export class ScriptedClient implements ClientProgram<ServiceMessage> {
  readonly #world: World;
  readonly #replicas: readonly EndPoint[];
  #machine: { readonly io: ClientIo<ServiceMessage>; readonly driven: DrivenClients<ServiceMessage> } | undefined;
  #cores: readonly ClientCore[] = [];

  constructor(world: World, replicas: readonly EndPoint[]) {
    this.#world = world;
    this.#replicas = replicas;
  }

  start(io: ClientIo<ServiceMessage>): void {
    this.#machine = { io, driven: new DrivenClients(io, () => this.#cores) };
  }

  receive(packet: Packet<ServiceMessage>): void {
    this.#machine?.driven.receive(packet);
  }

  /** Runs the cluster until the request has an outcome. */
  request(asked: Asked): Outcome {
    if (this.#machine === undefined) throw new Error('the client has no socket yet');
    const { io, driven } = this.#machine;
    const outcomes: Outcome[] = [];
    const effects: ClientEffects = {
      send: (targets, message) => targets.every((target) => io.send(target, message)),
      settled: (_, outcome) => void outcomes.push(outcome),
    };
    const drawn = { random: () => io.random.next(), token: () => io.random.int(1, natMax) };
    const core = new ClientCore({ ...options, ...drawn, replicas: this.#replicas }, effects);
    this.#cores = [core];
    core.request(io.nowMs(), asked, timeoutMs);
    driven.wake(core);
    this.#world.run(2 * timeoutMs, () => outcomes.length > 0);
    // Closing also ends a request that has no outcome yet.
    core.close();
    this.#cores = [];
    return outcomes[0] as Outcome;
  }
}
