/**
 * Limits the bytes that a gateway has in its store at once. A short request can have a long reply, and the node would
 * otherwise build the replies of all connections in one step.
 */

import type { Command, Outcome } from '../../key-value/commands.js';
import { eventLoop } from '../../network/event-loop.js';
import type { Gate } from '../../network/ports/memory/gate.js';
import { keysAtOnce, listKeys, storeSize } from '../key-space.js';
import { metLimit, type RespStore, type StoreFailure, type StoreSession, storeIsFull } from '../store.js';
import { ValueSizes } from './value-sizes.js';

/** The memory overhead of a command, beyond its key and value. */
const commandBytes = 256;

/** A session with no more than this in flight never waits, so that large requests do not delay small ones. */
const freeBytesMax = 4096;

/** A session that has waited sends this much in its turn, so that a pipeline's commands still share requests. */
const burstBytes = 64 * 1024;

/** How often a waiting session looks for an outage. Writes in flight may keep its gate closed until they time out. */
const outagePollMs = 500;

/** After a failure of the store, requests that have waited for this long fail too, instead of timing out in turn. */
const waitMsMax = 5000;

/** Copying a value costs less memory than replying with it, so an edit counts only this share of its value. */
const editShare = 1 / 4;

export const notSent: StoreFailure = {
  tag: 'failed',
  error: { message: 'OVERLOADED: the store has not answered earlier commands, so this request was not sent; retry' },
};

interface Settled {
  readonly tag: string;
  readonly outcome?: Outcome;
  readonly outcomes?: readonly Outcome[] | null;
}

/** The gate and size estimates that a store's sessions share. */
export class Pacer {
  readonly store: RespStore;
  readonly gate: Gate;
  isFailing = false;
  /** The failure of all requests while the store, or this gate's part of it, is down. */
  readonly outage: (() => StoreFailure | undefined) | undefined;
  readonly #sizes: ValueSizes;

  constructor(store: RespStore, gate: Gate, sizes: ValueSizes, outage?: Pacer['outage']) {
    this.store = store;
    this.gate = gate;
    this.#sizes = sizes;
    this.outage = outage;
  }

  /** An edit is charged for its whole value. A batch drops the edits beyond its budget, and their retries are slow. */
  #editBytesOf(command: Command): number {
    if (this.store.apart === true || (command.tag !== 'append' && command.tag !== 'overwrite')) return 0;
    const at = command.tag === 'overwrite' ? Math.min(command.at, this.store.valueBytesMax) : 0;
    return Math.floor(Math.max(at, this.store.sizeOf(command.key, commandBytes) ?? 0) * editShare);
  }

  /** Takes over `session`. */
  paced(session: StoreSession): StoreSession {
    return new PacedSession(session, this);
  }

  bytesOf(command: Command, readsValue: boolean): number {
    const written = 'value' in command ? command.value.length : 0;
    this.#sizes.written(written);
    const read = readsValue ? (this.store.sizeOf(command.key, commandBytes) ?? this.#sizes.likelyBytes) : 0;
    return commandBytes + command.key.length + written + read + this.#editBytesOf(command);
  }

  note(ended: StoreFailure | Settled): void {
    this.isFailing = ended.tag === 'failed' && ended !== storeIsFull && !metLimit(ended as StoreFailure);
    if ('outcomes' in ended)
      for (const one of ended.outcomes ?? []) if (one.tag === 'value') this.#sizes.read(one.value?.length ?? 0);
    if ('outcome' in ended && ended.outcome?.tag === 'value') this.#sizes.read(ended.outcome.value?.length ?? 0);
  }
}

interface Queued {
  /** Estimated when the request leaves, because values may have grown while it waited. */
  readonly bytes: () => number;
  readonly send: (bytes: number) => void;
  readonly fail: (failure: StoreFailure) => void;
  readonly sinceMs: number;
  next: Queued | undefined;
}

const messageOf = ({ error }: StoreFailure): string => error.message;

/** Keeps the order of its requests. */
class PacedSession implements StoreSession {
  readonly #session: StoreSession;
  readonly #pacer: Pacer;
  #first: Queued | undefined;
  #last: Queued | undefined;
  #bytes = 0;
  #isClosed = false;
  #cancelPoll: (() => void) | undefined;

  constructor(session: StoreSession, pacer: Pacer) {
    this.#session = session;
    this.#pacer = pacer;
  }

  request(command: Command, settled: Parameters<StoreSession['request']>[1]): void {
    this.#submit(
      () => this.#pacer.bytesOf(command, command.tag === 'get'),
      (bytes) => this.#session.request(command, this.#releasing(bytes, settled)),
      settled,
    );
  }

  all(...[commands, expected, settled, options]: Parameters<StoreSession['all']>): void {
    const pacer = this.#pacer;
    // A sharded store reads every key of a transaction, unless the transaction only counts.
    const readsAll =
      pacer.store.apart === true && !(options?.isCounted === true && pacer.store.readsAtOnce?.() === true);
    const conditions = expected.reduce(
      (sum, { key, value }) => sum + commandBytes + key.length + (value?.length ?? 0),
      0,
    );
    this.#submit(
      () => commands.reduce((sum, one) => sum + pacer.bytesOf(one, readsAll || one.tag === 'get'), conditions),
      (bytes) => this.#session.all(commands, expected, this.#releasing(bytes, settled), options),
      settled,
    );
  }

  versions(...[keys, settled]: Parameters<NonNullable<StoreSession['versions']>>): void {
    if (this.#session.versions === undefined) eventLoop.nextTick(() => settled({ tag: 'versions', versions: null }));
    else
      this.#submit(
        () => keys.reduce((sum, key) => sum + commandBytes + key.length, 0),
        (bytes) => this.#session.versions?.(keys, this.#releasing(bytes, settled)),
        settled,
      );
  }

  keys(cursor: string, count: number, prefix?: Uint8Array): ReturnType<StoreSession['keys']> {
    return this.#call(count * commandBytes, () => this.#session.keys(cursor, count, prefix), messageOf);
  }

  listKeys(prefix: Uint8Array, take: (keys: readonly Uint8Array[]) => boolean): Promise<string | undefined> {
    const takeWhileOpen: typeof take = (keys) => !this.#isClosed && take(keys);
    return this.#call(keysAtOnce * commandBytes, () => listKeys(this.#session, prefix, takeWhileOpen), messageOf);
  }

  size(): Promise<number | string> {
    return this.#call(commandBytes, () => storeSize(this.#session), messageOf);
  }

  randomKey(): ReturnType<StoreSession['randomKey']> {
    return this.#call(burstBytes, () => this.#session.randomKey(), messageOf);
  }

  clear(): ReturnType<StoreSession['clear']> {
    return this.#call(burstBytes, () => this.#session.clear(), messageOf);
  }

  countKeys(): ReturnType<StoreSession['countKeys']> {
    return this.#call(
      commandBytes,
      () => this.#session.countKeys(),
      () => undefined,
    );
  }

  close(): void {
    this.#pacer.gate.cancel(this.#admitted);
    this.#add(-this.#bytes);
    this.#isClosed = true;
    this.#cancelPoll?.();
    this.#first = undefined;
    this.#last = undefined;
    this.#session.close();
  }

  #call<A>(bytes: number, ask: () => Promise<A>, failed: (failure: StoreFailure) => A): Promise<A> {
    return new Promise((resolve) =>
      this.#submit(
        () => bytes,
        () => resolve(ask().finally(() => this.#add(-bytes))),
        (failure) => resolve(failed(failure)),
      ),
    );
  }

  #add(bytes: number): void {
    if (this.#isClosed) return;
    this.#bytes += bytes;
    this.#pacer.gate.add(bytes);
  }

  #releasing<A extends { readonly tag: string }>(bytes: number, settled: (ended: A) => void): (ended: A) => void {
    return (ended) => {
      this.#add(-bytes);
      this.#pacer.note(ended);
      settled(ended);
    };
  }

  #submit(estimate: Queued['bytes'], send: Queued['send'], fail: Queued['fail']): void {
    if (this.#isClosed) return;
    const { gate } = this.#pacer;
    const outage = this.#pacer.outage?.();
    if (outage !== undefined) {
      eventLoop.nextTick(() => this.#isClosed || fail(outage));
      return;
    }
    if (this.#last === undefined) {
      const bytes = estimate();
      if (gate.isOpen || this.#bytes + bytes <= freeBytesMax) {
        this.#add(bytes);
        send(bytes);
        return;
      }
      gate.wait(this.#admitted);
    }
    const queued: Queued = { bytes: estimate, send, fail, sinceMs: eventLoop.nowMs(), next: undefined };
    if (this.#last === undefined) this.#first = queued;
    else this.#last.next = queued;
    this.#last = queued;
    if (this.#pacer.outage !== undefined) this.#cancelPoll ??= eventLoop.setTimeout(this.#poll, outagePollMs);
  }

  readonly #poll = (): void => {
    if (this.#pacer.outage?.() !== undefined) this.#admitted();
    this.#cancelPoll = this.#first && eventLoop.setTimeout(this.#poll, outagePollMs);
  };

  readonly #admitted = (): void => {
    const overdueMs = this.#pacer.isFailing ? eventLoop.nowMs() - waitMsMax : -Infinity;
    const outage = this.#pacer.outage?.();
    for (let sent = 0; sent < burstBytes && this.#first !== undefined;) {
      const queued = this.#first;
      this.#first = queued.next;
      if (this.#first === undefined) this.#last = undefined;
      if (outage !== undefined || queued.sinceMs < overdueMs) queued.fail(outage ?? notSent);
      else {
        const bytes = queued.bytes();
        sent += bytes;
        this.#add(bytes);
        queued.send(bytes);
      }
    }
    if (this.#first !== undefined) this.#pacer.gate.wait(this.#admitted);
  };
}

/** `store`, with sessions whose requests wait at `gate`. */
export const pacedStore = (store: RespStore, gate: Gate): RespStore => {
  const pacer = new Pacer(store, gate, new ValueSizes('until it decays'));
  return {
    keyBytesMax: store.keyBytesMax,
    valueBytesMax: store.valueBytesMax,
    apart: store.apart === true,
    readsAtOnce: () => store.readsAtOnce?.() === true,
    lacksVersions: store.lacksVersions === true,
    session: (onHeldBytes) => pacer.paced(store.session(onHeldBytes)),
    loading: () => store.loading?.(),
    sizeOf: (key, slackBytes) => store.sizeOf(key, slackBytes),
    localCounts: store.localCounts,
    countKeysWithTtl: store.countKeysWithTtl,
    close: () => store.close(),
  };
};
