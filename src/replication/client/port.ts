/**
 * A client of IronRSM on a socket. The light way in: outcomes come by callback, and the caller tells the time.
 */
import { drawToken } from '../../client/draw-token.js';
import {
  openClientSocket,
  type SessionChoices,
  type SessionClientOptions,
  SessionPort,
} from '../../client/session-port.js';
import { type Naming, SharedSocket } from '../../client/shared-socket.js';
import type { Transport } from '../../network/transport.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { defaultServiceParameters } from '../shared/configuration.js';
import { type ServiceMessage, serviceCodec, serviceWireName } from '../shared/messages.js';
import { ClientCore } from './core.js';
import type { ClientSession } from './options.js';
import type { Outcome } from './outcome.js';
import type { Asked } from './pending.js';

/** How a client reaches a cluster. */
export interface ClientOptions extends SessionClientOptions {
  /** The nodes of the cluster's file: those with which it began, in their order, and behind them those that joined. */
  readonly replicas: readonly EndPoint[];
  /**
   * The cluster's `requestBytesMax`: a larger operation fails at once, and requests of several stay within it. Without
   * it the replicas refuse what is too large.
   */
  readonly requestBytesMax?: number;
}

/** How old the news of the members may be while a client is served. */
export const membersMs = 2000;

/** Opens the socket of a client or of a question for the status of replicas. `Left`: one sentence. */
export const openClientTransport = (options: ClientOptions): Promise<E.Either<string, Transport<ServiceMessage>>> =>
  openClientSocket(serviceWireName, serviceCodec, options);

const nameOf = (message: ServiceMessage): number | undefined => {
  switch (message.tag) {
    case 'open':
    case 'opened':
    case 'noRoom':
      return message.token;
    case 'request':
    case 'reply':
    case 'refused':
    case 'ended':
      return message.session;
    case 'read':
    case 'answer':
      return message.reader;
    default:
      return undefined;
  }
};

/** How clients on one socket are told apart. */
export const naming: Naming<ServiceMessage> = {
  nameOf,
  newsOf: (m) =>
    m.tag === 'redirect' || m.tag === 'status' ? `${m.tag} ${m.view.seqno} ${m.view.proposer}` : undefined,
};

/** One client and its socket. */
export class ClientPort extends SessionPort<ServiceMessage, Asked, Outcome, ClientCore> {
  readonly #options: ClientOptions;

  /** Takes over a transport, or takes a place on a shared socket. */
  constructor(on: Transport<ServiceMessage> | SharedSocket<ServiceMessage>, options: ClientOptions) {
    const socket = on instanceof SharedSocket ? on : new SharedSocket(on, naming);
    const { replicas, ordered = false, requestBytesMax, retryMs = 150, retryMsMax = 1000 } = options;
    const { window = defaultServiceParameters.sessionWindow } = options;
    const retries = {
      retryMs,
      retryMsMax,
      paced: true,
      random: Math.random,
      token: drawToken,
      opener: socket.transport.opener,
      membersMs,
    };
    const { unchunkedBytesMax } = socket.transport;
    const core = { replicas, ordered, requestBytesMax, unchunkedBytesMax, window, ...retries };
    super(socket, serviceCodec, (effects) => new ClientCore(core, effects), options.lookMs);
    this.#options = options;
  }

  /** Opens a client on a socket of its own. `Left` says in one sentence why that is not possible. */
  static async open(options: ClientOptions): Promise<E.Either<string, ClientPort>> {
    const transport = await openClientTransport(options);
    return E.isLeft(transport) ? transport : E.right(new ClientPort(transport.right, options));
  }

  /** One more client on this one's socket, with its options but for `choices`. Throws where the socket is closed. */
  another(choices: SessionChoices = {}): ClientPort {
    return new ClientPort(this.socket, { ...this.#options, ...choices });
  }

  /** The session, `undefined` while none is open. */
  get session(): ClientSession | undefined {
    return this.core.session;
  }
}
