/** The low-level IronKV client on a socket. Results arrive by callback, and the caller supplies the time. */
import { drawToken } from '../../../src/client/draw-token.js';
import type { GroupMembers } from '../../../src/client/group-router.js';
import {
  openClientSocket,
  type SessionChoices,
  type SessionClientOptions,
  SessionPort,
} from '../../../src/client/session-port.js';
import { type Naming, SharedSocket } from '../../../src/client/shared-socket.js';
import type { Transport } from '../../../src/network/transport.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import type { Command } from '../shared/commands.js';
import { defaultParameters } from '../shared/configuration.js';
import { type KvMessage, kvCodec } from '../shared/messages.js';
import { ClientCore } from './core.js';
import { addressingIn, openGroupTransport, type WithGroups } from './groups.js';
import type { Settlement } from './outcome.js';

/** How a client reaches a cluster. */
export interface ClientOptions extends SessionClientOptions {
  /** The hosts to contact first. The client discovers the others from their replies. */
  readonly hosts: readonly EndPoint[];
  /** For a replicated cluster: the nodes of each group. Then omit `hosts`, or give the groups' addresses. */
  readonly groups?: GroupMembers | undefined;
  /** The cluster's `keyBytesMax` and `valueBytesMax`, with the same defaults. Larger requests fail immediately. */
  readonly keyBytesMax?: number;
  readonly valueBytesMax?: number;
}

/** The default age at which an active session is replaced. */
export const renewMsDefault = 60_000;

/** Opens a client socket at the address `me`, or on any free port. `Left` explains a failure. */
export const openClientTransport = (
  options: ClientOptions,
  me?: EndPoint,
): Promise<E.Either<string, Transport<KvMessage>>> => {
  const { groups } = options;
  return groups === undefined
    ? openClientSocket('ironkv', kvCodec, options, me)
    : openGroupTransport({ ...options, groups }, me);
};

/** Routes messages to the clients that share a socket. */
export const naming: Naming<KvMessage> = {
  nameOf: (m) => {
    if ('session' in m) return m.session.nonce;
    if (m.tag === 'open') return m.nonce;
    return 'snapshot' in m && m.snapshot !== undefined ? m.nonce : undefined;
  },
  newsOf: (m) => (m.tag === 'status' && m.snapshot === undefined ? m.tag : undefined),
};

/** The retry settings of libraries and gateways. */
export const defaultRetries = { retryMs: 100, retryMsMax: 1000, paced: true, renewMs: renewMsDefault };

const portOptions = new WeakMap<ClientPort, ClientOptions>();

/** The options of a port. They are not part of its public interface. */
export const optionsOf = (port: ClientPort): ClientOptions => portOptions.get(port) as ClientOptions;

/** One client and its socket. */
export class ClientPort extends SessionPort<KvMessage, Command, Settlement, ClientCore> {
  /** Takes ownership of a transport, or attaches to a shared socket. */
  constructor(on: Transport<KvMessage> | SharedSocket<KvMessage>, options: ClientOptions) {
    const socket = on instanceof SharedSocket ? on : new SharedSocket(on, naming);
    const { hosts, ordered = false, window = defaultParameters.sessionWindowMax } = options;
    const { retryMs = defaultRetries.retryMs, retryMsMax = defaultRetries.retryMsMax } = options;
    const retries = {
      retryMs,
      retryMsMax,
      paced: true,
      unorderedReads: options.groups !== undefined,
      renewMs: renewMsDefault,
      random: Math.random,
      nonce: drawToken,
    };
    super(
      socket,
      kvCodec,
      (effects) => new ClientCore({ hosts, ordered, window, ...retries }, effects),
      options.lookMs,
      options.memberList,
    );
    portOptions.set(this, options);
  }

  /** Opens a client with its own socket. `Left` explains a failure. */
  static async open(given: ClientOptions | WithGroups<ClientOptions>): Promise<E.Either<string, ClientPort>> {
    const options = { ...given, ...addressingIn(given) };
    const transport = await openClientTransport(options);
    return E.isLeft(transport) ? transport : E.right(new ClientPort(transport.right, options));
  }

  /** Creates a client on the same socket, with `choices` overriding the options. Throws if the socket is closed. */
  another(choices: SessionChoices = {}): ClientPort {
    return new ClientPort(this.socket, { ...optionsOf(this), ...choices });
  }
}
