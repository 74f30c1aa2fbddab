/** Fetches the descriptions of all peers' code for a running node, once per round. */
import type { ControlTransport } from '../../../node/bootstrap/control-channel.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { CodeQuery } from './exchange.js';

/** A peer that is down must not be asked forever. */
const idleMsMax = 5000;

export class PeerSurvey<Description, Finding> {
  readonly #transport: Pick<ControlTransport, 'sendAside'>;
  readonly #findings = new Map<EndPoint, Finding>();
  #round: string | undefined;
  #query: CodeQuery<Description> | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(transport: Pick<ControlTransport, 'sendAside'>) {
    this.#transport = transport;
  }

  /** The results of `review` so far. The survey goes on for as long as the caller repeats the call. */
  findings(
    peers: readonly EndPoint[],
    round: string,
    review: (description: Description | null, peer: EndPoint) => Finding,
  ): ReadonlyMap<EndPoint, Finding> {
    const key = [round, ...peers.toSorted()].join();
    if (key !== this.#round && peers.length > 0) {
      this.stop();
      this.#round = key;
      this.#timer = setTimeout(() => this.stop(), idleMsMax).unref();
      this.#query = new CodeQuery<Description>(this.#transport, peers, 'record', (description, peer) => {
        this.#findings.set(peer, review(description, peer));
      });
    }
    if (key !== this.#round) return new Map();
    this.#timer?.refresh();
    return this.#findings;
  }

  receive(source: EndPoint, bytes: Uint8Array): boolean {
    return this.#query?.receive(source, bytes) === true;
  }

  stop(): void {
    this.#query?.stop();
    clearTimeout(this.#timer);
    this.#findings.clear();
    this.#round = undefined;
  }
}
