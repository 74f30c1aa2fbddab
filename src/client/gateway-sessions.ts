/**
 * The client sessions of a gateway that runs in a node's process. They reach the local node through an in-process
 * connection, whose messages enter the inbox like any other packet, and other nodes through the gateway's socket.
 */

import type { LocalDoor } from '../host/bare-node.js';
import type { Codec } from '../network/codec/codec.js';
import { eventLoop, loopNowMs, type PausableInterval } from '../network/event-loop.js';
import type { Transport } from '../network/transport.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { PendingRequests } from './pending-requests.js';
import type { ClientEffects, ClientMachine } from './session-port.js';
import { type Naming, type Seat, SharedSocket } from './shared-socket.js';

/** Opens an in-process connection to a node (`RunningNode.openDoor`). */
export type OpenDoor<M> = (client: EndPoint, listener: (messages: readonly Uint8Array[]) => void) => LocalDoor<M>;

/** A gateway's local node and request timeout. */
export interface GatewayPlace<M> {
  /** The node of this process. */
  readonly me: EndPoint;
  readonly openDoor: OpenDoor<M>;
  /** How long a request may wait for its reply. */
  readonly timeoutMs: number;
}

/** The system-specific parts of a gateway. `A` is the request type, and `O` the outcome type. */
export interface GatewayWords<M, A, O> extends Naming<M> {
  readonly codec: Codec<M>;
  /** Creates the client core for a session that executes requests in submission order. */
  readonly core: (effects: ClientEffects<M, O>) => ClientMachine<M, A>;
}

/** A connection's session. Its requests execute in submission order, each at most once. */
export interface GatewaySession<A, O> {
  /** Calls `settled` once, asynchronously. Do not modify `asked` until then. */
  request(asked: A, settled: (outcome: O) => void): void;
  /** Releases the session. Pending requests get no callback, and may or may not execute. */
  close(): void;
}

/** Idle sessions that a gateway keeps for reuse. */
const spareMax = 1024;

const tickMs = 10;

/** A session and the callbacks of its pending requests. */
interface Lane<M, A, O> {
  readonly core: ClientMachine<M, A>;
  readonly waiting: PendingRequests<(outcome: O) => void>;
  readonly seat: Seat<M>;
}

/** All sessions of one gateway. */
export class GatewaySessions<M, A, O> {
  readonly #socket: SharedSocket<M>;
  readonly #timeoutMs: number;
  readonly #words: GatewayWords<M, A, O>;
  readonly #local: { readonly me: EndPoint; readonly door: LocalDoor<M> } | undefined;
  /** Paused while no session waits for anything. It would wake an idle node a hundred times a second. */
  readonly #ticks: PausableInterval;
  readonly #lanes = new Set<Lane<M, A, O>>();
  /** The idle sessions of each kind of core. */
  readonly #spare = new Map<GatewayWords<M, A, O>['core'], Lane<M, A, O>[]>();
  #closed = false;

  /** Takes over `transport`. If `place` has only a timeout, every node is reached through that socket. */
  constructor(
    transport: Transport<M>,
    place: GatewayPlace<M> | Pick<GatewayPlace<M>, 'timeoutMs'>,
    words: GatewayWords<M, A, O>,
  ) {
    this.#socket = new SharedSocket(transport, words);
    this.#timeoutMs = place.timeoutMs;
    this.#words = words;
    if ('openDoor' in place) {
      const { me } = place;
      this.#local = { me, door: place.openDoor(transport.me, (messages) => this.#fromNode(me, messages)) };
    }
    this.#ticks = eventLoop.setPausableInterval(this.#tick, tickMs);
  }

  /** Takes an idle session from the pool of `coreOf`, or creates one. The session's `close` gives it back. */
  session(coreOf: GatewayWords<M, A, O>['core'] = this.#words.core): GatewaySession<A, O> {
    const spare = this.#spare.get(coreOf) ?? [];
    this.#spare.set(coreOf, spare);
    const lane = spare.pop() ?? this.#newLane(coreOf);
    const { core, waiting } = lane;
    return {
      request: (asked, settled) => {
        this.#ticks.resume();
        waiting.put(core.request(loopNowMs(), asked, this.#timeoutMs), settled);
      },
      close: () => this.#release(lane, spare),
    };
  }

  /** Ends every session, and closes the socket and the in-process connection. Idempotent. */
  async close(): Promise<void> {
    if (this.#closed) return;
    for (const { core, waiting } of this.#lanes) {
      waiting.clear();
      core.close();
    }
    this.#closed = true;
    this.#ticks.cancel();
    this.#local?.door.close();
    await this.#socket.close();
  }

  #newLane(coreOf: GatewayWords<M, A, O>['core']): Lane<M, A, O> {
    const waiting: Lane<M, A, O>['waiting'] = new PendingRequests();
    const seat = this.#socket.seat({
      onPacket: (source, message, nowMs) => {
        this.#ticks.resume();
        core.onPacket(source, message, nowMs);
      },
      flush: (nowMs) => core.flush?.(nowMs),
    });
    const core = coreOf({
      send: (targets, message) => this.#send(seat, targets, message),
      settled: (id, outcome) => waiting.take(id)?.(outcome),
      know: (server, key) => this.#socket.transport.know(server, key),
      defer: seat.defer,
      transferMs: () => this.#socket.transport.transferMs,
    });
    const lane = { core, waiting, seat };
    this.#lanes.add(lane);
    this.#ticks.resume();
    return lane;
  }

  /** Keeps an idle session for reuse. Closes the session if it has pending requests or the pool is full. */
  #release(lane: Lane<M, A, O>, spare: Lane<M, A, O>[]): void {
    lane.waiting.clear();
    if (this.#closed) return;
    if (!lane.core.busy && spare.length < spareMax) {
      spare.push(lane);
      return;
    }
    lane.core.close();
    this.#lanes.delete(lane);
    lane.seat.leave();
  }

  #send(seat: Seat<M>, targets: readonly EndPoint[], message: M): boolean {
    if (this.#closed) return true;
    seat.claim(message);
    const bytes = this.#words.codec.encode(message);
    let taken = true;
    for (const target of targets) {
      if (target === this.#local?.me) taken = this.#local.door.put(message, bytes);
      else {
        this.#socket.transport.send(target, bytes);
        seat.defer();
      }
    }
    return taken;
  }

  #fromNode(me: EndPoint, messages: readonly Uint8Array[]): void {
    if (this.#closed) return;
    const nowMs = loopNowMs();
    for (const bytes of messages) {
      const message = this.#words.codec.decode(bytes);
      if (E.isRight(message)) this.#socket.receive(me, message.right, nowMs);
    }
  }

  readonly #tick = (): void => {
    const nowMs = loopNowMs();
    for (const { core } of this.#lanes) if (core.wakeAtMs <= nowMs) core.onTime(nowMs);
    for (const { core } of this.#lanes) if (core.busy || core.wakeAtMs < Infinity) return;
    this.#ticks.pause();
  };
}
