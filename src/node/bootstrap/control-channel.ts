/** Adapts a transport's control channel (`aside`), which carries bootstrap messages, for a main loop or a client. */
import type { NetworkCounters } from '../../network/counters.js';
import { Inbox } from '../../network/inbox.js';
import type { MembershipStatus } from '../../network/incarnation-filter.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { type BootstrapMessage, bootstrapCodec } from './messages.js';

/** The part of a transport that the bootstrap needs. */
export interface ControlTransport {
  readonly me: EndPoint;
  readonly counters: NetworkCounters;
  onAside(callback: (source: EndPoint, message: Uint8Array) => void): void;
  sendAside(target: EndPoint, message: Uint8Array): void;
  enter(standing: MembershipStatus): void;
}

const inboxMessagesMax = 1024;

/** Takes over a transport's control channel. Each message is sent immediately, in its own datagram. */
export class ControlChannel {
  readonly inbox = new Inbox<BootstrapMessage>(inboxMessagesMax);
  readonly #transport: ControlTransport;
  #onMessages: () => void = () => undefined;

  constructor(transport: ControlTransport) {
    const { me, counters } = transport;
    this.#transport = transport;
    transport.onAside((source, bytes) => {
      // Decode a copy: the judge reads the journaled bytes, which must not change if the host mutates the message.
      const message = bootstrapCodec.decode(new Uint8Array(bytes));
      if (E.isLeft(message)) counters.droppedInvalidMessage++;
      else if (this.inbox.push({ packet: { source, target: me, message: message.right }, bytes })) this.#onMessages();
      else counters.droppedInboxFull++;
    });
  }

  /** The number of packets in the inbox. */
  get pending(): number {
    return this.inbox.size;
  }

  onMessages(callback: () => void): void {
    this.#onMessages = callback;
  }

  send(target: EndPoint, bytes: Uint8Array): void {
    this.#transport.sendAside(target, bytes);
  }

  /** Does nothing, because `send` does not buffer. */
  flush(): void {}
}
