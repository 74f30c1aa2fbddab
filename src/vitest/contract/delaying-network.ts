/** Real UDP sockets whose outgoing datagrams can be held back, as a congested link would hold them. */
import * as dgram from 'node:dgram';

type SendCallback = (error: Error | null, bytes: number) => void;

/** The sockets of one client. They send at once, except between `hold` and `release`. */
export class DelayingNetwork {
  /** Whether the client has opened a socket through `dgram`. */
  isUsed = false;
  #held: (() => void)[] | undefined;

  /** A replacement for a transport's `dgram` module. It implements only `createSocket`. */
  get dgram(): typeof dgram {
    return { createSocket: (options: dgram.SocketOptions) => this.#createSocket(options) } as unknown as typeof dgram;
  }

  /** Keeps every datagram that is sent from now on. The sender sees no error. */
  hold(): void {
    this.#held ??= [];
  }

  /** Sends the held datagrams in their order, each from its own socket unless that has closed. */
  release(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const send of held) send();
  }

  #createSocket(options: dgram.SocketOptions): dgram.Socket {
    this.isUsed = true;
    const socket = dgram.createSocket(options);
    const [send, close] = [socket.send.bind(socket), socket.close.bind(socket)];
    let isClosed = false;
    return Object.assign(socket, {
      send: (datagram: Uint8Array, port: number, address: string, onSent?: SendCallback): void => {
        if (this.#held === undefined) {
          send(datagram, port, address, onSent);
          return;
        }
        // The sender may reuse its buffer after `onSent`.
        const copy = Buffer.from(datagram);
        this.#held.push(() => isClosed || send(copy, port, address));
        onSent?.(null, datagram.length);
      },
      close: (onClosed?: () => void): dgram.Socket => {
        isClosed = true;
        return close(onClosed);
      },
    });
  }
}
