/**
 * Tracks the node that owes a client a reply. A client that moves on after a timeout hides a node that is stuck, so
 * some runs send all retries to this node.
 */
import type { ClientWords } from '../../../client/asking.js';
import { equalValues } from '../../../refinement/values/index.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';

/** A protocol step of a node. */
export interface ObservedStep<M> {
  readonly host: EndPoint;
  readonly before: unknown;
  readonly after: unknown;
  readonly step: unknown;
  readonly sends: readonly Packet<M>[];
}

/**
 * The request that one client has in flight. A node accepts it by changing its state. It finishes it by sending the
 * client anything, such as a redirect, or when another node sends the answer.
 */
export class AcceptedRequest<M, Answer> {
  /** The request callbacks that the client must use. They wrap the originals, and record each message that it sends. */
  readonly words: ClientWords<M, string, Answer>;
  /** The client's address. */
  client: EndPoint | undefined;
  /** The nodes that are still running, set once the faults have healed. No reply is expected from the others. */
  running: readonly EndPoint[] | undefined;
  #current: { readonly asked: string; readonly seqno: number; isAnswered: boolean } | undefined;
  #lastSent: M | undefined;
  #acceptedBy: EndPoint | undefined;

  constructor(words: ClientWords<M, string, Answer>) {
    this.words = {
      ...words,
      request: (asked, seqno) => {
        if (seqno !== this.#current?.seqno) {
          this.#current = { asked, seqno, isAnswered: false };
          this.#acceptedBy = undefined;
        }
        return words.request(asked, seqno);
      },
      stamp: (message, transmission) => {
        this.#lastSent = words.stamp?.(message, transmission) ?? message;
        return this.#lastSent;
      },
    };
  }

  /** The node that has accepted the request, and not finished it. */
  get node(): EndPoint | undefined {
    const node = this.#acceptedBy;
    const isGone = node !== undefined && this.running?.includes(node) === false;
    return isGone || this.#current?.isAnswered === true ? undefined : node;
  }

  observe({ host, before, after, step, sends }: ObservedStep<M>): void {
    const current = this.#current;
    if (current === undefined) return;
    const { packet } = step as { readonly packet?: Packet<M> };
    const isRequest = packet?.source === this.client && equalValues(packet?.message, this.#lastSent);
    if (isRequest && this.node === undefined && !equalValues(before, after)) this.#acceptedBy = host;
    for (const { target, message } of sends) {
      if (target !== this.client) continue;
      if (host === this.#acceptedBy) this.#acceptedBy = undefined;
      current.isAnswered ||= this.words.answer(current.asked, current.seqno, message) !== undefined;
    }
  }

  /** For the report of a liveness violation. */
  waitingFor(): readonly string[] {
    if (this.node === undefined) return [];
    return [
      `${this.node} to answer or redirect '${this.#current?.asked}', which it accepted (to allow this, set the exception abandonedRequests)`,
    ];
  }
}
