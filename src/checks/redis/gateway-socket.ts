/** Presents the simulator's client socket, which already has a transport, as the transport of a gateway. */
import type { OpenDoor } from '../../client/gateway-sessions.js';
import type { Codec } from '../../network/codec/codec.js';
import type { EventLoop } from '../../network/event-loop.js';
import type { Transport } from '../../network/transport.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import type { ClientIo } from '../simulator/simulated-system.js';

/** A gateway's host, and its ways to that host and to the others. */
export interface GatewayLinks<M> {
  readonly me: EndPoint;
  readonly transport: Transport<M>;
  readonly openDoor: OpenDoor<M>;
}

/** The part of a transport that a gateway uses. */
export class GatewaySocket<M> {
  readonly opener = '';
  readonly inbox: { readonly packet: Packet<M> }[] = [];
  readonly io: ClientIo<M>;
  readonly #codec: Codec<M>;
  readonly #transferMs: ClientIo<M>['transferMs'];
  #listener = (): void => undefined;

  /** With `transferMs`, retries adapt to the distance that the transport has measured. */
  constructor(io: ClientIo<M>, codec: Codec<M>, transferMs?: ClientIo<M>['transferMs']) {
    this.#transferMs = transferMs;
    this.io = io;
    this.#codec = codec;
  }

  get transferMs(): number | undefined {
    return this.#transferMs?.();
  }

  linksAt(me: EndPoint): GatewayLinks<M> {
    return {
      me,
      transport: this as unknown as Transport<M>,
      openDoor: () => ({ put: (message) => this.io.send(me, message), close: () => undefined }),
    };
  }

  /** The gateway gets the packet in the next turn of `loop`. */
  receive(packet: Packet<M>, loop: EventLoop | undefined): void {
    if (this.inbox.push({ packet }) === 1) loop?.setImmediate(() => this.#listener());
  }

  send(target: EndPoint, bytes: Uint8Array): void {
    const message = this.#codec.decode(bytes);
    if (E.isLeft(message)) throw new Error(message.left);
    this.io.send(target, message.right);
  }

  onMessages(listener: () => void): void {
    this.#listener = listener;
  }

  onBirth(): void {}
  know(): void {}
  flush(): void {}
}
