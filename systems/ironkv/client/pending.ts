/** What a client of IronKV was asked for: a request of its own for each command. */
import { timedOut } from '../../../src/client/failure.js';
import type { Ended, Request } from '../../../src/client/request-core.js';
import type { Retry } from '../../../src/client/retry-clock.js';
import type { SessionWindow } from '../../../src/client/session-window.js';
import { type Command, isRead, textOfKey } from '../shared/commands.js';
import type { Session } from '../shared/messages.js';
import type { Backlog } from './backlogs.js';
import { type ClientError, failed, type Settlement } from './outcome.js';

/** A request without an outcome. Of one that waits to be sent, `retryAtMs` is when it may be. */
export interface Pending extends Retry, Request<Command> {
  /** The text of its key. */
  readonly key: string;
  /** The session's in which it has its seqno. */
  readonly window: Window;
  seqno: number;
  /** The index of the host that it is on its way to; `undefined` while it waits to be sent (again). */
  target: number | undefined;
  /** Of the copy that was sent last: the time of its host from which on that one does not execute it. */
  until: number;
  /** When it was sent first; `undefined` before. */
  sentAtMs: number | undefined;
  /** When a host last sent it elsewhere: what it waited until then, it waited for no host's turn. */
  redirectedAtMs: number | undefined;
  /** Whether it was ever sent to a host from which a reply may be lost: it may have been executed there unheard. */
  maybeUnheard: boolean;
  /** Times that nobody answered. */
  silences: number;
  /** Redirects followed since the last silence. */
  redirects: number;
  /** Against whose pace it counts, where each host has one. */
  backlog: Backlog | undefined;
}

/** Every so many silences another host is asked. */
export const silencesPerHost = 3;

/** Whether another host than the believed owner of its key is to be asked. */
export const isAstray = ({ silences }: Pending): boolean => silences > 0 && silences % silencesPerHost === 0;

/** The outstanding requests of a session. */
export type Window = SessionWindow<Session, Pending>;

/** When the request ends at the latest: those of an ordered session end together. */
export const endOf = (window: Window, pending: Pending, ordered: boolean): number =>
  ordered ? Math.min(pending.deadlineMs, window.get(window.floor)?.deadlineMs ?? Infinity) : pending.deadlineMs;

/** A request that was not sent yet. */
export const pendingOf = (request: Request<Command>, window: Window, waitMs: number): Pending => ({
  // No spread: with further fields behind it, each object would get hidden classes of its own.
  id: request.id,
  asked: request.asked,
  timeoutMs: request.timeoutMs,
  deadlineMs: request.deadlineMs,
  key: textOfKey(request.asked.key),
  window,
  seqno: -1,
  target: undefined,
  until: 0,
  sentAtMs: undefined,
  redirectedAtMs: undefined,
  maybeUnheard: false,
  retryAtMs: 0,
  waitMs,
  silences: 0,
  redirects: 0,
  backlog: undefined,
});

/** The end of a request whose time is over. */
export const overdue = ({ id, timeoutMs, sentAtMs }: Pending): Ended<Settlement> => [
  id,
  failed(timedOut(timeoutMs, sentAtMs !== undefined)),
];

/**
 * What becomes of the requests of a session that ended: those that are lost, with what `errorOf` gives, and those that
 * may go on in another one.
 */
export const partsOf = (
  window: Window,
  ordered: boolean,
  nowMs: number,
  errorOf: (pending: Pending) => ClientError,
): { readonly lost: readonly Ended<Settlement>[]; readonly again: readonly Pending[] } => {
  const again: Pending[] = [];
  const lost: Ended<Settlement>[] = [];
  for (const pending of window.all()) {
    const harmless = pending.sentAtMs === undefined || (!ordered && isRead(pending.asked));
    if (nowMs >= pending.deadlineMs) lost.push(overdue(pending));
    else if (harmless) again.push(pending);
    else lost.push([pending.id, failed(errorOf(pending))]);
  }
  return { lost, again };
};
