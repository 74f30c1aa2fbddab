/** A client of a system without sessions for programs: on a socket of its own, with promises. */
import type { Codec } from '../network/codec/codec.js';
import { E } from '../spec/prelude.js';
import { AskingCore, type AskingOutcome, type ClientWords } from './asking.js';
import { type BadArgument, badArgument, type Closed, closedError, type Timeout, timeoutProblem } from './failure.js';
import type { RetryOptions } from './retry-clock.js';
import { type ClientSocketOptions, openClientSocket, SessionPort } from './session-port.js';
import { TimedClient } from './timed-client.js';

/** How a client reaches a cluster. Waits for an answer begin at 100 ms and grow up to a second by default. */
export interface AskingClientOptions extends ClientSocketOptions, Partial<RetryOptions> {
  /** How long a request may take where the caller does not say. Default 5000. */
  readonly timeoutMs?: number;
}

/** One client. What it is asked while it waits for an answer is asked afterwards, in order. */
export class AskingClient<Asked, Answer> {
  readonly #client: TimedClient<Asked, AskingOutcome<Answer>>;
  readonly #timeoutMs: number;

  private constructor(client: TimedClient<Asked, AskingOutcome<Answer>>, timeoutMs: number) {
    this.#client = client;
    this.#timeoutMs = timeoutMs;
  }

  /** Opens a client of a cluster of `system`, whose messages `codec` reads. `Left`: why not, in one sentence. */
  static async open<M, Asked, Answer>(
    system: string,
    codec: Codec<M>,
    words: ClientWords<M, Asked, Answer>,
    { timeoutMs = 5000, retryMs = 100, retryMsMax = 1000, random = Math.random, ...socket }: AskingClientOptions,
  ): Promise<E.Either<string, AskingClient<Asked, Answer>>> {
    const transport = await openClientSocket(system, codec, socket);
    if (E.isLeft(transport)) return transport;
    // The clock in microseconds: a later client that is given the same port begins above.
    const seqno = Date.now() * 1000;
    const retries = { retryMs, retryMsMax, random };
    const port = new SessionPort<M, Asked, AskingOutcome<Answer>, AskingCore<M, Asked, Answer>>(
      transport.right,
      codec,
      (effects) => new AskingCore(words, seqno, effects, retries),
    );
    return E.right(new AskingClient(new TimedClient(port), timeoutMs));
  }

  /** Asks until an answer comes, or the time is over. */
  ask(asked: Asked, timeoutMs = this.#timeoutMs): Promise<E.Either<Timeout | Closed | BadArgument, Answer>> {
    if (this.#client.closed) return Promise.resolve(E.left(closedError(false)));
    const problem = timeoutProblem(timeoutMs);
    if (problem !== undefined) return Promise.resolve(E.left(badArgument(problem)));
    return new Promise((resolve) => this.#client.ask(asked, timeoutMs, resolve));
  }

  /** Closes the socket; what is unanswered fails as `Closed`. May be called again. */
  close(): Promise<void> {
    return this.#client.close();
  }
}
