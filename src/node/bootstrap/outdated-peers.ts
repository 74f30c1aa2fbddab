/**
 * Finds the peers that run a release before 0.8.0. Their protocol version does not show that, because later releases
 * use the same versions in a new cluster and under `--hold-version`. Releases before 0.7.0 answer
 * `incarnationsQuestion` with an ordinary status, and 0.7.0 names itself in its report. Silence never counts as old.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { incarnationsQuestion } from './incarnations-message.js';
import { bootstrapCodec } from './messages.js';

/** Every release answers this one, so an answer to it alone shows that the peer has been upgraded. */
const controlQuestion = incarnationsQuestion + 1;

/** One such answer is not enough, because the other may have been lost. */
const controlAnswersMin = 4;

/** Earlier releases answer `incarnationsQuestion` with a status, and some of them have no report. */
const outdatedRelease = '0.7.0';

/** How to ask a peer for its release. */
export interface ReleaseQuestion {
  readonly message: Uint8Array;
  /** The release that an answer names; `undefined` for any other message. */
  readonly releaseIn: (bytes: Uint8Array) => string | undefined;
}

/** The dependencies of `OutdatedPeers`. */
export interface OutdatedPeersParts {
  /** The other nodes of the cluster. */
  readonly peers: () => readonly EndPoint[];
  readonly send: (target: EndPoint, message: Uint8Array) => void;
  readonly release: ReleaseQuestion;
  /** Calls `work` several times a second, until the result is called. */
  readonly repeat: (work: () => void) => () => void;
  /** Called when `peer` turns out to be outdated, and when it has been upgraded. */
  readonly onChange: (peer: EndPoint, isOutdated: boolean) => void;
}

/** One node's part. It must see bootstrap messages before the node answers them. */
export class OutdatedPeers {
  readonly #parts: OutdatedPeersParts;
  /** For each outdated peer, its answers to `controlQuestion` since it last showed its age. */
  readonly #outdated = new Map<EndPoint, number>();
  /** The peers whose running process has named a supported release. */
  readonly #supported = new Set<EndPoint>();
  /** The last question of each peer. A process counts its polls up from a random number. */
  readonly #lastQuestions = new Map<EndPoint, number>();
  #stopPolling: (() => void) | undefined;

  constructor(parts: OutdatedPeersParts) {
    this.#parts = parts;
  }

  /** Asks the peers that already run. Call it before the node enters its cluster. */
  start(): void {
    for (const peer of this.#parts.peers()) this.#askAge(peer);
  }

  /** Takes every status of an outdated peer, so that the peer does not count toward this node's quorum. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const decoded = bootstrapCodec.decode(bytes);
    if (E.isLeft(decoded)) return this.#receiveRelease(source, bytes);
    if (!this.#parts.peers().includes(source)) return false;
    const message = decoded.right;
    // A starting peer waits for the reply to such a message, so its answer arrives before its first protocol packet.
    if (message.tag === 'ask' || (message.tag === 'inquire' && message.question !== incarnationsQuestion))
      this.#receiveQuestion(source, message.question);
    if (message.tag !== 'condition') return false;
    const answers = this.#outdated.get(source);
    if (message.question === incarnationsQuestion) this.#mark(source);
    else if (answers === undefined) return false;
    else if (message.question === controlQuestion) {
      if (answers + 1 < controlAnswersMin) this.#outdated.set(source, answers + 1);
      else this.#unmark(source);
    }
    return true;
  }

  close(): void {
    this.#stopPolling?.();
    this.#stopPolling = undefined;
  }

  #receiveQuestion(peer: EndPoint, question: number): void {
    // The peer may have restarted on another release.
    if (this.#lastQuestions.get(peer) !== question - 1) this.#supported.delete(peer);
    this.#lastQuestions.set(peer, question);
    this.#askAge(peer);
  }

  #receiveRelease(source: EndPoint, bytes: Uint8Array): boolean {
    const release = this.#parts.release.releaseIn(bytes);
    if (release === undefined || !this.#parts.peers().includes(source)) return false;
    if (release === outdatedRelease) this.#mark(source);
    else this.#supported.add(source);
    return true;
  }

  #mark(peer: EndPoint): void {
    this.#supported.delete(peer);
    if (!this.#outdated.has(peer)) this.#parts.onChange(peer, true);
    this.#outdated.set(peer, 0);
    this.#stopPolling ??= this.#parts.repeat(() => {
      for (const outdated of this.#outdated.keys()) {
        this.#askAge(outdated);
        this.#ask(outdated, controlQuestion);
      }
    });
  }

  #unmark(peer: EndPoint): void {
    this.#outdated.delete(peer);
    this.#parts.onChange(peer, false);
    if (this.#outdated.size === 0) this.close();
  }

  #askAge(peer: EndPoint): void {
    this.#ask(peer, incarnationsQuestion);
    // A report fills a datagram, so a process is asked only until it has answered.
    if (!this.#supported.has(peer)) this.#parts.send(peer, this.#parts.release.message);
  }

  #ask(peer: EndPoint, question: number): void {
    this.#parts.send(peer, bootstrapCodec.encode({ tag: 'inquire', question }));
  }
}
