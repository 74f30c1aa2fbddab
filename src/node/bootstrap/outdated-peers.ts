/**
 * Finds the peers that run a release before 0.7.0. Their protocol version does not show that, because later releases
 * use the same versions in a new cluster and under `--hold-version`. Only those old releases answer
 * `incarnationsQuestion` with an ordinary status.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { incarnationsQuestion } from './incarnations-message.js';
import { bootstrapCodec } from './messages.js';

/** Every release answers this one, so an answer to it alone shows that the peer has been upgraded. */
const controlQuestion = incarnationsQuestion + 1;

/** One such answer is not enough, because the other may have been lost. */
const controlAnswersMin = 4;

/** The dependencies of `OutdatedPeers`. */
export interface OutdatedPeersParts {
  /** The other nodes of the cluster. */
  readonly peers: () => readonly EndPoint[];
  readonly send: (target: EndPoint, message: Uint8Array) => void;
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
  #stopPolling: (() => void) | undefined;

  constructor(parts: OutdatedPeersParts) {
    this.#parts = parts;
  }

  /** Asks the peers that already run. Call it before the node enters its cluster. */
  start(): void {
    for (const peer of this.#parts.peers()) this.#ask(peer, incarnationsQuestion);
  }

  /** Takes every status of an outdated peer, so that the peer does not count toward this node's quorum. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const decoded = bootstrapCodec.decode(bytes);
    if (E.isLeft(decoded) || !this.#parts.peers().includes(source)) return false;
    const message = decoded.right;
    // A starting peer waits for the reply to such a message, so its answer arrives before its first protocol packet.
    if (message.tag === 'ask' || (message.tag === 'inquire' && message.question !== incarnationsQuestion))
      this.#ask(source, incarnationsQuestion);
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

  #mark(peer: EndPoint): void {
    if (!this.#outdated.has(peer)) this.#parts.onChange(peer, true);
    this.#outdated.set(peer, 0);
    this.#stopPolling ??= this.#parts.repeat(() => {
      for (const outdated of this.#outdated.keys())
        for (const question of [incarnationsQuestion, controlQuestion]) this.#ask(outdated, question);
    });
  }

  #unmark(peer: EndPoint): void {
    this.#outdated.delete(peer);
    this.#parts.onChange(peer, false);
    if (this.#outdated.size === 0) this.close();
  }

  #ask(peer: EndPoint, question: number): void {
    this.#parts.send(peer, bootstrapCodec.encode({ tag: 'inquire', question }));
  }
}
