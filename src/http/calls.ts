/** Sends the port's operations to the cluster, within fixed bounds. */
import type { Known } from '../client/failure.js';
import type { CommandFailure } from '../client/local-service.js';
import { eventLoop } from '../network/event-loop.js';
import type { Gate } from '../network/ports/memory/gate.js';
import type { ServiceLink } from '../services/link.js';
import { noLeader, noReply, overloaded, type Problem, tooLarge } from './problems.js';

/** How long a call waits for its reply. */
export const callMsMax = 10_000;

/** Further calls are refused. A longer queue would only turn their refusal into a timeout with an unknown outcome. */
export const callsMax = 4096;

const tooManyCalls = overloaded('this node has too many calls in flight');
const noSession = overloaded('the cluster has no room for another session');
const requestTooLarge = tooLarge("the arguments exceed the cluster's requestBytesMax: send them in several requests");

/** A read changes nothing, so its outcome is never in doubt. */
export const problemOfFailure = (failure: CommandFailure, known: Known = 'unknown', isRead = true): Problem => {
  if (failure === 'too large') return requestTooLarge;
  if (failure === 'overloaded') return noSession;
  return isRead || known === 'not executed' ? noLeader : noReply(known);
};

/** How an operation executes. A timed read changes nothing, but needs the log's time. */
export type Mode = 'write' | 'read' | 'timed read';

export const textIn = ({ buffer, byteOffset, length }: Uint8Array): string =>
  Buffer.from(buffer, byteOffset, length).toString();

/** The calls in flight. One counts until its outcome arrives, also if its client has gone. */
export class Calls {
  /** How many were refused at the bounds. */
  refused = 0;
  size = 0;
  readonly #link: ServiceLink;
  readonly #bytes: Gate;
  readonly #onAnswered: (ms: number) => void;

  constructor(link: ServiceLink, bytes: Gate, onAnswered: (ms: number) => void) {
    this.#link = link;
    this.#bytes = bytes;
    this.#onAnswered = onAnswered;
  }

  /** Passes on the reply's JSON, or why there is none. A refusal at the bounds comes at once. */
  send(operation: Uint8Array, mode: Mode, done: (reply: string | Problem) => void): void {
    if (this.size >= callsMax || !this.#bytes.isOpen) {
      this.refused++;
      done(tooManyCalls);
      return;
    }
    const startMs = eventLoop.nowMs();
    this.size++;
    this.#bytes.add(operation.length);
    this.#link.request(operation, mode === 'read', (reply, known) => {
      this.size--;
      this.#bytes.add(-operation.length);
      this.#onAnswered(eventLoop.nowMs() - startMs);
      done(typeof reply === 'string' ? problemOfFailure(reply, known, mode !== 'write') : textIn(reply));
    });
  }
}
