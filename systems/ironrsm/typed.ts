/** The replication library's spec and low-level clients, with the types under which IronRSM exports them. */
import type * as client from '../../src/client/session-port.js';
import type { SharedSocket } from '../../src/client/shared-socket.js';
import type { Transport } from '../../src/network/transport.js';
import { ClientCore as ServiceCore } from '../../src/replication/client/core.js';
import type { ClientCoreOptions } from '../../src/replication/client/options.js';
import type { Outcome } from '../../src/replication/client/outcome.js';
import {
  type ClientOptions,
  openClientTransport,
  ClientPort as ServicePort,
} from '../../src/replication/client/port.js';
import type { ServiceMessage } from '../../src/replication/shared/messages.js';
import { type RsmSpec, type RsmStep, rsmService as service } from '../../src/replication/spec.js';
import { E } from '../../src/spec/prelude.js';
import type { Service } from '../../src/spec/service.js';
import type { Configuration } from './shared/configuration.js';
import type { RsmMessage } from './shared/messages.js';

/** The service that a cluster with this configuration offers. It ignores the messages of Multi-Paxos. */
export const rsmService = service as (c: Configuration) => Service<RsmSpec, RsmStep, RsmMessage>;

/** The side effects of a client core. */
export type ClientEffects = client.ClientEffects<RsmMessage, Outcome>;

/** A client and its session. It ignores the messages of Multi-Paxos. */
export class ClientCore extends ServiceCore {
  declare protected readonly effects: ClientEffects;

  constructor(options: ClientCoreOptions, effects: ClientEffects) {
    super(options, effects);
  }
}

/** One client and its socket. */
export class ClientPort extends ServicePort {
  declare protected readonly socket: SharedSocket<RsmMessage> & SharedSocket<ServiceMessage>;
  declare protected readonly core: ClientCore;
  readonly #options: ClientOptions;

  /** Takes over a transport, or attaches to a shared socket. */
  constructor(on: Transport<RsmMessage> | SharedSocket<RsmMessage>, options: ClientOptions) {
    super(on as Transport<ServiceMessage> | SharedSocket<ServiceMessage>, options);
    this.#options = options;
  }

  /** Creates another client on this socket, with `choices` overriding the options. Throws if the socket is closed. */
  override another(choices: client.SessionChoices = {}): ClientPort {
    return new ClientPort(this.socket, { ...this.#options, ...choices });
  }

  /** Opens a client on a socket of its own. `Left` says in one sentence why that is not possible. */
  static override async open(options: ClientOptions): Promise<E.Either<string, ClientPort>> {
    const transport = await openClientTransport(options);
    return E.isLeft(transport) ? transport : E.right(new ClientPort(transport.right as Transport<RsmMessage>, options));
  }
}
