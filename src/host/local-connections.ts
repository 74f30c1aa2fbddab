/** In-process connections, over which a client in a node's process talks to the node without a network. */
import type { Transport } from '../network/transport.js';
import type { EndPoint } from '../spec/endpoint.js';
import type { LoopTransport } from './main-loop.js';

/**
 * An in-process connection to a node. The node receives its packets as if they came from a socket, but none are lost in
 * transit.
 */
export interface LocalDoor<M> {
  /** Appends a packet to the node's inbox. `bytes` must encode `message`. Returns `false` if the inbox is full. */
  put(message: M, bytes: Uint8Array): boolean;
  close(): void;
}

/** Receives, in order, the messages that the node sent to an in-process client. */
export type LocalConnectionListener = (messages: readonly Uint8Array[]) => void;

/** Wraps a transport so that messages to in-process clients bypass the socket. */
export class LocalConnectionTransport<M> implements LoopTransport {
  readonly #transport: Transport<M>;
  readonly #soon: (callback: () => void) => void;
  readonly #localConnections = new Map<
    EndPoint,
    { readonly listener: LocalConnectionListener; messages: Uint8Array[] }
  >();

  /** `soon` must defer its callback until the main loop has finished the current step. */
  constructor(transport: Transport<M>, soon: (callback: () => void) => void) {
    this.#transport = transport;
    this.#soon = soon;
  }

  get pending(): number {
    return this.#transport.pending;
  }

  /** Whether `client` is connected in this process. */
  has(client: EndPoint): boolean {
    return this.#localConnections.has(client);
  }

  send(target: EndPoint, bytes: Uint8Array): void {
    const door = this.#localConnections.size === 0 ? undefined : this.#localConnections.get(target);
    if (door === undefined) {
      this.#transport.send(target, bytes);
      return;
    }
    if (door.messages.length === 0) {
      this.#soon(() => {
        const { messages } = door;
        door.messages = [];
        door.listener(messages);
      });
    }
    door.messages.push(bytes);
  }

  flush(): void {
    this.#transport.flush();
  }

  /** Connects `client`, and throws if it is already connected. `wake` schedules a step of the node. */
  open(client: EndPoint, listener: LocalConnectionListener, wake: () => void): LocalDoor<M> {
    if (this.#localConnections.has(client)) throw new Error(`${client} is already connected in this process`);
    this.#localConnections.set(client, { listener, messages: [] });
    const { inbox, me } = this.#transport;
    return {
      put: (message, bytes) => {
        if (!inbox.append({ packet: { source: client, target: me, message }, bytes })) return false;
        wake();
        return true;
      },
      close: () => {
        this.#localConnections.delete(client);
      },
    };
  }
}
