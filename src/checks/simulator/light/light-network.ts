/** The network of a light run. It carries whole encoded messages, without frames, checksums or retransmission. */
import type { Codec } from '../../../network/codec/codec.js';
import { Inbox } from '../../../network/inbox.js';
import type { Transport, TransportOptions } from '../../../network/transport.js';
import { type EndPoint, endPoint, joinAddress } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { ephemeralPortMin, type RunNetwork, type SimulatedDatagram } from '../machine/simulated-network.js';

/** All that a client, or a node without a bootstrap and a disk, uses of its transport. */
type UsedTransport<M> = Pick<
  Transport<M>,
  | 'me'
  | 'inbox'
  | 'pending'
  | 'onMessages'
  | 'onAside'
  | 'sendAside'
  | 'noteBusy'
  | 'send'
  | 'flush'
  | 'silence'
  | 'successor'
  | 'close'
>;

/** The messages of the control channel. In a light run, only a service sends any. */
const asides = new WeakSet<Uint8Array>();

class LightTransport<M> implements UsedTransport<M> {
  readonly me: EndPoint;
  readonly inbox: Inbox<M>;
  readonly successor: () => Transport<M>;
  readonly #codec: Codec<M>;
  readonly #onSend: (datagram: SimulatedDatagram) => void;
  #onMessages: (() => void) | undefined;
  #onAside: ((source: EndPoint, bytes: Uint8Array) => void) | undefined;

  constructor(network: LightNetwork, me: EndPoint, codec: Codec<M>, inboxMessagesMax: number) {
    this.me = me;
    this.inbox = new Inbox(inboxMessagesMax);
    this.successor = () => network.bind(me, codec, inboxMessagesMax);
    this.#codec = codec;
    this.#onSend = network.onSend;
  }

  get pending(): number {
    return this.inbox.size;
  }

  onMessages(callback: () => void): void {
    this.#onMessages = callback;
  }

  /** Drops the message if no process listens. */
  receive({ source, bytes }: SimulatedDatagram): void {
    if (this.#onMessages === undefined) return;
    if (asides.has(bytes)) {
      this.#onAside?.(source, bytes);
      return;
    }
    // Decode a copy. A host may keep views into its message, and must not be able to change the bytes that the judge
    // and later deliveries read.
    const message = this.#codec.decode(new Uint8Array(bytes));
    if (E.isLeft(message)) return;
    if (this.inbox.push({ packet: { source, target: this.me, message: message.right }, bytes })) this.#onMessages();
  }

  send(target: EndPoint, bytes: Uint8Array): void {
    this.#onSend({ source: this.me, target, bytes });
  }

  flush(): void {
    // `send` does not buffer.
  }

  onAside(callback: (source: EndPoint, bytes: Uint8Array) => void): void {
    this.#onAside = callback;
  }

  sendAside(target: EndPoint, bytes: Uint8Array): void {
    asides.add(bytes);
    this.send(target, bytes);
  }

  noteBusy(): void {
    // A light run gives its hosts no hints about links.
  }

  silence(): void {
    this.#onMessages = undefined;
  }

  async close(): Promise<void> {
    this.silence();
  }
}

/** The transports of a light run. Each datagram is one message. */
export class LightNetwork implements RunNetwork {
  readonly onSend: (datagram: SimulatedDatagram) => void;
  readonly #mayDrop: boolean;
  readonly #bound = new Map<EndPoint, { receive(datagram: SimulatedDatagram): void }>();
  #nextPort = ephemeralPortMin;

  /** Without `mayDrop`, inboxes are unbounded: a released backlog must not lose packets on a reliable network. */
  constructor(onSend: (datagram: SimulatedDatagram) => void, mayDrop: boolean) {
    this.onSend = onSend;
    this.#mayDrop = mayDrop;
  }

  async open<M>({ bind, codec, inboxMessagesMax }: TransportOptions<M>): Promise<Transport<M>> {
    const me = typeof bind === 'string' ? bind : endPoint(joinAddress(bind.address, this.#nextPort++));
    if (this.#bound.has(me)) throw new Error(`two simulated nodes or clients have the address ${me}`);
    return this.bind(me, codec, this.#mayDrop ? inboxMessagesMax : Number.MAX_SAFE_INTEGER);
  }

  /** A transport with an empty inbox, which replaces any other at `me`. */
  bind<M>(me: EndPoint, codec: Codec<M>, inboxMessagesMax: number): Transport<M> {
    const transport = new LightTransport(this, me, codec, inboxMessagesMax);
    this.#bound.set(me, transport);
    return transport as UsedTransport<M> as Transport<M>;
  }

  deliver(datagram: SimulatedDatagram): void {
    this.#bound.get(datagram.target)?.receive(datagram);
  }
}
