/**
 * A member of a cluster as it finds out what it takes part in: imperative, in step with the clock (IronFleet, SOSP
 * 2015, section 3.4). It is written from README.md alone.
 */
import type { Host } from '../host/host.js';
import type { StepIo } from '../host/step/step-io.js';
import { equalBytes } from '../spec/bytes.js';
import type { EndPoint } from '../spec/endpoint.js';
import { add } from '../spec/nat.js';
import type { Packet } from '../spec/packet.js';
import { type BirthConstants, differingTerms, digestOfTerms } from './constants.js';
import type { Birth, BirthMessage, Message, Understudy } from './messages.js';

/** What a member did, for the judge. */
export type BirthAction =
  /**
   * `index` says which packet of the step it consumed, from 0; `drawn` is null where no number was drawn for it, and
   * `understudy` what it told of the node, if it was asked.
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

/** A member that answered "nothing": its life, and the versions of the wire that it can speak. */
export interface Heard {
  readonly life: number;
  readonly oldest: number;
  readonly newest: number;
}

/** Why a member cannot take part, and the index of who told it. */
export interface Refusal {
  readonly reason: 'FORGOTTEN' | 'DIFFERENT_TERMS' | 'OTHER_WIRE';
  readonly by: number;
}

type Io = StepIo<BirthMessage, BirthAction>;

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

/** The founder's index. */
const founder = 0;

/**
 * The host of one member. Others may look at its state, and must not change it. Lists are replaced and never written
 * into, so that who keeps one keeps what it was. In a list by index, this member's own place stays as it was at first.
 */
export class BirthHost implements Host<BirthMessage, BirthAction> {
  readonly life: number;
  /** Told to who asks how the node is; nothing else rests on it. */
  understudy: Understudy | null = null;
  question: number;
  answered = 0;
  asked: readonly number[];
  heard: readonly (Heard | null)[];
  found: readonly number[] | null = null;
  birth: Birth | null;
  joined: readonly boolean[];
  /** Whether the host of the system may run. */
  begun = false;
  refused: Refusal | null = null;
  different: readonly (readonly string[])[];
  nextAskMs = 0;

  readonly #constants: BirthConstants;
  readonly #digest: Uint8Array;
  readonly #me: number;
  readonly #indices: ReadonlyMap<EndPoint, number>;
  /** The other members, ascending by index. */
  readonly #others: readonly EndPoint[];
  readonly #draw: () => number;

  /**
   * The member at `me` as it starts without state. `draw` returns a random number from 1 to 2^53 - 1 that it never
   * returned before. Throws where `me` is no member, or a member is named twice.
   */
  constructor(constants: BirthConstants, me: EndPoint, draw: () => number) {
    const { members } = constants;
    this.#indices = new Map(members.map((member, i) => [member, i]));
    const twice = members.find((member, i) => this.#indices.get(member) !== i);
    if (twice !== undefined) throw new Error(`${twice} appears twice in the member list`);
    const index = this.#indices.get(me);
    if (index === undefined) throw new Error(`${me} is not a member of this cluster`);
    this.#constants = constants;
    this.#digest = digestOfTerms(constants.terms);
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

  /** The other members that this one waits for: indices, ascending. Empty once it has begun. */
  get missing(): readonly number[] {
    if (this.begun) return [];
    const isMissing = (i: number): boolean => (this.birth === null ? this.heard[i] === null : this.joined[i] === false);
    return [...this.heard.keys()].filter((i) => i !== this.#me && isMissing(i));
  }

  /** One macro step: takes what came, then does what is due. */
  next(io: Io): void {
    const packets = io.receiveAll(receiveMax);
    const now = io.clock();
    for (const [index, packet] of packets.entries()) this.#process(io, packet, index);
    // A founder without other members has heard them all at once, and goes through both rounds here.
    for (let wire = this.#foundable(); wire !== null; wire = this.#foundable()) this.#found(io, wire);
    if (this.birth !== null && !this.begun && this.#isQuorum()) {
      io.record({ action: 'begin' });
      this.#change(io, { begun: true });
    }
    if (this.#isAsking() && now >= this.nextAskMs) this.#ask(io, now);
  }

  /** A member that has begun, or cannot, sleeps until a packet comes. */
  wakeAtMs(): number {
    return this.#isAsking() ? this.nextAskMs : Number.POSITIVE_INFINITY;
  }

  #isAsking(): boolean {
    return !this.begun && this.refused === null;
  }

  /** Whether more than half of all members are known to take part, this one among them. */
  #isQuorum(): boolean {
    return 1 + this.joined.filter((has) => has).length > this.joined.length / 2;
  }

  #isUndecided(): boolean {
    return this.birth === null && this.refused === null;
  }

  #process(io: Io, { source, message }: Packet<BirthMessage>, index: number): void {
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

  /** Whether this question of the founder is the first of its number to which this member answers "nothing". */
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
    // The founder would count a life that can never take part.
    if (this.refused !== null) return;
    // Nor has it nothing to remember.
    if (this.birth === null && this.#constants.forgotten) return;
    if (drawn !== null) {
      this.#change(io, { answered: question });
      // An answer on its way, with a birth from before the founder's question, must not count after this "nothing".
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
    const names = differingTerms(this.#constants.terms, terms);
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

  /** The version of the wire for a birth that the founder can bring about now; null where it cannot. */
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
      // Only in a round that begins after every one of these lives did does "nothing" rule out an older birth.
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

  /** Takes over what changed, and declares it. */
  #change(io: Io, changes: Partial<Pick<BirthHost, Component>>): void {
    Object.assign(this, changes);
    for (const component in changes) io.touch(component);
  }
}

/** The greatest version of the wire that all can speak; null where there is none. */
const newestCommon = (all: readonly Pick<Heard, 'oldest' | 'newest'>[]): number | null => {
  const newest = Math.min(...all.map((one) => one.newest));
  return all.every(({ oldest }) => oldest <= newest) ? newest : null;
};
