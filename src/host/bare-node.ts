/**
 * A minimal node: one host on one socket, driven by the main loop in real time (IronFleet, SOSP 2015, section 3.5). The
 * judge is injected, because this layer must not import a protocol.
 */
import type { Codec } from '../network/codec/codec.js';
import type { NetworkCounters } from '../network/counters.js';
import { openTransport, type Transport } from '../network/transport.js';
import type { Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import type { Host } from './host.js';
import { Journal } from './journal/journal.js';
import { type LocalConnectionListener, LocalConnectionTransport, type LocalDoor } from './local-connections.js';
import { type LoopTime, MainLoop, type ReleaseGate, type StepJudge, type Understudy } from './main-loop.js';
import { realTime } from './real-time.js';
import { PhasedStepIo } from './step/phased-step-io.js';
import type { StepRecord } from './step/step-io.js';

export type { LocalDoor } from './local-connections.js';

/** A host and its runtime settings. `M` is its message type, and `W` the type of its action records. */
export interface HostParts<M, W> {
  readonly host: Host<M, W>;
  /** The node's listening address, which is also its identity in the cluster. */
  readonly me: EndPoint;
  readonly codec: Codec<M>;
  /** Checks each step. `Right` allows its packets to be sent. */
  readonly judge: StepJudge<W>;
  /** Whether the host's action records and declared changes are kept for `judge` and `keep`. */
  readonly ghost: boolean;
  /** Writes each accepted step to a persistent journal. See `LoopParts.keep`. */
  readonly keep?: ((record: StepRecord<W>) => void) | undefined;
  /** Holds back packets until their step is durable. See `LoopParts.gate`. */
  readonly gate?: ReleaseGate | undefined;
  /** The node's clock and timers. By default, the clock counts from the start of the process. */
  readonly time?: LoopTime | undefined;
  /** The maximum number of steps in the in-memory journal, which violation traces use. */
  readonly journalStepsMax: number;
  /** The maximum size of the messages in that journal. The last step is always retained. */
  readonly journalBytesMax: number;
  /** Provides a replacement host after a refused step. See `LoopParts.understudy`. */
  readonly understudy?: Understudy<M, W> | undefined;
  /** Called after a refused step. See `LoopParts.onViolation`. */
  readonly onViolation: (violation: Violation, record: StepRecord<W> | undefined) => void;
}

/** The options of `startNode`. */
export interface NodeParts<M, W> extends HostParts<M, W> {
  /** The name that identifies the cluster's datagrams. See `wireName`. */
  readonly clusterName: string;
  readonly datagramBytesMax: number;
  readonly inboxMessagesMax: number;
}

/** A node that was started. */
export class RunningNode<M, W> {
  readonly me: EndPoint;
  readonly journal: Journal<W>;
  readonly #loop: MainLoop<M, W>;
  readonly #transport: Transport<M>;
  readonly #localConnections: LocalConnectionTransport<M>;

  /** Takes ownership of `transport` and starts the main loop. */
  constructor(parts: HostParts<M, W> | NodeParts<M, W>, transport: Transport<M>) {
    this.me = parts.me;
    this.journal = new Journal(parts.journalStepsMax, parts.journalBytesMax);
    this.#transport = transport;
    this.#localConnections = new LocalConnectionTransport(transport, process.nextTick);
    const { inbox, links } = transport;
    const { me, codec, ghost, time = realTime } = parts;
    const durableStep = parts.gate && ((): number => this.#loop.durableStep);
    this.#loop = new MainLoop({
      host: parts.host,
      io: new PhasedStepIo<M, W>({ me, inbox, links, durableStep, codec, ghost, nowMs: time.nowMs }),
      transport: this.#localConnections,
      journal: this.journal,
      time,
      judge: parts.judge,
      keep: parts.keep,
      gate: parts.gate,
      understudy: parts.understudy,
      onViolation: parts.onViolation,
    });
    transport.onMessages(this.#loop.wake);
    this.#loop.wake();
  }

  /** Whether the main loop has stopped. */
  get stopped(): boolean {
    return this.#loop.stopped;
  }

  /** The number of steps started. */
  get steps(): number {
    return this.#loop.steps;
  }

  /** Schedules a step, for work that neither a packet nor the host's timer triggers. */
  wake(): void {
    this.#loop.wake();
  }

  /** The transport's live counters. */
  get counters(): Readonly<NetworkCounters> {
    return this.#transport.counters;
  }

  /**
   * Opens an in-process connection for `client`. This process must have bound that endpoint, so that no other client
   * can have it. `listener` receives the messages for `client` after each step.
   */
  openDoor(client: EndPoint, listener: LocalConnectionListener): LocalDoor<M> {
    return this.#localConnections.open(client, listener, this.#loop.wake);
  }

  /** Stops stepping and sending. The socket stays open, so that no other process can take the node's address yet. */
  halt(): void {
    this.#loop.stop();
    this.#transport.silence();
  }

  /** Halts the node and releases its address. Idempotent. */
  async close(): Promise<void> {
    this.halt();
    await this.#transport.close();
  }
}

/** Opens a socket and starts a node without cluster bootstrap. `Left` says in one sentence why it cannot listen. */
export const startNode = async <M, W>(parts: NodeParts<M, W>): Promise<E.Either<string, RunningNode<M, W>>> => {
  const transport = await openTransport({
    bind: parts.me,
    clusterName: parts.clusterName,
    codec: parts.codec,
    datagramBytesMax: parts.datagramBytesMax,
    inboxMessagesMax: parts.inboxMessagesMax,
    // A restart reuses no message ID, unless the node averaged more than 16 chunked messages per millisecond.
    messageIdBase: Date.now() * 16,
    nowMs: realTime.nowMs,
  });
  return E.isLeft(transport) ? transport : E.right(new RunningNode(parts, transport.right));
};
