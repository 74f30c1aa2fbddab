/**
 * Polls the other members, as `status` does, to show operators which are reachable. The system's protocol does not use
 * the answers. They also reveal if this node's data directory belongs to another cluster.
 */
import type { Incarnations } from '../../refinement/health.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { ControlTransport } from './control-channel.js';
import { encodeIncarnations, incarnationsIn, incarnationsQuestion } from './incarnations-message.js';
import { bootstrapCodec, type Message } from './messages.js';

/** The last known status of a member. */
export interface Peer {
  readonly address: EndPoint;
  /** Whether it answered a recent poll, and did not report another cluster ID. */
  readonly answers: boolean;
  /** Whether it last reported that its protocol has taken over from its host code. */
  readonly isUnderstudy: boolean;
  /** Set if it answers, but still waits to join or rejoin the cluster. */
  readonly isWaiting?: true;
  /** Absent unless it reported them to a recent poll. */
  readonly incarnations?: Incarnations;
}

interface LastContact {
  /** The number of polls since its last answer. */
  missed: number;
  /** Whether it ever answered. */
  answered: boolean;
  isUnderstudy: boolean;
  isWaiting?: boolean;
  /** The cluster ID that it last reported, if that differs from this node's. */
  otherBirth: number | undefined;
  /** They expire, because the next process at this address may run a release that reports none. */
  reported?: { readonly incarnations: Incarnations; readonly question: number };
}

/** A member counts as unreachable once it has missed more than this many polls. */
const missedMax = 3;

/** Polls the other members over the node's control channel. */
export class PeerWatch {
  /** What this node answers to `askIncarnations`. */
  incarnations: () => Incarnations | undefined = () => undefined;
  readonly #transport: Pick<ControlTransport, 'sendAside'>;
  readonly #heard = new Map<EndPoint, LastContact>();
  #question: number;
  #outvotedBy = Infinity;
  #birth: number | undefined;
  #onOtherBirth: ((members: readonly EndPoint[]) => void) | undefined;

  /**
   * `question` is a random starting point for question numbers, and `birth` is the node's stored cluster ID.
   * `onOtherBirth` is called once if enough peers belong to another cluster.
   */
  constructor(
    transport: Pick<ControlTransport, 'sendAside'>,
    question: number,
    birth?: number,
    onOtherBirth?: (members: readonly EndPoint[]) => void,
  ) {
    this.#birth = birth;
    this.#onOtherBirth = onOtherBirth;
    this.#question = question;
    this.#transport = transport;
  }

  /** Records that the node has joined the cluster whose ID is `birth`. */
  enter(birth: number): void {
    this.#birth = birth;
    // Forget the missed polls: while waiting, the node polled more often, and its peers may not have been up yet.
    for (const heard of this.#heard.values()) if (heard.otherBirth === undefined) heard.missed = 0;
  }

  /**
   * Polls each of `peers`, and drops the status of all other nodes. `outvotedBy` of them must report one other cluster
   * ID before this node gives way. By default, that is a majority of the peers and this node.
   */
  ask(peers: readonly EndPoint[], outvotedBy = Math.floor((peers.length + 1) / 2) + 1): void {
    this.#outvotedBy = outvotedBy;
    for (const known of this.#heard.keys()) if (!peers.includes(known)) this.#heard.delete(known);
    this.#question++;
    const message = bootstrapCodec.encode({ tag: 'inquire', question: this.#question });
    for (const peer of peers) {
      const heard = this.#heard.get(peer) ?? { missed: 0, answered: false, isUnderstudy: false, otherBirth: undefined };
      heard.missed++;
      this.#heard.set(peer, heard);
      this.#transport.sendAside(peer, message);
    }
  }

  /** Call it before `ask`, so that a new incarnation is known as such by the time that it counts as running. */
  askIncarnations(peers: readonly EndPoint[]): void {
    if (this.incarnations() === undefined) return;
    const message = bootstrapCodec.encode({ tag: 'inquire', question: incarnationsQuestion });
    for (const peer of peers) this.#transport.sendAside(peer, message);
  }

  /** The peers of the last poll. A new peer is left out until it answers or counts as unreachable. */
  get peers(): readonly Peer[] {
    const known: Peer[] = [];
    for (const [address, { missed, answered, isUnderstudy, isWaiting, otherBirth, reported }] of this.#heard) {
      const isLost = missed > missedMax || otherBirth !== undefined;
      if (answered || isLost)
        known.push({
          address,
          answers: !isLost,
          isUnderstudy: !isLost && isUnderstudy,
          ...(isWaiting && { isWaiting }),
          ...(reported && this.#question - reported.question <= missedMax && { incarnations: reported.incarnations }),
        });
    }
    return known;
  }

  /** Handles a control channel message. Returns `false` if it is not meant for this watch. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const heard = this.#heard.get(source);
    const message = bootstrapCodec.decode(bytes);
    if (E.isLeft(message)) {
      const incarnations = incarnationsIn(bytes);
      if (incarnations && heard) heard.reported = { incarnations, question: this.#question };
      return incarnations !== undefined;
    }
    if ('question' in message.right && message.right.question === incarnationsQuestion) {
      const own = message.right.tag === 'inquire' ? this.incarnations() : undefined;
      if (own !== undefined) this.#transport.sendAside(source, encodeIncarnations(own));
      return true;
    }
    if (heard === undefined || message.right.tag !== 'condition' || !this.#isOurs(message.right)) return false;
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

  /**
   * Calls `onOtherBirth` if enough peers now report the foreign cluster ID `birth`. Stale reports do not count, or
   * peers that were each briefly started on a wrong data directory could add up to a majority.
   */
  #countThoseOf(birth: number): void {
    const apart = [...this.#heard].flatMap(([address, { otherBirth, missed }]) =>
      otherBirth === birth && missed <= missedMax ? [address] : [],
    );
    if (apart.length < this.#outvotedBy) return;
    this.#onOtherBirth?.(apart);
    this.#onOtherBirth = undefined;
  }

  /** Whether a status answers a recent poll. A late answer counts too, because it shows that the member is running. */
  #isOurs({ question }: Message<'condition'>): boolean {
    return question <= this.#question && question > this.#question - 2 * missedMax;
  }
}
