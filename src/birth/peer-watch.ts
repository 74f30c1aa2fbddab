/**
 * Whether the other members answer, for who operates a node: it asks each of them how it is, as `status` does, and
 * nothing of the system rests on the answers. So a node also finds out that its folder is of another birth.
 */
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import type { AsideTransport } from './aside-lane.js';
import { birthCodec, type Message } from './messages.js';

/** What is known of a member. */
export interface Peer {
  readonly address: EndPoint;
  /** Whether it answered one of the last questions, and not from another birth. */
  readonly answers: boolean;
  /** Whether its protocol acts in the place of its host code, as it said last. */
  readonly isUnderstudy: boolean;
  /** Set if it answers, but still waits to join or rejoin the cluster. */
  readonly isWaiting?: true;
}

interface Heard {
  /** Questions that it has not answered, since its last answer. */
  missed: number;
  /** Whether it ever answered. */
  answered: boolean;
  isUnderstudy: boolean;
  isWaiting?: boolean;
  /** The birth in which it said last that it takes part, if that is another than this node's. */
  otherBirth: number | undefined;
}

/** After so many questions without an answer a member counts as lost. */
const missedMax = 3;

/** Asks the other members, on the transport of a node. */
export class PeerWatch {
  readonly #transport: Pick<AsideTransport, 'sendAside'>;
  readonly #heard = new Map<EndPoint, Heard>();
  #question: number;
  #birth: number | undefined;
  #onOtherBirth: ((members: readonly EndPoint[]) => void) | undefined;

  /**
   * `question`: the number of its first question, drawn by chance. `birth`: the
   * id of that which the node remembers. `onOtherBirth` is called once, where a majority takes part in another.
   */
  constructor(
    transport: Pick<AsideTransport, 'sendAside'>,
    question: number,
    birth?: number,
    onOtherBirth?: (members: readonly EndPoint[]) => void,
  ) {
    this.#birth = birth;
    this.#onOtherBirth = onOtherBirth;
    this.#question = question;
    this.#transport = transport;
  }

  /** The node has entered the cluster `birth`. */
  enter(birth: number): void {
    this.#birth = birth;
    // While it waited, the node asked more often, and its peers may not have been up yet.
    for (const heard of this.#heard.values()) if (heard.otherBirth === undefined) heard.missed = 0;
  }

  /** Asks each of `peers`. What is known of others is forgotten. */
  ask(peers: readonly EndPoint[]): void {
    for (const known of this.#heard.keys()) if (!peers.includes(known)) this.#heard.delete(known);
    this.#question++;
    const message = birthCodec.encode({ tag: 'inquire', question: this.#question });
    for (const peer of peers) {
      const heard = this.#heard.get(peer) ?? { missed: 0, answered: false, isUnderstudy: false, otherBirth: undefined };
      heard.missed++;
      this.#heard.set(peer, heard);
      this.#transport.sendAside(peer, message);
    }
  }

  /** Those that were asked last. One that has not answered yet, and was asked a moment ago, is not among them. */
  get peers(): readonly Peer[] {
    const known: Peer[] = [];
    for (const [address, { missed, answered, isUnderstudy, isWaiting, otherBirth }] of this.#heard) {
      const isLost = missed > missedMax || otherBirth !== undefined;
      if (answered || isLost)
        known.push({
          address,
          answers: !isLost,
          isUnderstudy: !isLost && isUnderstudy,
          ...(isWaiting && { isWaiting }),
        });
    }
    return known;
  }

  /** Takes an aside message; `false` if it is not an answer to this watch. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const heard = this.#heard.get(source);
    if (heard === undefined) return false;
    const message = birthCodec.decode(bytes);
    if (E.isLeft(message) || message.right.tag !== 'condition' || !this.#isOurs(message.right)) return false;
    heard.missed = 0;
    heard.answered = true;
    heard.isUnderstudy = message.right.understudy !== null;
    const { birth } = message.right;
    heard.isWaiting = birth === 0;
    const isOther = birth !== 0 && this.#birth !== undefined && birth !== this.#birth;
    heard.otherBirth = isOther ? birth : undefined;
    if (isOther) this.#countThoseOf(birth);
    return true;
  }

  /** Of one birth, and at one time: two starts on wrong folders are no majority. */
  #countThoseOf(birth: number): void {
    const apart = [...this.#heard].flatMap(([address, { otherBirth, missed }]) =>
      otherBirth === birth && missed <= missedMax ? [address] : [],
    );
    if (apart.length <= (this.#heard.size + 1) / 2) return;
    this.#onOtherBirth?.(apart);
    this.#onOtherBirth = undefined;
  }

  /** Late answers count too: the member runs. */
  #isOurs({ question }: Message<'condition'>): boolean {
    return question <= this.#question && question > this.#question - 2 * missedMax;
  }
}
