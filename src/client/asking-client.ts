/** A promise-based client, with its own socket, for a system without sessions. */
import type { Codec } from '../network/codec/codec.js';
import { E } from '../spec/prelude.js';
import { AskingCore, type AskingOutcome, type ClientWords } from './asking.js';
import { type BadArgument, badArgument, type Closed, closedError, type Timeout, timeoutProblem } from './failure.js';
import type { RetryOptions } from './retry-clock.js';
import { type ClientSocketOptions, openClientSocket, SessionPort } from './session-port.js';
import { TimedClient } from './timed-client.js';

/** How a client reaches a cluster. By default, the retry delay starts at 100 ms and grows to one second. */
export interface AskingClientOptions extends ClientSocketOptions, Partial<RetryOptions> {
  /** The timeout for requests that do not specify their own. Default 5000. */
  readonly timeoutMs?: number;
}

/** A client with one request in flight at a time. Further requests are queued in order. */
export class AskingClient<Asked, Answer> {
  readonly #client: TimedClient<Asked, AskingOutcome<Answer>>;
  readonly #timeoutMs: number;

  private constructor(client: TimedClient<Asked, AskingOutcome<Answer>>, timeoutMs: number) {
    this.#client = client;
    this.#timeoutMs = timeoutMs;
  }

  /** Opens a client for a cluster of `system`. On failure, returns a `Left` with a one-sentence reason. */
  static async open<M, Asked, Answer>(
    system: string,
    codec: Codec<M>,
    words: ClientWords<M, Asked, Answer>,
    { timeoutMs = 5000, retryMs = 100, retryMsMax = 1000, random = Math.random, ...socket }: AskingClientOptions,
  ): Promise<E.Either<string, AskingClient<Asked, Answer>>> {
    const transport = await openClientSocket(system, codec, socket);
    if (E.isLeft(transport)) return transport;
    // Start from the time in microseconds, so a later client that reuses the port gets higher sequence numbers.
    const seqno = Date.now() * 1000;
    const retries = { retryMs, retryMsMax, random };
    const port = new SessionPort<M, Asked, AskingOutcome<Answer>, AskingCore<M, Asked, Answer>>(
      transport.right,
      codec,
      (effects) => new AskingCore(words, seqno, effects, retries),
    );
    return E.right(new AskingClient(new TimedClient(port), timeoutMs));
  }

  /** Sends a request, and retries until a reply arrives or the timeout expires. */
  ask(asked: Asked, timeoutMs = this.#timeoutMs): Promise<E.Either<Timeout | Closed | BadArgument, Answer>> {
    if (this.#client.closed) return Promise.resolve(E.left(closedError(false)));
    const problem = timeoutProblem(timeoutMs);
    if (problem !== undefined) return Promise.resolve(E.left(badArgument(problem)));
    return new Promise((resolve) => this.#client.ask(asked, timeoutMs, resolve));
  }

  /** Closes the socket. Pending requests fail with `Closed`. Idempotent. */
  close(): Promise<void> {
    return this.#client.close();
  }
}
