/**
 * A node's side of watches. Every replica keeps the subscriptions, in memory, so that a new leader already has them.
 * Only the leader evaluates the reads, between its steps.
 */
import type { KeyLimit } from '../../network/encryption/key-ring.js';
import type { SenderIdentity } from '../../network/sender-identity.js';
import type { Timers } from '../../node/environment.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Holds } from './dependencies.js';
import {
  batchesOf,
  encodeWatchMessage,
  renewalMs,
  replyDigest,
  type WatchMessage,
  watchMessageIn,
} from './messages.js';

/** A replica's application, as of its last step. */
export interface Watched {
  /** Compared by identity. */
  readonly state: unknown;
  readonly read: (request: Uint8Array) => Uint8Array;
  /** Whether a key with this limit may send `request`. */
  readonly permits?: (request: Uint8Array, limit: KeyLimit) => boolean;
  /** `request` with the caller that its sender is entitled to. */
  readonly attributed?: (request: Uint8Array, sender: SenderIdentity) => Uint8Array;
  /** A test for the states in which `request` still has this reply, if there is a cheap one. */
  readonly dependenciesOf?: (request: Uint8Array, reply: Uint8Array) => Holds | undefined;
}

/** The dependencies of a `WatchServer`. */
export interface WatchServerParts {
  readonly timers: Timers;
  /** `undefined` unless this node leads. */
  readonly watched: () => Watched | undefined;
  readonly send: (target: EndPoint, bytes: Uint8Array) => void;
  /** Whether the key of `client` may watch a request now. By default it may. */
  readonly admits?: (client: EndPoint, request: () => Uint8Array) => boolean;
  /** Adds the caller to a request, because a read's result may depend on it. */
  readonly attribute?: (client: EndPoint, request: Uint8Array) => Uint8Array | undefined;
}

/** A watch counts once for each part of its request, so this also bounds the memory. */
export const nodeWatchesMax = 16_384;

const expiryMs = 5 * renewalMs;

const turnMsMax = 2;
const pauseMsMin = 5;

/** After a turn, the server pauses this many times as long. Slow reads then delay watchers, and not the log. */
const pauseFactor = 4;

/** One request, shared by all watches of it. */
interface Query {
  readonly key: string;
  readonly watches: Set<Watch>;
  digest: number | undefined;
  /** Whether `digest` is still right in a state. */
  holds?: Holds | undefined;
}

interface Watch {
  readonly client: EndPoint;
  readonly id: number;
  readonly parts: (string | undefined)[];
  query: Query | undefined;
  renewedMs: number;
}

const keyOf = (client: EndPoint, id: number): string => `${client} ${id}`;

const evaluated = ({ state, read, dependenciesOf }: Watched, query: Query): Pick<Query, 'digest' | 'holds'> => {
  try {
    if (query.digest !== undefined && query.holds?.(state) === true) return query;
    const request = Buffer.from(query.key, 'latin1');
    const reply = read(request);
    return { digest: replyDigest(reply), holds: dependenciesOf?.(request, reply) };
  } catch {
    // The digest differs from the client's, whose own read then reports the failure.
    return { digest: 0 };
  }
};

/** Notifies clients when the result of a read changes. */
export class WatchServer {
  readonly #parts: WatchServerParts;
  /** The least recently renewed comes first. */
  readonly #watches = new Map<string, Watch>();
  readonly #queries = new Map<string, Query>();
  readonly #outdated = new Set<Query>();
  /** The watches whose digests are sent at the end of a turn. */
  readonly #owed = new Set<Watch>();
  #size = 0;
  #last: Watched | undefined;
  #nextTurnMs = 0;
  #cancelTurn: (() => void) | undefined;

  constructor(parts: WatchServerParts) {
    this.#parts = parts;
  }

  /** What counts toward `nodeWatchesMax`. */
  get size(): number {
    return this.#size;
  }

  /** Takes an aside message; `false` if it is not about watches. */
  receive(client: EndPoint, bytes: Uint8Array): boolean {
    const message = watchMessageIn(bytes);
    if (message === undefined) return false;
    if (message.tag === 'subscribe') this.#subscribe(client, message);
    else if (message.tag === 'cancel') this.#remove(keyOf(client, message.id));
    else if (message.tag === 'renew') {
      const ids = message.ids.filter((id) => !this.#renew(keyOf(client, id)));
      if (ids.length > 0) this.#send(client, { tag: 'unknown', ids });
    }
    this.wake();
    return true;
  }

  /** Call it after each step. */
  wake(): void {
    if (this.#size === 0 || this.#cancelTurn !== undefined) return;
    const { timers } = this.#parts;
    this.#cancelTurn = timers.at(Math.max(timers.nowMs(), this.#nextTurnMs), () => this.#turn());
  }

  /** Drops all watches. */
  close(): void {
    for (const key of this.#watches.keys()) this.#remove(key);
    this.#cancelTurn?.();
    this.#cancelTurn = undefined;
  }

  #subscribe(client: EndPoint, { id, part, parts, bytes }: WatchMessage & { readonly tag: 'subscribe' }): void {
    const name = keyOf(client, id);
    if (!this.#watches.has(name) && this.#size + parts <= nodeWatchesMax) {
      this.#size += parts;
      this.#watches.set(name, { client, id, parts: Array(parts).fill(undefined), query: undefined, renewedMs: 0 });
    }
    const watch = this.#watches.get(name);
    if (watch === undefined && this.#last !== undefined) this.#send(client, { tag: 'full', id });
    if (watch === undefined || watch.query !== undefined) return;
    if (part < watch.parts.length) watch.parts[part] = Buffer.from(bytes).toString('latin1');
    if (!watch.parts.includes(undefined)) {
      const key = this.#attributed(client, watch.parts.join(''));
      if (key === undefined || !this.#isAdmitted(client, key)) {
        this.#remove(name);
        return;
      }
      watch.query = this.#queries.get(key) ?? { key, watches: new Set(), digest: undefined };
      watch.query.watches.add(watch);
      this.#queries.set(key, watch.query);
      if (watch.query.digest === undefined) this.#outdated.add(watch.query);
    }
    this.#renew(name);
  }

  /** Returns whether the node has the watch's whole request. */
  #renew(key: string): boolean {
    const watch = this.#watches.get(key);
    if (watch === undefined) return false;
    watch.renewedMs = this.#parts.timers.nowMs();
    this.#watches.delete(key);
    this.#watches.set(key, watch);
    // The last notification may have been lost.
    this.#owed.add(watch);
    return watch.query !== undefined;
  }

  #remove(key: string): void {
    const watch = this.#watches.get(key);
    if (watch === undefined) return;
    this.#watches.delete(key);
    this.#owed.delete(watch);
    this.#size -= watch.parts.length;
    if (this.#size === 0) this.#last = undefined;
    watch.query?.watches.delete(watch);
    if (watch.query?.watches.size !== 0) return;
    this.#queries.delete(watch.query.key);
    this.#outdated.delete(watch.query);
  }

  #turn(): void {
    const { nowMs } = this.#parts.timers;
    const startMs = nowMs();
    for (const [key, { renewedMs }] of this.#watches) {
      if (startMs - renewedMs < expiryMs) break;
      this.#remove(key);
    }
    const watched = this.#size === 0 ? undefined : this.#parts.watched();
    if (watched !== undefined) {
      this.#evaluate(watched, startMs + turnMsMax);
      this.#notify();
    } else if (this.#last !== undefined) {
      // A follower must not keep parts of the last state that it had as a leader.
      for (const query of this.#queries.values()) query.holds = undefined;
    }
    this.#last = watched;
    this.#owed.clear();
    this.#nextTurnMs = nowMs() + Math.max(pauseMsMin, pauseFactor * (nowMs() - startMs));
    this.#cancelTurn = undefined;
    if (watched !== undefined && this.#outdated.size > 0) this.wake();
  }

  #evaluate(watched: Watched, untilMs: number): void {
    // A query that is still outdated keeps its place, so that steady writes cannot starve the last ones.
    if (this.#last === undefined || watched.state !== this.#last.state)
      for (const query of this.#queries.values()) {
        // Since this node last led, another leader may have reported other results.
        if (this.#last === undefined) query.digest = undefined;
        this.#outdated.add(query);
      }
    for (const query of this.#outdated) {
      this.#outdated.delete(query);
      const { digest, holds } = evaluated(watched, query);
      if (digest !== query.digest) for (const watch of query.watches) this.#owed.add(watch);
      query.digest = digest;
      query.holds = holds;
      if (this.#parts.timers.nowMs() >= untilMs) return;
    }
  }

  #notify(): void {
    const byClient = new Map<EndPoint, { readonly id: number; readonly digest: number }[]>();
    for (const { client, id, query } of this.#owed) {
      if (query?.digest === undefined) continue;
      // A reload may have revoked or limited the key since it subscribed.
      if (!this.#isAdmitted(client, query.key)) {
        this.#remove(keyOf(client, id));
        continue;
      }
      if (!byClient.has(client)) byClient.set(client, []);
      byClient.get(client)?.push({ id, digest: query.digest });
    }
    for (const [client, all] of byClient)
      for (const results of batchesOf(all)) this.#send(client, { tag: 'results', results });
  }

  #attributed(client: EndPoint, key: string): string | undefined {
    if (this.#parts.attribute === undefined) return key;
    const request = this.#parts.attribute(client, Buffer.from(key, 'latin1'));
    return request && Buffer.from(request).toString('latin1');
  }

  #isAdmitted(client: EndPoint, key: string): boolean {
    return this.#parts.admits?.(client, () => Buffer.from(key, 'latin1')) !== false;
  }

  #send(client: EndPoint, message: WatchMessage): void {
    this.#parts.send(client, encodeWatchMessage(message));
  }
}
