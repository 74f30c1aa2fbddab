/** The low-level client on a socket. It reports outcomes by callback, and the caller drives its timers. */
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
  /** The nodes of the cluster configuration: the founding members in order, then those that joined later. */
  readonly replicas: readonly EndPoint[];
  /**
   * The cluster's `requestBytesMax`. A larger operation fails at once, and a request with several operations stays
   * within it. Without this option, the client relies on the replicas to refuse oversized requests.
   */
  readonly requestBytesMax?: number;
}

/** How often a client refreshes the member list while it gets replies. */
export const membersMs = 2000;

/** The retry settings of libraries and gateways. */
export const defaultRetries = { retryMs: 150, retryMsMax: 1000, paced: true, membersMs };

/** Opens a socket for requests or status queries. Returns `Left` with the reason on failure. */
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

/** Routes messages to the clients that share a socket. */
export const naming: Naming<ServiceMessage> = {
  nameOf,
  newsOf: (m) =>
    m.tag === 'redirect' || m.tag === 'status' ? `${m.tag} ${m.view.seqno} ${m.view.proposer}` : undefined,
};

/** One client and its socket. */
export class ClientPort extends SessionPort<ServiceMessage, Asked, Outcome, ClientCore> {
  readonly #options: ClientOptions;

  /** Takes ownership of a transport, or attaches to a shared socket. */
  constructor(on: Transport<ServiceMessage> | SharedSocket<ServiceMessage>, options: ClientOptions) {
    const socket = on instanceof SharedSocket ? on : new SharedSocket(on, naming);
    const {
      replicas,
      ordered = false,
      requestBytesMax,
      retryMs = defaultRetries.retryMs,
      retryMsMax = defaultRetries.retryMsMax,
    } = options;
    const { window = defaultServiceParameters.sessionWindow } = options;
    const retries = {
      retryMs,
      retryMsMax,
      repeatsOvertaken: !ordered,
      paced: true,
      random: Math.random,
      token: drawToken,
      opener: socket.transport.opener,
      membersMs,
    };
    const { unchunkedBytesMax } = socket.transport;
    const core = { replicas, ordered, requestBytesMax, unchunkedBytesMax, window, ...retries };
    super(socket, serviceCodec, (effects) => new ClientCore(core, effects), options.lookMs, options.memberList);
    this.#options = options;
  }

  /** Opens a client on its own socket. Returns `Left` with the reason on failure. */
  static async open(options: ClientOptions): Promise<E.Either<string, ClientPort>> {
    const transport = await openClientTransport(options);
    return E.isLeft(transport) ? transport : E.right(new ClientPort(transport.right, options));
  }

  /** Creates another client on the same socket. `choices` override the options. Throws if the socket is closed. */
  another(choices: SessionChoices = {}): ClientPort {
    return new ClientPort(this.socket, { ...this.#options, ...choices });
  }

  /** The presumed leader, if any. */
  get leader(): EndPoint | undefined {
    return this.core.leader;
  }

  /** The session, `undefined` while none is open. */
  get session(): ClientSession | undefined {
    return this.core.session;
  }
}
