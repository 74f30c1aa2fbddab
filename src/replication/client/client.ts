/**
 * The client of a replicated service. It finds the leader and retries. Its errors say whether a request may have
 * executed.
 */
import { badArgument, closedError, timeoutProblem } from '../../client/failure.js';
import type { SessionChoices } from '../../client/session-port.js';
import { TimedClient } from '../../client/timed-client.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { wireMax } from '../shared/messages.js';
import { type ClientError, type Outcome, refusedAsTooLarge } from './outcome.js';
import { type Asked, askedOf } from './pending.js';
import { type ClientOptions, ClientPort } from './port.js';
import type { Requester, RequestOptions } from './typed.js';

export type { BadArgument, Known } from '../../client/failure.js';
export { ClientCore } from './core.js';
export type { ClientCoreOptions, ClientEffects, ClientSession } from './options.js';
export { type ClientError, type Outcome, refusedAsTooLarge } from './outcome.js';
export { type Asked, operationIn } from './pending.js';
export { type ClientOptions, ClientPort } from './port.js';
export { askStatus, type ReplicaStatus } from './status.js';
export {
  type ApplicationError,
  type CommandError,
  CounterClient,
  KvClient,
  type Requester,
  type RequestOptions,
} from './typed.js';

/** The default timeout of a request. */
export const requestTimeoutMsDefault = 5000;

/** The options of `RsmClient.open`. */
export type RsmClientOptions = ClientOptions;

/** The public part of a `ClientPort`, so that an engine's own subclass fits too. */
interface Port extends Omit<ClientPort, 'another' | 'leader'>, Partial<Pick<ClientPort, 'leader'>> {
  another(choices?: SessionChoices): Port;
}

/**
 * One client with a session of its own, which is opened with the first request that needs the log. Many requests may be
 * outstanding; they are executed in the order in which they were made only if the client was opened as `ordered`.
 */
export class RsmClient implements Requester {
  readonly #client: TimedClient<Asked, Outcome>;
  readonly #port: Port;
  readonly #requestBytesMax: number;

  /** Takes over `port`. */
  constructor(port: Port, requestBytesMax = wireMax.valueBytes) {
    this.#port = port;
    this.#client = new TimedClient(port);
    this.#requestBytesMax = requestBytesMax;
  }

  /** Opens a client on its own socket. Returns `Left` with the reason on failure. */
  static async open(options: RsmClientOptions): Promise<E.Either<string, RsmClient>> {
    const port = await ClientPort.open(options);
    return E.isLeft(port) ? port : E.right(new RsmClient(port.right, options.requestBytesMax));
  }

  /** The address of the presumed leader, if any. */
  get leader(): EndPoint | undefined {
    return this.#port.leader;
  }

  /**
   * Creates a client with its own session on the same socket, so that requests of the same event-loop turn are sent
   * together. `choices` override this client's options. Close each client separately. The last one closes the socket,
   * after which this method throws.
   */
  another(choices?: SessionChoices): RsmClient {
    return new RsmClient(this.#port.another(choices), this.#requestBytesMax);
  }

  /**
   * Executes `value` at most once, and resolves to the reply. Do not modify `value` until then. Requests made without
   * an `await` between them are sent together.
   */
  request(value: Uint8Array, options: RequestOptions = {}): Promise<E.Either<ClientError, Uint8Array>> {
    if (this.#client.closed) return Promise.resolve(E.left(closedError(false)));
    const { timeoutMs = requestTimeoutMsDefault, reads = false } = options;
    const problem = value instanceof Uint8Array ? timeoutProblem(timeoutMs) : 'an operation must be a Uint8Array';
    if (problem !== undefined) return Promise.resolve(E.left(badArgument(problem)));
    const refused = refusedAsTooLarge(value, this.#requestBytesMax);
    if (refused !== undefined) return Promise.resolve(E.left(refused));
    return new Promise((resolve) => {
      this.#client.ask(askedOf(value, reads, options.costBytes), timeoutMs, (outcome) =>
        // Copy the reply, so that it does not keep its whole datagram alive.
        resolve(outcome.tag === 'reply' ? E.right(new Uint8Array(outcome.value)) : E.left(outcome.error)),
      );
    });
  }

  /** Fails pending requests with `Closed`, and closes the socket unless other clients share it. Idempotent. */
  close(): Promise<void> {
    return this.#client.close();
  }
}
