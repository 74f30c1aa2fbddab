/**
 * The sessions of a gateway in a node's process, one for each connection, and how they reach the cluster: the node of
 * the process through its door, where nothing is lost and what is sent enters the inbox like any other packet, the
 * others through a socket of the gateway.
 */
import type { LocalDoor } from '../host/node.js';
import { monotonicNowMs } from '../host/real-time.js';
import type { Codec } from '../network/codec/codec.js';
import type { Transport } from '../network/transport.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import type { ClientEffects, ClientMachine } from './session-port.js';
import { UnderWay } from './under-way.js';

/** Opens the door of a node (`RunningNode.openDoor`). */
export type OpenDoor<M> = (client: EndPoint, listener: (messages: readonly Uint8Array[]) => void) => LocalDoor<M>;

/** Where a gateway is. */
export interface GatewayPlace<M> {
  /** The node of this process. */
  readonly me: EndPoint;
  readonly openDoor: OpenDoor<M>;
  /** After which a request without an answer is given up. */
  readonly timeoutMs: number;
}

/** What a system's gateway says. `A` what is asked, `O` how that ends. */
export interface GatewayWords<M, A, O> {
  readonly codec: Codec<M>;
  /** The client of a session whose requests are executed in the order in which they were made. */
  readonly core: (effects: ClientEffects<M, O>) => ClientMachine<M, A>;
  /**
   * Under what number a client is known to whoever answers `message`, or to whom it answers: that of its session, or
   * the token by which it asks for one.
   */
  readonly nameOf: (message: M) => number | undefined;
  /** What all sessions want to know, once in a turn: two messages are the same where this gives the same. */
  readonly newsOf?: (message: M) => string | undefined;
}

/** Requests of one connection: executed in the order in which they were made, each at most once. */
export interface GatewaySession<A, O> {
  /** Calls `settled` once, later than this call. What is asked must not change until then. */
  request(asked: A, settled: (outcome: O) => void): void;
  /** Ends it. What is outstanding is given up without a word; whether it is executed is unknown. */
  close(): void;
}

/** Idle sessions of closed connections that a gateway keeps for others. */
const spareMax = 1024;

/** Names under which one client is known, at most: clients do not wait for answers to more sessions at once. */
const namesMax = 16;

const tickMs = 10;

/** One session and who waits in it. */
interface Lane<M, A, O> {
  readonly core: ClientMachine<M, A>;
  readonly waiting: UnderWay<(outcome: O) => void>;
  /** The oldest first. */
  readonly names: Set<number>;
}

/** All sessions of one gateway. */
export class GatewaySessions<M, A, O> {
  readonly #transport: Transport<M>;
  readonly #place: GatewayPlace<M>;
  readonly #words: GatewayWords<M, A, O>;
  readonly #door: LocalDoor<M>;
  readonly #ticker: NodeJS.Timeout;
  readonly #lanes = new Set<Lane<M, A, O>>();
  readonly #spare: Lane<M, A, O>[] = [];
  readonly #laneOf = new Map<number, Lane<M, A, O>>();
  readonly #news = new Map<string, readonly [EndPoint, M]>();
  #deferred: Lane<M, A, O>[] = [];
  #flushing = false;
  #closed = false;

  /** Takes over `transport`. */
  constructor(transport: Transport<M>, place: GatewayPlace<M>, words: GatewayWords<M, A, O>) {
    this.#transport = transport;
    this.#place = place;
    this.#words = words;
    this.#door = place.openDoor(transport.me, this.#fromNode);
    this.#ticker = setInterval(this.#tick, tickMs);
    transport.onMessages(this.#fromSocket);
  }

  /** A session for a connection. */
  session(): GatewaySession<A, O> {
    const lane = this.#spare.pop() ?? this.#newLane();
    const { core, waiting } = lane;
    return {
      request: (asked, settled) => waiting.put(core.request(monotonicNowMs(), asked, this.#place.timeoutMs), settled),
      close: () => this.#release(lane),
    };
  }

  /** Ends every session and closes the socket and the door. May be called again. */
  async close(): Promise<void> {
    if (this.#closed) return;
    for (const { core, waiting } of this.#lanes) {
      waiting.clear();
      core.close();
    }
    this.#closed = true;
    clearInterval(this.#ticker);
    this.#door.close();
    this.#transport.flush();
    await this.#transport.close();
  }

  #newLane(): Lane<M, A, O> {
    const waiting: Lane<M, A, O>['waiting'] = new UnderWay();
    const core = this.#words.core({
      send: (targets, message) => this.#send(lane, targets, message),
      settled: (id, outcome) => waiting.take(id)?.(outcome),
      know: (server, key) => this.#transport.know(server, key),
      defer: () => {
        this.#deferred.push(lane);
        this.#flushSoon();
      },
    });
    const lane: Lane<M, A, O> = { core, waiting, names: new Set() };
    this.#lanes.add(lane);
    return lane;
  }

  /** Keeps an idle session for another connection, and gives up one that has something outstanding. */
  #release(lane: Lane<M, A, O>): void {
    lane.waiting.clear();
    if (this.#closed) return;
    if (!lane.core.busy && this.#spare.length < spareMax) {
      this.#spare.push(lane);
      return;
    }
    lane.core.close();
    this.#lanes.delete(lane);
    for (const name of lane.names) this.#laneOf.delete(name);
  }

  #send(lane: Lane<M, A, O>, targets: readonly EndPoint[], message: M): boolean {
    if (this.#closed) return true;
    const name = this.#words.nameOf(message);
    if (name !== undefined && this.#laneOf.get(name) !== lane) this.#know(lane, name);
    const bytes = this.#words.codec.encode(message);
    let taken = true;
    for (const target of targets) {
      if (target === this.#place.me) taken = this.#door.put(message, bytes);
      else {
        this.#transport.send(target, bytes);
        this.#flushSoon();
      }
    }
    return taken;
  }

  #know(lane: Lane<M, A, O>, name: number): void {
    this.#laneOf.set(name, lane);
    lane.names.add(name);
    const [oldest = name] = lane.names;
    if (lane.names.size <= namesMax) return;
    lane.names.delete(oldest);
    this.#laneOf.delete(oldest);
  }

  #receive(source: EndPoint, message: M, nowMs: number): void {
    const name = this.#words.nameOf(message);
    if (name !== undefined) this.#laneOf.get(name)?.core.onPacket(source, message, nowMs);
    const news = this.#words.newsOf?.(message);
    if (news === undefined) return;
    this.#news.set(`${source} ${news}`, [source, message]);
    this.#flushSoon();
  }

  readonly #fromNode = (messages: readonly Uint8Array[]): void => {
    if (this.#closed) return;
    const nowMs = monotonicNowMs();
    for (const bytes of messages) {
      const message = this.#words.codec.decode(bytes);
      if (E.isRight(message)) this.#receive(this.#place.me, message.right, nowMs);
    }
  };

  readonly #fromSocket = (): void => {
    const { inbox } = this.#transport;
    const nowMs = monotonicNowMs();
    for (let datum = inbox.shift(); datum !== undefined; datum = inbox.shift()) {
      this.#receive(datum.packet.source, datum.packet.message, nowMs);
    }
  };

  /** Has what was sent leave at the end of this turn, with what waits to be sent. */
  #flushSoon(): void {
    if (this.#flushing) return;
    this.#flushing = true;
    process.nextTick(this.#flush);
  }

  readonly #flush = (): void => {
    if (this.#closed) return;
    const nowMs = monotonicNowMs();
    const news = [...this.#news.values()];
    this.#news.clear();
    for (const [source, message] of news) for (const { core } of this.#lanes) core.onPacket(source, message, nowMs);
    const deferred = this.#deferred;
    this.#deferred = [];
    for (const { core } of deferred) core.flush?.(nowMs);
    this.#flushing = false;
    this.#transport.flush();
  };

  readonly #tick = (): void => {
    const nowMs = monotonicNowMs();
    for (const { core } of this.#lanes) if (core.wakeAtMs <= nowMs) core.onTime(nowMs);
  };
}
