/**
 * The client of IronRSM: asks again until a reply comes, finds the leader, and fails with a typed error that says what
 * is known.
 */
import { badArgument, closedError, timeoutProblem } from '../../client/failure.js';
import type { SessionChoices } from '../../client/session-port.js';
import { TimedClient } from '../../client/timed-client.js';
import { E } from '../../spec/prelude.js';
import { wireMax } from '../shared/messages.js';
import { type ClientError, type Outcome, refusedAsTooLarge } from './outcome.js';
import type { Asked } from './pending.js';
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

/** How long a request may take where the caller does not say. */
export const requestTimeoutMsDefault = 5000;

/** What `RsmClient.open` takes. */
export type RsmClientOptions = ClientOptions;

/** The public part of a `ClientPort`, so that an engine's own subclass fits too. */
interface Port extends Omit<ClientPort, 'another'> {
  another(choices?: SessionChoices): Port;
}

/**
 * One client with a session of its own, which is opened with the first request. Many requests may be outstanding; they
 * are executed in the order in which they were made only if the client was opened as `ordered`.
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

  /** Opens a client on a socket of its own. `Left` says in one sentence why that is not possible. */
  static async open(options: RsmClientOptions): Promise<E.Either<string, RsmClient>> {
    const port = await ClientPort.open(options);
    return E.isLeft(port) ? port : E.right(new RsmClient(port.right, options.requestBytesMax));
  }

  /**
   * One more client, with a session of its own on this one's socket: what they ask in one turn travels together. It has
   * this one's options but for `choices`. Each is closed by itself, and the last closes the socket; then this throws.
   */
  another(choices?: SessionChoices): RsmClient {
    return new RsmClient(this.#port.another(choices), this.#requestBytesMax);
  }

  /**
   * Has `value` executed, at most once, and gives the reply. `value` must not change until then. Requests made without
   * waiting in between leave together.
   */
  request(value: Uint8Array, options: RequestOptions = {}): Promise<E.Either<ClientError, Uint8Array>> {
    if (this.#client.closed) return Promise.resolve(E.left(closedError(false)));
    const { timeoutMs = requestTimeoutMsDefault, reads = false } = options;
    const problem = value instanceof Uint8Array ? timeoutProblem(timeoutMs) : 'an operation must be a Uint8Array';
    if (problem !== undefined) return Promise.resolve(E.left(badArgument(problem)));
    const refused = refusedAsTooLarge(value, this.#requestBytesMax);
    if (refused !== undefined) return Promise.resolve(E.left(refused));
    return new Promise((resolve) => {
      this.#client.ask(reads ? { reads: value } : value, timeoutMs, (outcome) =>
        // A copy: whoever keeps a reply should not keep the datagram that it came in.
        resolve(outcome.tag === 'reply' ? E.right(new Uint8Array(outcome.value)) : E.left(outcome.error)),
      );
    });
  }

  /** Closes the socket, unless others share it; what is unanswered fails as `Closed`. May be called again. */
  close(): Promise<void> {
    return this.#client.close();
  }
}
