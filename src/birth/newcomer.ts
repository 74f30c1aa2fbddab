/**
 * A node that joins a cluster after its birth (README.md, "Nodes that join later"): it asks who takes part, and
 * begins as soon as somebody does. It promises nothing by that, so that nothing rests on what it does here,
 * and no judge follows it.
 */
import type { LoopTime } from '../host/main-loop.js';
import { firstConfiguration } from '../network/membership.js';
import { equalBytes } from '../spec/bytes.js';
import type { EndPoint } from '../spec/endpoint.js';
import { AsideLane, type AsideTransport } from './aside-lane.js';
import { digestOfTerms } from './constants.js';
import type { Refusal } from './host.js';
import { type Birth, type BirthMessage, birthCodec, type Message, type Term, type Understudy } from './messages.js';

/** What a `Newcomer` is made of. */
export interface NewcomerParts {
  /** Who may know the cluster, the members of its birth first; itself is none of them for it. */
  readonly contacts: readonly EndPoint[];
  readonly terms: readonly Term[];
  /** The version of the wire that it speaks. */
  readonly wire: number;
  readonly askPeriodMs: number;
  readonly life: number;
  /** What this life took part in before its process ended; null where it did not. */
  readonly birth: Birth | null;
  /** Whether it hears the others in any life; else those of the birth in the lives that they have there. */
  readonly hearsAllLives: boolean;
  readonly transport: AsideTransport;
  readonly time: LoopTime;
  /** A random number from 1 to 2^53 - 1, never the same twice. */
  readonly draw: () => number;
  /** It has found a birth: called once, before anything leaves that says so. */
  readonly onTake: (birth: Birth) => void;
  /** The system's host may run. */
  readonly onBegin: (birth: Birth) => void;
  /** It cannot take part: its terms are not those of a contact, or it speaks otherwise. `by`: whose, by index. */
  readonly onRefused: (refusal: Refusal) => void;
}

/** A restarted node waits so many periods for a peer to confirm its cluster ID. All peers may be down or removed. */
const confirmationPeriods = 10;

/** Asks, and answers who asks how it is. */
export class Newcomer {
  /** It takes part without a part in anything: its system lets it in. */
  readonly returns = true;
  /** Told to who asks how the node is. */
  understudy: Understudy | null = null;
  readonly #parts: NewcomerParts;
  readonly #lane: AsideLane;
  readonly #digest: Uint8Array;
  readonly #question: number;
  #birth: Birth | undefined;
  #cancel: () => void = () => undefined;
  #stopped = false;

  /** Takes over the asides of the transport. */
  constructor(parts: NewcomerParts) {
    this.#parts = parts;
    this.#digest = digestOfTerms(parts.terms);
    this.#question = parts.draw();
    this.#lane = new AsideLane(parts.transport);
    this.#lane.onMessages(() => this.#receive());
  }

  get life(): number {
    return this.#parts.life;
  }

  /** Whether the system's host may run. */
  get begun(): boolean {
    return this.#birth !== undefined;
  }

  /** Begins to ask. One that remembers a birth goes on in it, but first leaves time to find out that it is another. */
  start(): void {
    const { contacts, transport, time, askPeriodMs } = this.#parts;
    const isAlone = contacts.every((contact) => contact === transport.me);
    const untilMs = time.nowMs() + (isAlone ? 0 : confirmationPeriods * askPeriodMs);
    time.soon(() => this.#ask(untilMs));
  }

  /** Asks and answers no more. */
  stop(): void {
    this.#stopped = true;
    this.#cancel();
  }

  #ask(untilMs: number): void {
    if (this.#stopped || this.begun) return;
    const { birth, contacts, transport, time, askPeriodMs } = this.#parts;
    if (birth !== null && time.nowMs() >= untilMs) {
      this.#begin(birth);
      return;
    }
    for (const contact of contacts)
      if (contact !== transport.me) this.#send(contact, { tag: 'inquire', question: this.#question });
    this.#cancel = time.at(time.nowMs() + askPeriodMs, () => this.#ask(untilMs));
  }

  #receive(): void {
    for (let datum = this.#lane.inbox.shift(); datum !== undefined; datum = this.#lane.inbox.shift()) {
      const { source, message } = datum.packet;
      if (this.#stopped) continue;
      if (message.tag === 'inquire') this.#answer(source, message.question);
      if (message.tag === 'ask') this.#tellBirth(source, message);
      if (message.tag === 'condition') this.#learn(source, message);
    }
  }

  #answer(source: EndPoint, question: number): void {
    const { understudy } = this;
    const birth = (this.#birth ?? this.#parts.birth)?.id ?? 0;
    this.#send(source, { tag: 'condition', question, birth, terms: this.#digest, missing: [], understudy });
  }

  /** A member of the birth that it remembers finds out by that whether it has forgotten. */
  #tellBirth(source: EndPoint, { question, terms }: Message<'ask'>): void {
    const { birth, contacts, life, wire } = this.#parts;
    if (birth?.lives[contacts.indexOf(source)] === undefined || !equalBytes(terms, this.#digest)) return;
    this.#send(source, { tag: 'answer', question, life, oldest: wire, newest: wire, birth });
  }

  #learn(source: EndPoint, { question, birth: id, terms }: Message<'condition'>): void {
    const { birth: remembered, contacts, wire, onTake, onRefused } = this.#parts;
    const by = contacts.indexOf(source);
    if (question !== this.#question || by < 0 || id === 0 || this.begun) return;
    if (remembered !== null) {
      if (id === remembered.id) this.#begin(remembered);
      return;
    }
    if (!equalBytes(terms, this.#digest)) {
      this.stop();
      onRefused({ reason: 'DIFFERENT_TERMS', by });
      return;
    }
    const birth: Birth = { id, lives: [], wire };
    onTake(birth);
    this.#begin(birth);
  }

  #begin(birth: Birth): void {
    if (this.#stopped) return;
    const { contacts, transport, life, hearsAllLives, onBegin } = this.#parts;
    this.#birth = birth;
    this.#cancel();
    onBegin(birth);
    const born = hearsAllLives ? [] : birth.lives.map((of, i) => [contacts[i] as EndPoint, of] as const);
    const lives = new Map([...born, [transport.me, life]]);
    transport.enter({ configuration: firstConfiguration, birth: birth.id, lives, hearsAllLives });
  }

  #send(target: EndPoint, message: BirthMessage): void {
    this.#lane.send(target, birthCodec.encode(message));
  }
}
