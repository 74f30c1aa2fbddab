/**
 * Restores the order of an ordered session's requests. A host refuses an early one, and new requests then overtake its
 * second copy, so a busy pipeline would keep being refused.
 */
import { EarlyRequests } from '../../src/network/early-requests.js';
import type { Resequencer } from '../../src/network/inbox.js';
import { type Message, textOfSession } from './shared/messages.js';

const isRequest = (message: { readonly tag: string }): message is Message<'request'> => message.tag === 'request';

/** The resequencer of a host, or of a member of a group. */
export const kvResequencer = <M extends { readonly tag: string }>(): Resequencer<M> =>
  new EarlyRequests<M>(({ message }) => {
    if (!isRequest(message) || !message.ordered) return undefined;
    const { session, seqno, floor } = message;
    return { session: textOfSession(session), seqno, floor };
  }).resequence;
