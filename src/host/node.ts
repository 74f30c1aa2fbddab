/**
 * A node: one host on one socket, stepped by the main loop in real time and judged before anything leaves (IronFleet,
 * SOSP 2015, section 3.5). The judge is handed in: this layer knows no protocol.
 */
import type { Codec } from '../network/codec/codec.js';
import type { NetworkCounters } from '../network/counters.js';
import { openTransport, type Transport } from '../network/transport.js';
import type { Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { DooredTransport, type DoorListener, type LocalDoor } from './doors.js';
import type { Host } from './host.js';
import { Journal } from './journal/journal.js';
import { type LoopTime, MainLoop, type ReleaseGate, type StepJudge, type Understudy } from './main-loop.js';
import { realTime } from './real-time.js';
import { PhasedStepIo } from './step/phased-step-io.js';
import type { StepRecord } from './step/step-io.js';

export type { LocalDoor } from './doors.js';

/** What runs on a node's socket. `M` messages, `W` the host's action records. */
export interface HostParts<M, W> {
  readonly host: Host<M, W>;
  /** Where the node listens, and its identity in the cluster. */
  readonly me: EndPoint;
  readonly codec: Codec<M>;
  /** `Right` lets a step's packets leave. */
  readonly judge: StepJudge<W>;
  /** Whether the host's ghost records are kept for the judge. */
  readonly ghost: boolean;
  /** Writes each step that passed to a lasting journal (`LoopParts.keep`). */
  readonly keep?: ((record: StepRecord<W>) => void) | undefined;
  /** `LoopParts.gate`. */
  readonly gate?: ReleaseGate | undefined;
  /** Its clock and its timers; by default the clock begins with the process. */
  readonly time?: LoopTime | undefined;
  /** Steps that the journal keeps, for the trace of a violation. */
  readonly journalStepsMax: number;
  /** Bytes of messages that it keeps; always the last step. */
  readonly journalBytesMax: number;
  /** `LoopParts.understudy`. */
  readonly understudy?: Understudy<M, W> | undefined;
  /** `LoopParts.onViolation`. */
  readonly onViolation: (violation: Violation, record: StepRecord<W> | undefined) => void;
}

/** What a node is made of. */
export interface NodeParts<M, W> extends HostParts<M, W> {
  /** What datagrams of the cluster carry (`wireName`). */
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
  readonly #doors: DooredTransport<M>;

  /** Takes over `transport` and begins to step. */
  constructor(parts: HostParts<M, W> | NodeParts<M, W>, transport: Transport<M>) {
    this.me = parts.me;
    this.journal = new Journal(parts.journalStepsMax, parts.journalBytesMax);
    this.#transport = transport;
    this.#doors = new DooredTransport(transport, process.nextTick);
    const { inbox } = transport;
    const { me, codec, ghost, time = realTime } = parts;
    this.#loop = new MainLoop({
      host: parts.host,
      io: new PhasedStepIo<M, W>({ me, inbox, codec, ghost, nowMs: time.nowMs }),
      transport: this.#doors,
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

  /** Whether it takes no further step. */
  get stopped(): boolean {
    return this.#loop.stopped;
  }

  /** Steps that were begun. */
  get steps(): number {
    return this.#loop.steps;
  }

  /** Asks for a step: the host has something to do that it was not woken for. */
  wake(): void {
    this.#loop.wake();
  }

  /** What the network side counted; changes while the node runs. */
  get counters(): Readonly<NetworkCounters> {
    return this.#transport.counters;
  }

  /**
   * Opens a door for `client`, an end point on which the process listens itself, so that nobody else has it. What steps
   * send to it goes to `listener`, after the step.
   */
  openDoor(client: EndPoint, listener: DoorListener): LocalDoor<M> {
    return this.#doors.open(client, listener, this.#loop.wake);
  }

  /**
   * Takes no further step, and so sends nothing more. The socket stays open, so that nobody else takes the node's place
   * yet.
   */
  halt(): void {
    this.#loop.stop();
    this.#transport.silence();
  }

  /** Halts and gives the address free. May be called again. */
  async close(): Promise<void> {
    this.halt();
    await this.#transport.close();
  }
}

/**
 * Opens a socket and starts a node that need not ask who takes part. `Left` says in one sentence why it cannot listen.
 */
export const startNode = async <M, W>(parts: NodeParts<M, W>): Promise<E.Either<string, RunningNode<M, W>>> => {
  const transport = await openTransport({
    bind: parts.me,
    clusterName: parts.clusterName,
    codec: parts.codec,
    datagramBytesMax: parts.datagramBytesMax,
    inboxMessagesMax: parts.inboxMessagesMax,
    // Grows from one incarnation to the next, by more than a node can chunk in between.
    messageIdBase: Date.now() * 16,
    nowMs: realTime.nowMs,
  });
  return E.isLeft(transport) ? transport : E.right(new RunningNode(parts, transport.right));
};
