/** A Redis gateway with default settings, whose rounds and whose replies during outages a run on links checks. */

import type { RedisBackend } from '../../../../src/checks/redis/cluster.js';
import { GatewaySocket } from '../../../../src/checks/redis/gateway-socket.js';
import { checkOutage } from '../../../../src/checks/redis/scaling/outage.js';
import { boundRounds, RoundCounter } from '../../../../src/checks/redis/scaling/rounds.js';
import { SimulatedLoop } from '../../../../src/checks/redis/simulated-loop.js';
import type { Progress } from '../../../../src/checks/simulator/checkers/progress.js';
import type { ClientIo, ClientProgram, Tally } from '../../../../src/checks/simulator/simulated-system.js';
import { holds, violated } from '../../../../src/spec/check.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import { defaultRetries } from '../../client/port.js';
import { versionOf } from '../../protocol/protocol.js';
import type { KvTypes } from '../../refinement/types.js';
import { type KvMessage, kvCodec, type Message, textOfSession } from '../../shared/messages.js';

/** The cluster under the probe. */
export interface ScalingProbeParts {
  /** It has one gateway. */
  readonly backend: RedisBackend<KvTypes>;
  /** The owners, by a prefix of their keys. */
  readonly owners: Readonly<Record<string, EndPoint>>;
  readonly cutOff: (hosts: readonly EndPoint[]) => void;
}

/** The default of `serve --resp-timeout`. */
const timeoutMs = 30_000;
const rule = 'a Redis command takes a few rounds, and a failed owner costs only its own keys';

const idOf = (host: EndPoint, { session, seqno }: Pick<Message<'request'>, 'session' | 'seqno'>): string =>
  `${host} ${textOfSession(session)} ${seqno}`;

/** Sends nothing until `run` is called. */
export class ScalingProbe implements ClientProgram<KvMessage> {
  readonly beside: EndPoint | undefined;
  readonly tally: Tally<KvTypes> = {
    observe: ({ host, after }) => void this.#states.set(host, after),
    counts: () => (this.#isDone ? { 'rounds and outages of a Redis gateway checked': 1 } : {}),
  };
  readonly #states = new Map<EndPoint, KvTypes['state']>();
  readonly #parts: ScalingProbeParts;
  readonly #rounds = new RoundCounter();
  readonly #excesses: string[] = [];
  #isDone = false;
  #running: { readonly socket: GatewaySocket<KvMessage>; readonly loop: SimulatedLoop } | undefined;

  constructor(parts: ScalingProbeParts) {
    this.#parts = parts;
    this.beside = parts.backend.isInProcess ? parts.backend.hosts[0] : undefined;
  }

  start(io: ClientIo<KvMessage>): void {
    const send: typeof io.send = (target, message) => {
      if (message.tag === 'request' && target !== this.beside) this.#rounds.sent(idOf(target, message));
      return io.send(target, message);
    };
    const socket = new GatewaySocket({ ...io, send }, kvCodec, io.transferMs);
    this.#running = { socket, loop: new SimulatedLoop(io) };
  }

  receive(packet: Packet<KvMessage>): void {
    const { source, message } = packet;
    if (message.tag === 'reply' || message.tag === 'redirect' || message.tag === 'refused')
      this.#rounds.answered(idOf(source, message));
    this.#running?.socket.receive(packet, this.#running.loop);
  }

  /** Starts the checks, and returns the goal that they pass. */
  run(): Progress {
    if (this.#running === undefined) throw new Error('the probe was run before it started');
    const { socket, loop } = this.#running;
    const excesses = this.#excesses;
    const end = (error: unknown): void => {
      if (error instanceof Error) loop.error = error;
      loop.isStopped = true;
    };
    // A system around IronKV may not let its clients use promises.
    if (socket.io.suspend === undefined) loop.isStopped = true;
    else loop.setTimeout(() => void this.#script(socket, loop).then(end, end), 1);
    return {
      withinMs: 600_000,
      withinSteps: 600_000,
      reached: () => loop.isStopped,
      waitingFor: () => ['the replies of a Redis gateway', ...excesses],
      check: () => {
        if (loop.error) excesses.push(`the gateway threw ${loop.error.stack}`);
        return excesses.length === 0 ? holds : violated('LINK_COST', rule, { excesses });
      },
    };
  }

  /** The gateway uses its own host's protocol version. That host has no keys, and switches only if it takes steps. */
  async #awaitSwitch(socket: GatewaySocket<KvMessage>, loop: SimulatedLoop): Promise<void> {
    const { beside } = this;
    if (beside === undefined) return;
    const highest = Math.max(1, ...[...this.#states.values()].map(versionOf));
    const isBehind = (state: KvTypes['state'] | undefined): boolean => (state ? versionOf(state) : 1) < highest;
    while (isBehind(this.#states.get(beside))) {
      socket.io.send(beside, { tag: 'statusRequest', nonce: 0, from: new Uint8Array() });
      await new Promise<void>((resolve) => loop.setTimeout(resolve, 1));
    }
  }

  async #script(socket: GatewaySocket<KvMessage>, loop: SimulatedLoop): Promise<void> {
    const { backend, owners, cutOff } = this.#parts;
    const { random } = socket.io;
    const retries = { ...defaultRetries, random: () => random.next() };
    const io = { ...socket.linksAt(backend.hosts[0] as EndPoint), timeoutMs, random, retries };
    const fail = (excess: string): void => void this.#excesses.push(excess);
    const parts = { store: backend.open(io, this.#states), loop, prefixes: Object.keys(owners), fail };
    await this.#awaitSwitch(socket, loop);
    for (const order of ['connection', 'key'] as const) await boundRounds(parts, order, this.#rounds);
    let isByKey = random.chance(0.5);
    for (const [prefix, owner] of Object.entries(owners)) {
      const setDown = (isDown: boolean): void => cutOff(isDown ? [owner] : []);
      await checkOutage(parts, isByKey ? 'key' : 'connection', { prefix, setDown });
      isByKey = !isByKey;
    }
    this.#isDone = true;
  }
}
