/** What clients may rely on: tickets are numbered 1, 2, 3…, and nobody has that of another. Trusted: read it. */
import { type EndPoint, holds, O, type Service, violated } from 'ironkeel/protocol';
import type { TicketMessage } from './messages.js';

/** One wish for a ticket: a client may ask for the same one again, with the same `seqno`. */
export interface Wish {
  readonly client: EndPoint;
  readonly seqno: number;
}

/** Whose each ticket is: that of number 1 comes first. */
export interface TicketSpec {
  readonly owners: readonly Wish[];
}

const same = (a: Wish | undefined, b: Wish): boolean => a?.client === b.client && a.seqno === b.seqno;

/** The service of the cluster whose first node is `first`. One atomic step gives one ticket. */
export const ticketService = (first: EndPoint): Service<TicketSpec, Wish, TicketMessage> => ({
  name: 'tickets',
  init: { owners: [] },
  next: ({ owners }, wish) =>
    owners.some((owner) => same(owner, wish)) ? O.none : O.some({ owners: [...owners, wish] }),
  justifies: ({ owners }, { source, target, message }) => {
    if (source !== first || message.tag !== 'ticket') return holds;
    const { number, seqno } = message;
    return same(owners[number - 1], { client: target, seqno })
      ? holds
      : violated('TICKET_OF_ANOTHER', 'a client is told only of its own ticket', { client: target, number });
  },
  asked: ({ client, seqno }, sent) =>
    sent.has({ source: client, target: first, message: { tag: 'take', seqno } })
      ? holds
      : violated('TICKET_UNASKED', 'who has a ticket asked for it', { client, seqno }),
});
