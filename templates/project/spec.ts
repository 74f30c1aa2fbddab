/** The spec: tickets are numbered 1, 2, 3 and so on, and each has one owner. Nothing checks this file, so review it. */
import { type EndPoint, holds, O, type Service, violated } from 'ironkeel/protocol';
import type { TicketMessage } from './messages.js';

/** A request for a ticket. A retry has the same `seqno`, and is the same request. */
export interface TicketRequest {
  readonly client: EndPoint;
  readonly seqno: number;
}

/** The state of the spec: `owners[n - 1]` is the request that received ticket `n`. */
export interface TicketSpec {
  readonly owners: readonly TicketRequest[];
}

const same = (a: TicketRequest | undefined, b: TicketRequest): boolean => a?.client === b.client && a.seqno === b.seqno;

/** The service that clients reach at `first`. Each atomic step issues one ticket. */
export const ticketService = (first: EndPoint): Service<TicketSpec, TicketRequest, TicketMessage> => ({
  name: 'tickets',
  init: { owners: [] },
  next: ({ owners }, request) =>
    owners.some((owner) => same(owner, request)) ? O.none : O.some({ owners: [...owners, request] }),
  justifies: ({ owners }, { source, target, message }) => {
    if (source !== first || message.tag !== 'ticket') return holds;
    const { number, seqno } = message;
    return same(owners[number - 1], { client: target, seqno })
      ? holds
      : violated('TICKET_OF_ANOTHER', 'a client receives only its own ticket', { client: target, number });
  },
  asked: ({ client, seqno }, sent) =>
    sent.has({ source: client, target: first, message: { tag: 'take', seqno } })
      ? holds
      : violated('TICKET_UNASKED', 'every ticket was requested by its owner', { client, seqno }),
});
