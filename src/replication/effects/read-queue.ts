/**
 * Clients' reads on the leader. The host confirms its leadership for a barrier, which is a read without operations, and
 * the reads that arrived before it then run on a committed state. No step runs them, so no replay needs their code.
 */
import type { SenderIdentity } from '../../network/sender-identity.js';
import type { ServicePorts } from '../../refinement/service-control.js';
import { type EndPoint, endPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { ServiceParameters } from '../shared/configuration.js';
import { type Message, type ServiceMessage, serviceCodec } from '../shared/messages.js';
import type { Store } from './store.js';

/** No machine has this address. */
const barrierSource = endPoint('0.0.0.0:3');

/** A tick is 100 ms on a real node. */
const awaitedTicks = 10;

export interface QueuedRead {
  readonly key: string;
  readonly source: EndPoint;
  readonly sender: SenderIdentity;
  readonly message: Message<'read'>;
  /** The first barrier after its arrival. */
  readonly barrier: number;
  /** By then its client has given up, or has sent it again through the log. */
  readonly untilMs: number;
}

/** What the answer to a barrier allows the reads up to it. */
interface Permit {
  readonly barrier: number;
  /** The state to read; `undefined` if the engine logs its reads. */
  readonly store: Store | undefined;
}

type Ports = Pick<
  ServicePorts<ServiceMessage>,
  'me' | 'timers' | 'periodMs' | 'draw' | 'listen' | 'pass' | 'afterCommit'
>;

export class ReadQueue {
  readonly #ports: Ports;
  readonly #store: () => Store | undefined;
  readonly #onPermit: () => void;
  /** Oldest first. */
  readonly #waiting = new Map<string, QueuedRead>();
  #bytes = 0;
  /** Tells this chain's barriers from earlier ones. */
  #reader = 0;
  #barriers = 0;
  #needsBarrier = false;
  #permit: Permit | undefined;
  /** The latest state that no power loss can undo. */
  #durable: Store | undefined;

  constructor(ports: Ports, store: () => Store | undefined, onPermit: () => void) {
    this.#ports = ports;
    this.#store = store;
    this.#onPermit = onPermit;
    ports.listen(barrierSource, (messages) => {
      for (const bytes of messages) this.#received(serviceCodec.decode(bytes));
    });
  }

  /** A retry starts another barrier, in case the host has dropped the first. */
  add(
    source: EndPoint,
    sender: SenderIdentity,
    message: Message<'read'>,
    { requestsHeldMax, heldBytesMax }: ServiceParameters,
  ): void {
    const key = `${source} ${message.reader}.${message.number}`;
    this.#needsBarrier = true;
    if (this.#waiting.has(key) || this.#waiting.size >= requestsHeldMax) return;
    if (message.value.length * requestsHeldMax > heldBytesMax && this.#bytes >= heldBytesMax) return;
    const untilMs = this.#ports.timers.nowMs() + awaitedTicks * this.#ports.periodMs;
    this.#waiting.set(key, { key, source, sender, message, barrier: this.#barriers + 1, untilMs });
    this.#bytes += message.value.length;
  }

  /** A chain has begun. The permits of an earlier one may name states that other code has written. */
  restart(): void {
    this.#reader = this.#ports.draw();
    this.#permit = undefined;
    this.#durable = undefined;
    this.#needsBarrier = this.#waiting.size > 0;
  }

  /** Sends a barrier if a read waits for one. */
  confirm(): void {
    if (!this.#needsBarrier) return;
    const message = { tag: 'read', reader: this.#reader, number: ++this.#barriers, value: new Uint8Array() } as const;
    this.#needsBarrier = !this.#ports.pass({ source: barrierSource, target: this.#ports.me, message });
  }

  /** Removes the oldest read, if it may be answered. */
  shift(): (Pick<Permit, 'store'> & { readonly read: QueuedRead }) | undefined {
    const [read] = this.#waiting.values();
    const permit = this.#permit;
    if (read === undefined || permit === undefined || read.barrier > permit.barrier) {
      // A permit would keep its state alive.
      this.#permit = undefined;
      return undefined;
    }
    this.#waiting.delete(read.key);
    this.#bytes -= read.message.value.length;
    return { read, store: permit.store };
  }

  /** Removes all reads. */
  drain(): readonly QueuedRead[] {
    const reads = [...this.#waiting.values()];
    this.#waiting.clear();
    this.#bytes = 0;
    this.#permit = undefined;
    this.#durable = undefined;
    return reads;
  }

  /** The replica has executed more, so `#durable` would only keep an old state alive. */
  changed(): void {
    this.#durable = undefined;
  }

  #received(decoded: E.Either<unknown, ServiceMessage>): void {
    if (E.isLeft(decoded) || decoded.right.tag !== 'answer' || decoded.right.reader !== this.#reader) return;
    const { number: barrier, reader, value } = decoded.right;
    const store = value === null ? undefined : this.#store();
    const grant = (): void => {
      if (reader !== this.#reader) return;
      if (store === this.#store()) this.#durable = store;
      if (barrier > (this.#permit?.barrier ?? 0)) this.#permit = { barrier, store };
      this.#onPermit();
    };
    // This state may be later than the one that the host has answered from, and rest on a vote that is not synced.
    if (store === undefined || store === this.#durable) grant();
    else this.#ports.afterCommit(grant);
  }
}
