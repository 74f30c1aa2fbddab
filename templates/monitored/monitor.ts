/** The link from the protocol to Booking.tla. It is trusted, and lists only what has no namesake and no default. */
import { linkOf } from 'ironkeel/refinement';
import { compiled } from './compiled.js';
import { protocol, schema } from './protocol.js';

export const monitor = linkOf(protocol, {
  schema,
  module: compiled,
  channels: {
    // The module says that `voter` is the sender, and the message has a field `guest`.
    votes: { vote: ({ request }) => ({ seat: request.seat }) },
    tickets: { bookReply: ({ result }) => result },
  },
});
