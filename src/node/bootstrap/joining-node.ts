/**
 * A node that joins after the bootstrap, or an initial member that restarts when the other initial members may have
 * left (README.md, "Nodes that join later"). It polls its contacts, and starts once one of them reports the cluster ID.
 * It makes no promises in this exchange, so no judge checks it.
 */
import type { LoopTime } from '../../host/main-loop.js';
import { firstConfiguration } from '../../network/incarnation-filter.js';
import { equalBytes } from '../../spec/bytes.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { digestOfSettings } from './constants.js';
import { ControlChannel, type ControlTransport } from './control-channel.js';
import type { Refusal } from './host.js';
import {
  type BootstrapMessage,
  type BootstrapRecord,
  bootstrapCodec,
  type Message,
  type Term,
  type Understudy,
} from './messages.js';

/** The dependencies of a `JoiningNode`. */
export interface JoiningNodeParts {
  /** The nodes to ask, initial members first. The node skips its own address. */
  readonly contacts: readonly EndPoint[];
  readonly terms: readonly Term[];
  /** This node's wire version. */
  readonly wire: number;
  readonly askPeriodMs: number;
  readonly life: number;
  /** The bootstrap record that this incarnation stored before a restart, or null. */
  readonly birth: BootstrapRecord | null;
  /** Whether to accept datagrams from any incarnation of a peer, instead of only those in the bootstrap record. */
  readonly hearsAllLives: boolean;
  readonly transport: ControlTransport;
  readonly time: LoopTime;
  /** A random number from 1 to 2^53 - 1, never the same twice. */
  readonly draw: () => number;
  /** Called once when the node adopts a cluster ID, before it sends any message with that ID. */
  readonly onTake: (birth: BootstrapRecord) => void;
  /** Called when the system's host may start. */
  readonly onBegin: (birth: BootstrapRecord) => void;
  /**
   * Called if the node has no stored cluster ID, and a contact has different cluster-wide settings. `by` is that
   * contact's index.
   */
  readonly onRefused: (refusal: Refusal) => void;
}

/**
 * How many periods a restarted node waits for a peer to confirm its cluster ID. It then starts anyway, because all its
 * peers may be down or removed.
 */
const confirmationPeriods = 10;

/** Discovers the cluster ID, and answers status requests. */
export class JoiningNode {
  /** Without stored state, the node starts as a non-voter until its system admits it. */
  readonly returns = true;
  /** Reported in status replies. */
  understudy: Understudy | null = null;
  readonly #parts: JoiningNodeParts;
  readonly #channel: ControlChannel;
  readonly #digest: Uint8Array;
  readonly #question: number;
  #birth: BootstrapRecord | undefined;
  #cancel: () => void = () => undefined;
  #stopped = false;
  #isRefused = false;

  /** Takes over the transport's control channel. */
  constructor(parts: JoiningNodeParts) {
    this.#parts = parts;
    this.#digest = digestOfSettings(parts.terms);
    this.#question = parts.draw();
    this.#channel = new ControlChannel(parts.transport);
    this.#channel.onMessages(() => this.#receive());
  }

  get life(): number {
    return this.#parts.life;
  }

  /** Whether the system's host may run. */
  get begun(): boolean {
    return this.#birth !== undefined;
  }

  /** Starts polling. A node with a stored cluster ID waits briefly before it resumes, so a mismatch can be detected. */
  start(): void {
    const { contacts, transport, time, askPeriodMs } = this.#parts;
    const isAlone = contacts.every((contact) => contact === transport.me);
    const untilMs = time.nowMs() + (isAlone ? 0 : confirmationPeriods * askPeriodMs);
    time.soon(() => this.#ask(untilMs));
  }

  /** Stops polling and answering. */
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
    for (let datum = this.#channel.inbox.shift(); datum !== undefined; datum = this.#channel.inbox.shift()) {
      const { source, message } = datum.packet;
      if (this.#stopped) continue;
      if (message.tag === 'inquire') this.#answer(source, message.question);
      if (message.tag === 'ask') this.#replyWithBootstrap(source, message);
      if (message.tag === 'condition') this.#learn(source, message);
    }
  }

  #answer(source: EndPoint, question: number): void {
    const { understudy } = this;
    const birth = (this.#birth ?? this.#parts.birth)?.id ?? 0;
    this.#send(source, { tag: 'condition', question, birth, terms: this.#digest, missing: [], understudy });
  }

  /** Sends the stored record to an initial member, which can then detect whether it lost its state. */
  #replyWithBootstrap(source: EndPoint, { question, terms }: Message<'ask'>): void {
    const { birth, contacts, life, wire } = this.#parts;
    if (birth?.lives[contacts.indexOf(source)] === undefined || !equalBytes(terms, this.#digest)) return;
    this.#send(source, { tag: 'answer', question, life, oldest: wire, newest: wire, birth });
  }

  #learn(source: EndPoint, { question, birth: id, terms }: Message<'condition'>): void {
    const { birth: remembered, contacts, wire, onTake, onRefused } = this.#parts;
    const by = contacts.indexOf(source);
    if (question !== this.#question || by < 0 || id === 0 || this.begun || this.#isRefused) return;
    if (remembered !== null) {
      if (id === remembered.id) this.#begin(remembered);
      return;
    }
    if (!equalBytes(terms, this.#digest)) {
      // The node keeps answering. It may be waiting for `member add` to copy what it lacks, which checks that it runs.
      this.#isRefused = true;
      this.#cancel();
      onRefused({ reason: 'DIFFERENT_TERMS', by });
      return;
    }
    const birth: BootstrapRecord = { id, lives: [], wire };
    onTake(birth);
    this.#begin(birth);
  }

  #begin(birth: BootstrapRecord): void {
    if (this.#stopped) return;
    const { contacts, transport, life, hearsAllLives, onBegin } = this.#parts;
    this.#birth = birth;
    this.#cancel();
    onBegin(birth);
    const born = hearsAllLives ? [] : birth.lives.map((of, i) => [contacts[i] as EndPoint, of] as const);
    const lives = new Map([...born, [transport.me, life]]);
    transport.enter({ configuration: firstConfiguration, birth: birth.id, lives, hearsAllLives });
  }

  #send(target: EndPoint, message: BootstrapMessage): void {
    this.#channel.send(target, bootstrapCodec.encode(message));
  }
}
