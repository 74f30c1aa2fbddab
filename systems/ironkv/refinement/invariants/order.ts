/** Invariants on request order and deadlines (README.md, "Why this is safe"). */
import { ofHistory } from '../../../../src/refinement/cluster/cluster.js';
import type { HostState } from '../../protocol/protocol.js';
import { type KvMessage, textOfSession } from '../../shared/messages.js';
import type { KvHistory } from '../history/history.js';
import type { Invariant } from './form.js';
import { ofAllKnowledge } from './knowledge.js';

export const nextIsTrue: Invariant = ofAllKnowledge(
  'NextIsTrue',
  'README.md, "Order within a session": `next` implies that the previous request executed',
  ({ history }, { session, next }) => {
    const highest = history.orders.get(textOfSession(session))?.highest ?? -1;
    return next <= highest + 1 ? undefined : { session, next, highest };
  },
);

export const orderIsKept: Invariant = ofHistory<HostState, KvMessage, KvHistory>(
  'OrderIsKept',
  'README.md, "Order within a session"',
  ({ history }) => history.orderConflict ?? undefined,
);

export const nothingTooLate: Invariant = ofHistory<HostState, KvMessage, KvHistory>(
  'NothingTooLate',
  'README.md, "An abandoned request never executes late"',
  ({ history }) => history.lateConflict ?? undefined,
);
