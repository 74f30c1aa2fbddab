/**
 * Cuts a node off from peers whose release is too old. A protocol version does not show the release, because
 * `--hold-version` lowers it, so the node reads the release number from the first page of each peer's report.
 * Silence never counts as old.
 */
import { incarnationsQuestion } from '../../node/bootstrap/incarnations-message.js';
import { bootstrapCodec } from '../../node/bootstrap/messages.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { encodeReportMessage, pageBytes, reportMessageIn } from '../admin/reports/report-messages.js';

/** The oldest release that can share a cluster with this one. */
export const peerReleaseMin = '0.9.0';

const isOutdated = (release: string): boolean => release.localeCompare(peerReleaseMin, 'en', { numeric: true }) < 0;

/** With a constant nonce, a peer prepares one report, however often it is asked. */
const request = encodeReportMessage({
  tag: 'request',
  nonce: 0,
  page: 0,
  run: 0,
  after: 0,
  wantsUserData: false,
  padding: new Uint8Array(pageBytes),
});

const releaseIn = (bytes: Uint8Array): string | undefined => {
  const message = reportMessageIn(bytes);
  if (message?.tag !== 'page' || message.page !== 0) return undefined;
  return /"release":"([^"]*)"/.exec(Buffer.from(message.bytes).toString())?.[1];
};

/** The dependencies of a `ReleaseFence`. */
export interface FenceParts {
  /** The other nodes of the cluster. */
  readonly peers: () => readonly EndPoint[];
  readonly send: (target: EndPoint, message: Uint8Array) => void;
  /** Called when `peer` names an outdated release, and with `undefined` once it has been upgraded. */
  readonly onChange: (peer: EndPoint, outdatedRelease: string | undefined) => void;
}

/** One node's part. It must see bootstrap messages before the node answers them. */
export class ReleaseFence {
  readonly #parts: FenceParts;
  readonly #outdated = new Set<EndPoint>();
  /** The peers whose running process has named a supported release. */
  readonly #supported = new Set<EndPoint>();
  /** The last question of each peer. A process counts its polls up from a random number. */
  readonly #lastQuestions = new Map<EndPoint, number>();

  constructor(parts: FenceParts) {
    this.#parts = parts;
  }

  /** Asks the peers that already run. Call it before the node enters its cluster. */
  start(): void {
    for (const peer of this.#parts.peers()) this.#parts.send(peer, request);
  }

  /** Takes every bootstrap message of an outdated peer, which then neither founds a cluster nor counts in a quorum. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    if (!this.#parts.peers().includes(source)) return false;
    const decoded = bootstrapCodec.decode(bytes);
    if (E.isLeft(decoded)) return this.#receiveRelease(source, releaseIn(bytes));
    const message = decoded.right;
    // A starting peer waits for the reply to such a message, so its answer arrives before its first protocol packet.
    if (message.tag === 'ask' || (message.tag === 'inquire' && message.question !== incarnationsQuestion))
      this.#receiveQuestion(source, message.question);
    return this.#outdated.has(source);
  }

  #receiveQuestion(peer: EndPoint, question: number): void {
    // The peer may have restarted on another release.
    if (this.#lastQuestions.get(peer) !== question - 1) this.#supported.delete(peer);
    this.#lastQuestions.set(peer, question);
    // A report fills a datagram, so a process is asked only until it has named a supported release.
    if (!this.#supported.has(peer)) this.#parts.send(peer, request);
  }

  #receiveRelease(peer: EndPoint, release: string | undefined): boolean {
    if (release === undefined) return false;
    if (isOutdated(release)) {
      this.#supported.delete(peer);
      if (!this.#outdated.has(peer)) this.#parts.onChange(peer, release);
      this.#outdated.add(peer);
    } else {
      this.#supported.add(peer);
      if (this.#outdated.delete(peer)) this.#parts.onChange(peer, undefined);
    }
    return true;
  }
}
