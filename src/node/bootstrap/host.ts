/**
 * The imperative host of the bootstrap (IronFleet, SOSP 2015, section 3.4). It is written from README.md, independently
 * of the protocol.
 */
import type { Host } from '../../host/host.js';
import type { StepIo } from '../../host/step/step-io.js';
import { equalBytes } from '../../spec/bytes.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { add } from '../../spec/nat.js';
import type { Packet } from '../../spec/packet.js';
import { type BootstrapConstants, differingSettings, digestOfSettings } from './constants.js';
import type { BootstrapMessage, BootstrapRecord, Message, Understudy } from './messages.js';

/** An action that the host reports to the judge. */
export type BootstrapAction =
  /**
   * `index` is the consumed packet's position in the step, from 0. `drawn` is the random number generated for it, or
   * null. `understudy` is the status reported in reply to an `inquire`.
   */
  | {
      readonly action: 'process';
      readonly index: number;
      readonly drawn: number | null;
      readonly understudy?: Understudy;
    }
  | { readonly action: 'found'; readonly drawn: number }
  | { readonly action: 'begin' }
  | { readonly action: 'ask' };

/** An answer from a member that has no bootstrap record: its incarnation ID and supported wire versions. */
export interface EmptyAnswer {
  readonly life: number;
  readonly oldest: number;
  readonly newest: number;
}

/** Why a member cannot join. `by` is the index of the member that caused the refusal. */
export interface Refusal {
  readonly reason: 'FORGOTTEN' | 'DIFFERENT_TERMS' | 'OTHER_WIRE';
  readonly by: number;
}

type Io = StepIo<BootstrapMessage, BootstrapAction>;

/** The parts of a member's state that change. */
type Component =
  | 'question'
  | 'answered'
  | 'asked'
  | 'heard'
  | 'found'
  | 'birth'
  | 'joined'
  | 'begun'
  | 'refused'
  | 'different'
  | 'nextAskMs';

const receiveMax = 64;

/** The index of the founder, the only member that may create the bootstrap record. */
const founder = 0;

/**
 * The host of one member. Callers may read its state, but must not change it. Lists are replaced instead of mutated, so
 * a saved reference is a snapshot. A member's own entry in the per-peer lists never changes.
 */
export class BootstrapHost implements Host<BootstrapMessage, BootstrapAction> {
  readonly life: number;
  /** Used only in status replies. */
  understudy: Understudy | null = null;
  question: number;
  answered = 0;
  asked: readonly number[];
  heard: readonly (EmptyAnswer | null)[];
  found: readonly number[] | null = null;
  birth: BootstrapRecord | null;
  joined: readonly boolean[];
  /** Whether the host of the system may run. */
  begun = false;
  refused: Refusal | null = null;
  different: readonly (readonly string[])[];
  nextAskMs = 0;

  readonly #constants: BootstrapConstants;
  readonly #digest: Uint8Array;
  readonly #me: number;
  readonly #indices: ReadonlyMap<EndPoint, number>;
  /** The other members, ascending by index. */
  readonly #others: readonly EndPoint[];
  readonly #draw: () => number;

  /**
   * `draw` must return a fresh random number from 1 to 2^53 - 1. Throws if `me` is not a member, or if a member is
   * listed twice.
   */
  constructor(constants: BootstrapConstants, me: EndPoint, draw: () => number) {
    const { members } = constants;
    this.#indices = new Map(members.map((member, i) => [member, i]));
    const twice = members.find((member, i) => this.#indices.get(member) !== i);
    if (twice !== undefined) throw new Error(`${twice} appears twice in the member list`);
    const index = this.#indices.get(me);
    if (index === undefined) throw new Error(`${me} is not a member of this cluster`);
    this.#constants = constants;
    this.#digest = digestOfSettings(constants.terms);
    this.#me = index;
    this.#others = members.filter((member) => member !== me);
    this.#draw = draw;
    this.life = constants.life;
    this.birth = constants.birth;
    this.question = constants.question;
    this.asked = members.map(() => 0);
    this.heard = members.map(() => null);
    this.joined = members.map(() => false);
    this.different = members.map(() => []);
  }

  /** The indices of the members that this member is waiting for, ascending. Empty once `begun` is set. */
  get missing(): readonly number[] {
    if (this.begun) return [];
    const isMissing = (i: number): boolean => (this.birth === null ? this.heard[i] === null : this.joined[i] === false);
    return [...this.heard.keys()].filter((i) => i !== this.#me && isMissing(i));
  }

  /** One macro step: processes the received packets, then runs the actions that are due. */
  next(io: Io): void {
    const packets = io.receiveAll(receiveMax);
    const now = io.clock();
    for (const [index, packet] of packets.entries()) this.#process(io, packet, index);
    // The founder of a single-node cluster needs no answers, so it completes both rounds here.
    for (let wire = this.#foundable(); wire !== null; wire = this.#foundable()) this.#found(io, wire);
    if (this.birth !== null && !this.begun && this.#isQuorum()) {
      io.record({ action: 'begin' });
      this.#change(io, { begun: true });
    }
    if (this.#isAsking() && now >= this.nextAskMs) this.#ask(io, now);
  }

  /** A member that has started or been refused sleeps until a packet arrives. */
  wakeAtMs(): number {
    return this.#isAsking() ? this.nextAskMs : Number.POSITIVE_INFINITY;
  }

  #isAsking(): boolean {
    return !this.begun && this.refused === null;
  }

  /** Whether a majority, including this member, is known to hold the bootstrap record. */
  #isQuorum(): boolean {
    return 1 + this.joined.filter((has) => has).length > this.joined.length / 2;
  }

  #isUndecided(): boolean {
    return this.birth === null && this.refused === null;
  }

  #process(io: Io, { source, message }: Packet<BootstrapMessage>, index: number): void {
    const i = this.#indices.get(source);
    const drawn = message.tag === 'ask' && i === founder && this.#mustAskAnew(message) ? this.#draw() : null;
    const told = message.tag === 'inquire' && this.understudy !== null ? { understudy: this.understudy } : {};
    io.record({ action: 'process', index, drawn, ...told });
    if (message.tag === 'inquire') this.#onInquire(io, source, message);
    else if (i === undefined || i === this.#me) return;
    else if (message.tag === 'ask') this.#onAsk(io, source, i, message, drawn);
    else if (message.tag === 'answer') this.#onAnswer(io, i, message);
    else if (message.tag === 'differ') this.#onDiffer(io, source, i, message);
  }

  /** Whether this member is about to give its first empty answer to this question from the founder. */
  #mustAskAnew({ question, terms }: Message<'ask'>): boolean {
    const hasNothing = this.#isUndecided() && !this.#constants.forgotten;
    const answersNothing = this.#me !== founder && hasNothing && equalBytes(terms, this.#digest);
    return answersNothing && question !== this.answered;
  }

  #onAsk(io: Io, asker: EndPoint, i: number, { question, terms }: Message<'ask'>, drawn: number | null): void {
    if (!equalBytes(terms, this.#digest)) {
      this.#sendDiffer(io, asker, false);
      return;
    }
    if (this.different[i]?.length !== 0) this.#change(io, { different: this.different.with(i, []) });
    // Stay silent, or the founder would count an incarnation that can never join.
    if (this.refused !== null) return;
    // An empty answer would hide the lost state, and could let the founder bootstrap a second cluster.
    if (this.birth === null && this.#constants.forgotten) return;
    if (drawn !== null) {
      this.#change(io, { answered: question });
      // The founder relies on this empty answer, so a delayed answer with an older record must no longer count.
      this.#askAnew(io, drawn);
    }
    this.#change(io, { asked: this.asked.with(i, question) });
    this.#sendAnswer(io, asker, question);
  }

  #onAnswer(io: Io, i: number, { question, life, oldest, newest, birth }: Message<'answer'>): void {
    if (question !== this.question || this.refused !== null) return;
    if (this.birth !== null) {
      if (birth?.id === this.birth.id) this.#change(io, { joined: this.joined.with(i, true) });
      return;
    }
    if (birth === null) {
      const heard = { life, oldest, newest };
      if (newestCommon([this.#constants, heard]) !== null) this.#change(io, { heard: this.heard.with(i, heard) });
    } else if (birth.lives[this.#me] !== this.life && !this.#constants.returns) {
      this.#change(io, { refused: { reason: 'FORGOTTEN', by: i } });
    } else if (birth.wire < this.#constants.oldest || birth.wire > this.#constants.newest) {
      this.#change(io, { refused: { reason: 'OTHER_WIRE', by: i } });
    } else {
      const own = { id: birth.id, lives: [...birth.lives], wire: birth.wire };
      this.#change(io, { birth: own, joined: this.joined.with(i, true), nextAskMs: 0 });
    }
  }

  #onDiffer(io: Io, sender: EndPoint, i: number, { terms, binding, returned }: Message<'differ'>): void {
    const names = differingSettings(this.#constants.terms, terms);
    this.#change(io, { different: this.different.with(i, names) });
    const isMajority = this.different.filter((of) => of.length > 0).length > this.#constants.members.length / 2;
    if (names.length > 0 && (binding || isMajority) && this.#isUndecided()) {
      this.#change(io, { refused: { reason: 'DIFFERENT_TERMS', by: i } });
    }
    if (!returned) this.#sendDiffer(io, sender, true);
  }

  #onInquire(io: Io, asker: EndPoint, { question }: Message<'inquire'>): void {
    io.send(asker, {
      tag: 'condition',
      question,
      birth: this.begun ? (this.birth?.id ?? 0) : 0,
      terms: this.#digest,
      missing: this.missing,
      understudy: this.understudy,
    });
  }

  /** The wire version to bootstrap with, or null if `found` is not enabled. */
  #foundable(): number | null {
    if (this.#me !== founder || !this.#isUndecided() || this.#constants.forgotten) return null;
    if (this.missing.length > 0) return null;
    return newestCommon([this.#constants, ...this.heard.filter((heard) => heard !== null)]);
  }

  #found(io: Io, wire: number): void {
    const drawn = this.#draw();
    io.record({ action: 'found', drawn });
    const lives = this.heard.map((heard) => heard?.life ?? this.life);
    if (this.found === null || lives.some((life, i) => life !== this.found?.[i])) {
      // Bootstrap only after two rounds in a row report the same incarnation IDs. All of them then existed before the
      // second round began, so a surviving member of an older cluster would have reported it.
      this.#change(io, { found: lives });
      this.#askAnew(io, drawn);
      return;
    }
    this.#change(io, { birth: { id: drawn, lives, wire }, nextAskMs: 0 });
    for (const [i, question] of this.asked.entries()) {
      if (question !== 0) this.#sendAnswer(io, this.#constants.members[i] as EndPoint, question);
    }
  }

  #ask(io: Io, now: number): void {
    io.record({ action: 'ask' });
    io.broadcast(this.#others, { tag: 'ask', question: this.question, life: this.life, terms: this.#digest });
    this.#change(io, { nextAskMs: add(now, this.#constants.askPeriodMs) });
  }

  #askAnew(io: Io, drawn: number): void {
    this.#change(io, { question: drawn, heard: this.heard.map(() => null), nextAskMs: 0 });
  }

  #sendAnswer(io: Io, asker: EndPoint, question: number): void {
    const { oldest, newest } = this.#constants;
    io.send(asker, { tag: 'answer', question, life: this.life, oldest, newest, birth: this.birth });
  }

  #sendDiffer(io: Io, target: EndPoint, returned: boolean): void {
    const binding = this.birth !== null;
    io.send(target, { tag: 'differ', terms: this.#constants.terms, binding, returned });
  }

  /** Applies the changes, and declares them to the judge. */
  #change(io: Io, changes: Partial<Pick<BootstrapHost, Component>>): void {
    Object.assign(this, changes);
    for (const component in changes) io.touch(component);
  }
}

/** The highest wire version that all support, or null. */
const newestCommon = (all: readonly Pick<EmptyAnswer, 'oldest' | 'newest'>[]): number | null => {
  const newest = Math.min(...all.map((one) => one.newest));
  return all.every(({ oldest }) => oldest <= newest) ? newest : null;
};
