/**
 * A node as a machine runs it: ordinary code over native values, written from README.md alone. It never imports the
 * protocol, which judges each of its steps before anything leaves.
 */
import type { ActionRecord, EndPoint, Host, Packet, StepIo } from 'ironkeel/host';
import type { TicketMessage } from './messages.js';

type Io = StepIo<TicketMessage, ActionRecord>;

/** Packets that a node takes in one step, at most. */
const receiveMax = 64;

export class TicketHost implements Host<TicketMessage, ActionRecord> {
  readonly me: EndPoint;
  readonly nodes: readonly EndPoint[];
  readonly #isFirst: boolean;
  readonly #next: EndPoint;
  readonly #previous: EndPoint;
  highest = 0;
  readonly given = new Map<EndPoint, { number: number; seqno: number }>();

  constructor(nodes: readonly EndPoint[], me: EndPoint) {
    this.me = me;
    this.nodes = nodes;
    const place = nodes.indexOf(me);
    this.#isFirst = place === 0;
    this.#next = nodes[(place + 1) % nodes.length] as EndPoint;
    this.#previous = nodes.at(place - 1) as EndPoint;
  }

  next(io: Io): void {
    for (const [index, packet] of io.receiveAll(receiveMax).entries()) {
      const action = this.#isFirst ? this.#asFirst(io, packet) : this.#asOther(io, packet);
      // For the judge: which action of README.md this was, and on which packet.
      io.record({ action, index });
    }
  }

  /** It does nothing without a packet. */
  wakeAtMs(): number {
    return Number.POSITIVE_INFINITY;
  }

  #asFirst(io: Io, { source, message }: Packet<TicketMessage>): string {
    if (message.tag === 'pass' && source === this.#previous) {
      io.send(message.client, { tag: 'ticket', number: message.number, seqno: message.seqno });
      return 'tell';
    }
    if (message.tag !== 'take') return 'ignore';
    const { seqno } = message;
    const last = this.given.get(source);
    if (last !== undefined && seqno < last.seqno) return 'ignore';
    if (last?.seqno === seqno) {
      io.send(this.#next, { tag: 'pass', client: source, ...last });
      return 'giveAgain';
    }
    this.highest++;
    io.touch('highest');
    this.given.set(source, { number: this.highest, seqno });
    io.touch('given', source);
    io.send(this.#next, { tag: 'pass', number: this.highest, client: source, seqno });
    return 'give';
  }

  #asOther(io: Io, { source, message }: Packet<TicketMessage>): string {
    if (message.tag !== 'pass' || source !== this.#previous) return 'ignore';
    if (message.number > this.highest) {
      this.highest = message.number;
      io.touch('highest');
    }
    io.send(this.#next, message);
    return 'note';
  }
}
