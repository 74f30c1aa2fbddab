/** Connections that share a few keys, which nobody else uses. Each group is searched separately. */
import { type ClientParts, RedisClient } from './client.js';
import type { SimulatedGateway } from './gateway.js';
import { outcomeOf } from './history.js';
import { explain, type SearchResult } from './search.js';

/** A group's view of its workload. */
export interface GroupParts extends Pick<ClientParts, 'scope' | 'random' | 'loop' | 'fail'> {
  readonly gateways: readonly SimulatedGateway[];
  readonly isResting: () => boolean;
  readonly onEnd: () => void;
}

/** A group starts to wind down after this many sends and replies. A short history keeps the search cheap. */
const eventsMax = 300;

/** A group ends early after an unknown outcome, because the model may then have lost track of its keys. */
export class Group {
  readonly clients: RedisClient[] = [];
  readonly #parts: GroupParts;
  readonly #keyOrdered = new Set<number>();
  #events = 0;

  constructor(parts: GroupParts) {
    this.#parts = parts;
    for (let left = parts.scope.isContended ? parts.random.int(2, 3) : 1; left > 0; left--) this.#connect();
  }

  /** Whether a command of a closed connection, or one that timed out, may still take effect. */
  get isInDoubt(): boolean {
    return this.clients.some(({ isInDoubt, isClosed, pending }) => isInDoubt || (isClosed && pending !== undefined));
  }

  /** Whether a FLUSHALL or FLUSHDB has an unknown outcome, and could therefore remove the keys of later groups. */
  get mayStillFlush(): boolean {
    const flushes = this.clients
      .flatMap(({ operations }) => operations)
      .filter(({ words }) => /^flush/.test(`${words[0]}`));
    return flushes.some((flush) => outcomeOf(flush) === 'unknown');
  }

  /** Whether the store has answered the final reads of a connection. */
  get wasServed(): boolean {
    return this.clients.some(({ operations }) => operations.at(-1)?.reply?.[0] === ':');
  }

  judge(): SearchResult {
    for (const { socket } of this.clients) socket.flush();
    const { scope } = this.#parts;
    return explain(
      this.clients.map(({ operations }) => operations),
      scope,
      { connections: this.#keyOrdered, keys: scope.keys },
    );
  }

  get #isEnding(): boolean {
    return this.#events > eventsMax || this.isInDoubt || this.#parts.isResting();
  }

  #connect(): void {
    const { random, gateways, scope } = this.#parts;
    const own = { nextEvent: () => this.#events++, goesOn: () => this.#goesOn(), onClose: () => this.#onClose() };
    const client = new RedisClient({ ...this.#parts, ...own }, scope.prefix + this.clients.length);
    const gateway = random.pick(gateways);
    // Only another connection can observe the order of different keys.
    if (gateway.order === 'key' && scope.isContended) this.#keyOrdered.add(this.clients.length);
    this.clients.push(client);
    gateway.accept(client);
  }

  /** An exact clock advances only while no command is in flight, so that each command has one date. */
  #goesOn(): boolean {
    const { random, loop, scope, gateways } = this.#parts;
    if (this.#isEnding) return false;
    if (scope.slackMs === 0 && this.clients.every(({ pending }) => pending === undefined))
      loop.date += random.pick([0, 0, 1, 499, 500, 1000]);
    if (random.chance(0.003)) loop.setTimeout(() => random.pick(gateways).drain(), 1);
    if (scope.hasBursts && random.chance(0.4)) this.#crowd(random.pick(gateways));
    return true;
  }

  /** A value is dropped only if memory runs out while it is in flight, so the shortage comes and goes. */
  #crowd(gateway: SimulatedGateway): void {
    const { random, loop } = this.#parts;
    const periodMs = random.int(3, 12);
    for (let i = 1; i <= 16; i++) loop.setTimeout(() => gateway.setCrowded(i % 2 === 1), i * periodMs);
  }

  #onClose(): void {
    if (!this.#isEnding) this.#connect();
    else if (this.clients.every(({ isClosed }) => isClosed)) this.#parts.onEnd();
  }
}
