/** A client sends `elect` and receives `won`. Nodes exchange `solicit` and `vote`. */
import { schema, type TypeOf } from 'ironkeel/host';

export const electionSchema = schema((S) =>
  S.sum('tag')({
    elect: S.struct({ tag: S.literal('elect'), seqno: S.nat }),
    solicit: S.struct({ tag: S.literal('solicit'), term: S.nat }),
    vote: S.struct({ tag: S.literal('vote'), term: S.nat }),
    won: S.struct({ tag: S.literal('won'), term: S.nat, seqno: S.nat }),
  }),
);

export type Message = TypeOf<typeof electionSchema>;
