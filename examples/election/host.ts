/** The imperative code that runs on a node. It is written from README.md, and never imports the protocol. */
import type { ActionRecord, EndPoint, Host, Packet, StepIo } from 'ironkeel/host';
import type { Message } from './messages.js';

type Io = StepIo<Message, ActionRecord>;

const receiveMax = 64;

export class ElectionHost implements Host<Message, ActionRecord> {
  readonly me: EndPoint;
  readonly nodes: readonly EndPoint[];
  readonly #quorum: number;
  voted = 0;
  bid: { term: number; client: EndPoint; seqno: number; voters: EndPoint[] } | null = null;

  constructor(nodes: readonly EndPoint[], me: EndPoint) {
    this.me = me;
    this.nodes = nodes;
    this.#quorum = (nodes.length >> 1) + 1;
  }

  next(io: Io): void {
    for (const [index, packet] of io.receiveAll(receiveMax).entries())
      io.record({ action: this.#handle(io, packet), index });
  }

  /** A node has no timers: a client retries if an election fails. */
  wakeAtMs(): number {
    return Number.POSITIVE_INFINITY;
  }

  #handle(io: Io, { source, message }: Packet<Message>): string {
    const { bid } = this;
    if (message.tag === 'elect') {
      const term = 1 + (bid !== null && bid.term > this.voted ? bid.term : this.voted);
      this.bid = { term, client: source, seqno: message.seqno, voters: [] };
      io.touch('bid');
      for (const node of this.nodes) io.send(node, { tag: 'solicit', term });
      return 'stand';
    }
    if (!this.nodes.includes(source)) return 'ignore';
    if (message.tag === 'solicit' && message.term > this.voted) {
      this.voted = message.term;
      io.touch('voted');
      io.send(source, { tag: 'vote', term: message.term });
      return 'cast';
    }
    if (message.tag !== 'vote' || bid?.term !== message.term || bid.voters.includes(source)) return 'ignore';
    bid.voters.push(source);
    io.touch('bid');
    if (bid.voters.length === this.#quorum) io.send(bid.client, { tag: 'won', term: bid.term, seqno: bid.seqno });
    return 'count';
  }
}
