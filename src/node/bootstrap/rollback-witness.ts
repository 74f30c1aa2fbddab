/**
 * Members remember each other's write-ahead log (WAL) positions, so that a node can detect that its data directory was
 * replaced by an older copy (docs/adr/0037-storage-that-went-back-in-time.md). A member in this role is a "witness".
 *
 * A node reports only positions that are already durable, and only the node itself decides that it was rolled back. A
 * lost, late or duplicated message can therefore delay that verdict, but never cause a wrong one.
 */
import type { LoopTime } from '../../host/main-loop.js';
import { codecOf } from '../../network/codec/message-codec.js';
import { schema } from '../../network/codec/schema.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { ControlTransport } from './control-channel.js';

/** A position in the WAL of an incarnation. */
export interface WalPosition {
  /** Counts the processes that have written to the WAL, from 1. */
  readonly start: number;
  /** The last step of that process; 0 before its first. */
  readonly step: number;
}

/** A progress mark: a WAL position that was durable, together with the identity of its writer. */
export interface ProgressMark extends WalPosition {
  /** The cluster ID. */
  readonly birth: number;
  /** The incarnation ID. */
  readonly life: number;
  /** A random ID of the process. `start` does not identify it, because a rolled-back node reuses that number. */
  readonly run: number;
}

/** The progress that a durable node reports about itself. */
export interface OwnProgress {
  readonly life: number;
  readonly run: number;
  /** Where the WAL ended when this process opened it. */
  readonly recovered: WalPosition;
  /** The latest durable position of this process; null until it has begun to write. */
  readonly reached: ProgressMark | null;
}

/** The message for reports, questions and answers alike. Builds that do not know it drop it, and so count as silent. */
export interface WitnessMessage {
  /** Distinguishes this message from the others on the control channel. */
  readonly magic: string;
  /** Null for an in-memory node. */
  readonly own: OwnProgress | null;
  /** Whether the sender still needs an answer from the receiver. */
  readonly asks: boolean;
  /** The `run` that this message answers, or 0. */
  readonly answers: number;
  /** In an answer: the highest position that the sender remembers for the receiver's incarnation. */
  readonly remembered: ProgressMark | null;
}

const magic = 'witness';

/** The wire schema of the message. */
export const witnessSchema = schema<WitnessMessage>((S) => {
  const mark = S.nullable(S.struct<ProgressMark>({ birth: S.nat, life: S.nat, run: S.nat, start: S.nat, step: S.nat }));
  const recovered = S.struct<WalPosition>({ start: S.nat, step: S.nat });
  return S.struct<WitnessMessage>({
    magic: S.text(magic.length),
    own: S.nullable(S.struct<OwnProgress>({ life: S.nat, run: S.nat, recovered, reached: mark })),
    asks: S.boolean,
    answers: S.nat,
    remembered: mark,
  });
});

const codec = codecOf(witnessSchema);

/** The witness message in `bytes`; `undefined` for any other message. */
export const witnessMessageIn = (bytes: Uint8Array): WitnessMessage | undefined => {
  const decoded = codec.decode(bytes);
  return E.isRight(decoded) && decoded.right.magic === magic ? decoded.right : undefined;
};

/** Whether `a` is later than `b`. */
export const isAhead = (a: WalPosition, b: WalPosition): boolean =>
  a.start > b.start || (a.start === b.start && a.step > b.step);

/** Whether the storage of the process `own` has lost the position `mark`, which was once durable. */
const showsLoss = (mark: ProgressMark, own: OwnProgress): boolean =>
  mark.life === own.life && isAhead(mark, (mark.run === own.run ? own.reached : null) ?? own.recovered);

/** The highest mark of each incarnation of the other members. A `Map` will do for an in-memory node. */
export interface WitnessMemory {
  get(life: number): ProgressMark | undefined;
  set(life: number, mark: ProgressMark): void;
}

/** A peer's proof that this node's storage went back in time. */
export interface RollbackEvidence {
  readonly witness: EndPoint;
  readonly mark: ProgressMark;
}

/** Makes a check wait for silent peers without a limit. */
export interface StrictCheck {
  /** Whether this peer may have seen later progress. */
  readonly needs: (peer: EndPoint) => boolean;
  /** Called when only these peers delay the check any more, and whenever they change. */
  readonly onSilent: (peers: readonly EndPoint[]) => void;
}

/** What a `Witness` needs. */
export interface WitnessParts {
  readonly transport: Pick<ControlTransport, 'me' | 'sendAside'>;
  /** The nodes in the cluster configuration. */
  readonly contacts: readonly EndPoint[];
  readonly time: Pick<LoopTime, 'nowMs' | 'at'>;
  /** The time between two reports, and between two questions of a check; 100 by default. */
  readonly periodMs?: number;
}

const periodMsDefault = 100;

/**
 * How many periods a check waits for silent peers. A deadline in milliseconds could expire while this process is
 * stalled, before it has read the replies.
 */
const checkPeriods = 20;

/** All peers get a report at this interval, because the last report may have been lost. */
const repeatPeriods = 10;

/** Answers the peers' rollback checks, and checks and reports this node's own progress. */
export class Witness {
  /** The members as the system knows them, which the configuration may not list. */
  members: () => readonly EndPoint[] = () => [];
  /** Called if the evidence arrives after the check has ended. The node must stop at once. */
  onLateEvidence: (evidence: RollbackEvidence) => void = () => undefined;
  readonly #parts: WitnessParts;
  /**
   * Absent before `start` and after `stop`, and the witness then answers no peer. An answer that lacked the stored
   * marks would let a rolled-back peer pass its check.
   */
  #memory: WitnessMemory | undefined;
  #own: OwnProgress | undefined;
  #onChecked: ((evidence: RollbackEvidence | undefined) => void) | undefined;
  #strict: StrictCheck | undefined;
  #silent: readonly EndPoint[] = [];
  #peers: readonly EndPoint[] = [];
  readonly #answered = new Set<EndPoint>();
  #reported: ProgressMark | null = null;
  #periods = 0;
  #cancel: () => void = () => undefined;

  constructor(parts: WitnessParts) {
    this.#parts = parts;
  }

  /** Starts answering peers. */
  start(memory: WitnessMemory): void {
    this.#memory = memory;
  }

  stop(): void {
    this.#memory = undefined;
    this.#own = undefined;
    this.#cancel();
  }

  /**
   * Asks every peer what it remembers of `own`, and reports `own.reached` from now on. Calls `done` once: with
   * evidence, or after all peers have answered, or, unless `strict` needs a silent one, after a bounded wait. Silent
   * peers are still asked afterwards.
   */
  check(own: OwnProgress, done: (evidence: RollbackEvidence | undefined) => void, strict?: StrictCheck): void {
    this.#cancel();
    this.#strict = strict;
    this.#own = own;
    this.#onChecked = done;
    this.#answered.clear();
    this.#periods = 0;
    this.#tick();
  }

  /** Reports to all peers now. A new process does so before its first vote. */
  report(): void {
    this.#reported = this.#own?.reached ?? null;
    if (this.#own !== undefined) for (const peer of this.#peers) this.#send(peer, null);
  }

  /** Handles a control channel message. Returns `false` if it is not a witness message. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const message = witnessMessageIn(bytes);
    if (message === undefined) return false;
    if (!this.#peers.includes(source)) this.#findPeers();
    if (this.#memory === undefined || !this.#peers.includes(source)) return true;
    const peer = message.own;
    const isPeerBehind = peer !== null && this.#note(this.#memory, peer);
    const own = this.#own;
    // A peer that runs on rolled-back storage must learn of it before this node forms a quorum with it.
    if (own !== undefined && message.answers === own.run && !isPeerBehind) this.#answered.add(source);
    if (message.asks || isPeerBehind) this.#send(source, peer);
    if (own === undefined) return true;
    const mark = message.remembered;
    if (mark !== null && showsLoss(mark, own)) this.#convict({ witness: source, mark });
    else if (this.#allAnswered) this.#endCheck();
    return true;
  }

  /** Remembers a peer's progress. Returns whether the peer lacks something that it reported earlier. */
  #note(memory: WitnessMemory, peer: OwnProgress): boolean {
    const known = memory.get(peer.life);
    // Do not overwrite the mark that proves a rollback. If the peer keeps running, it soon reports positions above the
    // ones that it lost.
    if (known !== undefined && showsLoss(known, peer)) return true;
    const { reached } = peer;
    if (reached !== null && (known === undefined || isAhead(reached, known))) memory.set(peer.life, reached);
    return false;
  }

  #convict(evidence: RollbackEvidence): void {
    const done = this.#onChecked ?? this.onLateEvidence;
    this.#onChecked = undefined;
    this.#own = undefined;
    this.#cancel();
    done(evidence);
  }

  #endCheck(): void {
    const done = this.#onChecked;
    this.#onChecked = undefined;
    done?.(undefined);
  }

  get #allAnswered(): boolean {
    return this.#peers.every((peer) => this.#answered.has(peer));
  }

  #tick(): void {
    const { time, periodMs = periodMsDefault } = this.#parts;
    const own = this.#own;
    if (own === undefined) return;
    this.#cancel = time.at(time.nowMs() + periodMs, () => this.#tick());
    this.#findPeers();
    const repeats = this.#periods % repeatPeriods === 0;
    const hasAdvanced = own.reached !== this.#reported;
    this.#reported = own.reached;
    const isChecking = this.#onChecked !== undefined;
    for (const peer of this.#peers)
      if (repeats || (this.#answered.has(peer) ? hasAdvanced : isChecking)) this.#send(peer, null);
    if ((this.#periods++ >= checkPeriods && !this.#awaitsNeeded()) || this.#allAnswered) this.#endCheck();
  }

  #awaitsNeeded(): boolean {
    const strict = this.#strict;
    if (strict === undefined || this.#onChecked === undefined) return false;
    const silent = this.#peers.filter((peer) => !this.#answered.has(peer) && strict.needs(peer));
    if (silent.length > 0 && String(silent) !== String(this.#silent)) strict.onSilent(silent);
    this.#silent = silent;
    return silent.length > 0;
  }

  #findPeers(): void {
    const { contacts, transport } = this.#parts;
    this.#peers = [...new Set([...contacts, ...this.members()])].filter((peer) => peer !== transport.me);
  }

  #send(target: EndPoint, question: OwnProgress | null): void {
    const own = this.#own ?? null;
    const message: WitnessMessage = {
      magic,
      own,
      asks: own !== null && !this.#answered.has(target),
      answers: question?.run ?? 0,
      remembered: (question && this.#memory?.get(question.life)) ?? null,
    };
    this.#parts.transport.sendAside(target, codec.encode(message));
  }
}
