/** Restores the order of an ordered session's requests, because the log would skip those that arrive early. */
import { EarlyRequests } from '../network/early-requests.js';
import type { Resequencer } from '../network/inbox.js';
import type { ServiceMessage } from './shared/messages.js';

/** A live session in the replica's executed state. */
interface Session {
  readonly token: number;
  readonly ordered: boolean;
  readonly high: number;
}

/** The resequencer of one replica. */
export const requestResequencer = (sessionOf: (id: number) => Session | undefined): Resequencer<ServiceMessage> =>
  new EarlyRequests<ServiceMessage>(({ message }) => {
    if (message.tag !== 'request') return undefined;
    const { session, token, seqno, floor } = message;
    const live = sessionOf(session);
    if (live?.ordered !== true || live.token !== token) return undefined;
    return { session, seqno, floor: Math.max(floor, live.high + 1) };
  }).resequence;
