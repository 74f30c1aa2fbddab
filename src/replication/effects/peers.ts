/** What the nodes of a service tell each other beside the log: which code they have, and that they are busy. */
import { codecOf } from '../../network/codec/message-codec.js';
import { schema, type TypeOf } from '../../network/codec/schema.js';
import { abortCauses } from '../../refinement/call-limiter.js';
import type { ServicePorts } from '../../refinement/service-control.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { type Blocking, BlockingCalls, blockingMsMin } from './blocking-calls.js';
import type { Crash } from './service-runner.js';

/** Identifies this message on the control channel. */
const magic = 'evaluator';

const nameLengthMax = 256;

const announcementSchema = schema((S) =>
  S.struct({
    magic: S.text(magic.length),
    birth: S.nat,
    build: S.nat,
    /** Whether the sender is a voting member that has caught up, and whose code can run the data. */
    isReady: S.boolean,
    /** For how long a call may keep the sender from taking steps, or 0. It replaces the sender's earlier figure. */
    busyMs: S.nat,
    /** The call that has just blocked the sender. Its successor may be about to run it. */
    blocking: S.nullable(S.struct<Blocking>({ name: S.text(nameLengthMax), ms: S.nat })),
    /** The call that has just ended the sender's last process. Each successor would otherwise run it too. */
    crash: S.nullable(
      S.struct<Crash>({ key: S.text(nameLengthMax), name: S.text(nameLengthMax), cause: S.literal(...abortCauses) }),
    ),
  }),
);
export const announcementCodec = codecOf(announcementSchema);
type Announcement = TypeOf<typeof announcementSchema>;
type Note = Pick<Announcement, 'busyMs' | 'blocking'>;

const idle: Note = { busyMs: 0, blocking: null };

/** A tick is 100 ms on a real node. */
const ticks = { announce: 5, fresh: 15, silent: 50, crash: 300 } as const;

/** The time between two busy notes, and how long each one postpones an election. */
const busyMs = { period: 100, lasts: 500 } as const;

/** An announcement that postpones an election for `ms`. */
interface BusyNote {
  readonly ms: number;
  readonly bytes: Uint8Array;
}

interface RunningCall {
  readonly name: string;
  /** The note of a call that is known to block. */
  readonly note: BusyNote | undefined;
  /** When it last could send a note. */
  seenMs: number;
  /** Its longest silence so far. */
  silentMs: number;
}

type Ports = Pick<
  ServicePorts<never>,
  'me' | 'birth' | 'build' | 'limiter' | 'timers' | 'sendAside' | 'flush' | 'noteBusy'
>;

export class Peers {
  readonly #ports: Ports;
  readonly #received = new Map<EndPoint, Announcement & { readonly tick: number }>();
  #peers: readonly EndPoint[] = [];
  #isReady = false;
  #tick = 0;
  #nextNoteMs = 0;
  #busyUntilMs = 0;
  readonly #blocking = new BlockingCalls();
  #call: RunningCall | undefined;
  #usualNote: BusyNote;

  readonly #crash: Crash | null;
  readonly #onCrash: (crash: Crash) => void;

  constructor(ports: Ports, onCrash: (crash: Crash) => void) {
    const { call, cause } = ports.limiter?.lastCrash ?? {};
    this.#ports = ports;
    this.#onCrash = onCrash;
    this.#crash = call && cause && call.key.length <= nameLengthMax ? { key: call.key, name: call.name, cause } : null;
    this.#usualNote = this.#noteFor(busyMs.lasts);
    if (this.#crash !== null) onCrash(this.#crash);
  }

  /** Whether this node or a peer has just been busy, so that links take longer to execute. */
  get isAnyBusy(): boolean {
    return this.#ports.timers.nowMs() < this.#busyUntilMs;
  }

  /** `peers` are the other members, and the nodes that are being added. */
  tick(peers: readonly EndPoint[], isReady: boolean): void {
    const isDue = this.#tick++ % ticks.announce === 0 || isReady !== this.#isReady;
    this.#peers = peers;
    this.#isReady = isReady;
    for (const peer of this.#received.keys()) if (!peers.includes(peer)) this.#received.delete(peer);
    if (!isDue) return;
    this.#usualNote = this.#noteFor(busyMs.lasts);
    this.#announce(peers);
  }

  /** Returns `false` if the message is not an announcement. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const decoded = announcementCodec.decode(bytes);
    if (E.isLeft(decoded) || decoded.right.magic !== magic) return false;
    if (decoded.right.birth !== this.#ports.birth || !this.#peers.includes(source)) return true;
    const isNew = this.#fresh(source)?.build !== decoded.right.build;
    this.#received.set(source, { ...decoded.right, tick: this.#tick });
    if (decoded.right.busyMs > 0) this.#noteBusy(source, decoded.right.busyMs);
    if (decoded.right.blocking !== null) this.#blocking.note(decoded.right.blocking);
    if (decoded.right.crash !== null) this.#onCrash(decoded.right.crash);
    if (isNew) this.#announce([source]);
    return true;
  }

  /**
   * Call it during a long call. A leader that computes sends no heartbeats. Without these notes it would be deposed,
   * and so would each successor that got the same request. It interrupts that call, so it must encode nothing.
   */
  busy(): void {
    const nowMs = this.#ports.timers.nowMs();
    const call = this.#call;
    if (call !== undefined) {
      call.silentMs = Math.max(call.silentMs, nowMs - call.seenMs);
      call.seenMs = nowMs;
    }
    if (nowMs >= this.#nextNoteMs) this.#sendNote(call?.note ?? this.#usualNote);
  }

  /** Runs `work`, which calls the user's function `name`. */
  during<A>(name: string, work: () => A): A {
    const waitMs = this.#blocking.waitMsFor(name);
    const note = waitMs > 0 ? this.#noteFor(waitMs) : undefined;
    const call = { name, note, seenMs: this.#ports.timers.nowMs(), silentMs: 0 };
    if (note !== undefined) this.#sendNote(note);
    this.#call = call;
    try {
      return work();
    } finally {
      this.endCall();
    }
  }

  /** Call it if an abort has ended `during` itself, because no `finally` runs then. */
  endCall(): void {
    if (this.#call === undefined) return;
    const { name, note, seenMs, silentMs } = this.#call;
    this.#call = undefined;
    const ms = Math.ceil(Math.max(silentMs, this.#ports.timers.nowMs() - seenMs));
    this.#blocking.note({ name, ms });
    const blocking = ms >= blockingMsMin && name.length <= nameLengthMax ? { name, ms } : null;
    if (blocking !== null || note !== undefined) this.#sendNote(this.#noteFor(busyMs.lasts, blocking));
  }

  /** The peers that could lead now. With `build`, only those that have it. */
  ready(build?: number): readonly EndPoint[] {
    return this.#peers.filter((peer) => {
      const announced = this.#fresh(peer);
      return announced?.isReady === true && (build === undefined || announced.build === build);
    });
  }

  /** The peers that have other code than this node, or do not answer. */
  get differing(): readonly EndPoint[] {
    return this.#peers.filter((peer) => this.#fresh(peer)?.build !== this.#ports.build.id);
  }

  /** Whether a restart would have ended by now. */
  isSilent(peer: EndPoint): boolean {
    return this.#tick - (this.#received.get(peer)?.tick ?? 0) > ticks.silent;
  }

  /** Whether `peer` has announced anything lately. */
  answers(peer: EndPoint): boolean {
    return this.#fresh(peer) !== undefined;
  }

  #fresh(peer: EndPoint): Announcement | undefined {
    const announced = this.#received.get(peer);
    return announced !== undefined && this.#tick - announced.tick <= ticks.fresh ? announced : undefined;
  }

  #noteFor(ms: number, blocking: Blocking | null = null): BusyNote {
    return { ms, bytes: this.#encoded({ busyMs: ms, blocking }) };
  }

  #sendNote({ ms, bytes }: BusyNote): void {
    const { me, timers, flush } = this.#ports;
    this.#nextNoteMs = timers.nowMs() + busyMs.period;
    this.#noteBusy(me, ms);
    this.#announce(this.#peers, bytes);
    flush();
  }

  #noteBusy(node: EndPoint, ms: number): void {
    this.#busyUntilMs = this.#ports.timers.nowMs() + ms;
    this.#ports.noteBusy(node, ms);
  }

  #encoded(note: Note): Uint8Array {
    const { birth, build } = this.#ports;
    const crash = this.#tick < ticks.crash ? this.#crash : null;
    return announcementCodec.encode({ magic, birth, build: build.id, isReady: this.#isReady, ...note, crash });
  }

  #announce(targets: readonly EndPoint[], bytes: Uint8Array = this.#encoded(idle)): void {
    for (const target of targets) this.#ports.sendAside(target, bytes);
  }
}
