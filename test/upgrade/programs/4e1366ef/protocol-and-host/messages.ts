/** What clients and nodes say to each other (README.md has the table). Codec, checks and generators come from it. */
import { schema, type TypeOf } from 'ironkeel/host';

export const ticketSchema = schema((S) =>
  S.sum('tag')({
    take: S.struct({ tag: S.literal('take'), seqno: S.nat }),
    pass: S.struct({ tag: S.literal('pass'), number: S.nat, client: S.endPoint, seqno: S.nat }),
    ticket: S.struct({ tag: S.literal('ticket'), number: S.nat, seqno: S.nat }),
  }),
);

export type TicketMessage = TypeOf<typeof ticketSchema>;
