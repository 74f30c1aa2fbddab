/** Real UDP sockets whose outgoing datagrams can be held back, as a congested link would hold them. */
import * as dgram from 'node:dgram';
import { DgramAsPromised } from 'dgram-as-promised';
import { type MockInstance, vi } from 'vitest';
import { machineDgram } from '../../network/direct/direct.js';

type SendCallback = (error: Error | null, bytes: number) => void;

/**
 * Provides the socket of every transport that this process opens before `release`, so a client needs no option for it.
 * The sockets send at once, except between `hold` and `release`.
 */
export class DelayingNetwork {
  /** Whether a transport has opened one of these sockets. */
  isUsed = false;
  #held: (() => void)[] | undefined;
  readonly #spy: MockInstance;

  constructor() {
    const open = DgramAsPromised.createSocket.bind(DgramAsPromised);
    const delaying = { createSocket: this.#createSocket.bind(this) } as unknown as typeof dgram;
    this.#spy = vi
      .spyOn(DgramAsPromised, 'createSocket')
      .mockImplementation((options) =>
        open(
          typeof options === 'object' && options.dgram === machineDgram() ? { ...options, dgram: delaying } : options,
        ),
      );
  }

  /** Keeps every datagram that is sent from now on. The sender sees no error. */
  hold(): void {
    this.#held ??= [];
  }

  /** Sends the held datagrams in their order, each from its own socket unless that has closed. Idempotent. */
  release(): void {
    this.#spy.mockRestore();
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
