/** A client's pending requests, one per command. */
import { timedOut } from '../../../src/client/failure.js';
import type { Ended, Request } from '../../../src/client/request-core.js';
import type { Retry } from '../../../src/client/retry-clock.js';
import type { SessionWindow } from '../../../src/client/session-window.js';
import { type Command, isRead, textOfKey } from '../shared/commands.js';
import type { Session } from '../shared/messages.js';
import type { Backlog } from './backlogs.js';
import { type ClientError, failed, type Settlement } from './outcome.js';

/** A request without an outcome. While it waits to be sent, `retryAtMs` is the earliest send time. */
export interface Pending extends Retry, Request<Command> {
  /** The text of its key. */
  readonly key: string;
  /** The window of the session that assigned its seqno. */
  readonly window: Window;
  seqno: number;
  /** The host to which it is in flight, or `undefined` while it waits to be sent or resent. */
  target: number | undefined;
  /** The deadline in the latest copy, on its target's clock. */
  until: number;
  /** When it was first sent, if it was. */
  sentAtMs: number | undefined;
  /** When it was last redirected. Earlier waiting does not count toward the current host's latency. */
  redirectedAtMs: number | undefined;
  /** Whether it was ever sent over a lossy link, so that it may have executed and lost its reply. */
  maybeUnheard: boolean;
  /** The attempts since the last redirect that got no reply, or `OUT_OF_ORDER`. */
  silences: number;
  /** The redirects followed since the last unanswered attempt. */
  redirects: number;
  /** The per-host congestion window that it counts against, if any. */
  backlog: Backlog | undefined;
}

/** A request probes another host each time this many attempts go unanswered, in case its key's owner has changed. */
export const silencesPerHost = 3;

/** Whether this attempt is a probe. Probes cycle through all known hosts, starting after the presumed owner. */
export const isAstray = ({ silences }: Pending): boolean => silences > 0 && silences % silencesPerHost === 0;

/** The outstanding requests of a session. */
export type Window = SessionWindow<Session, Pending>;

/** The request's effective deadline. In an ordered session, it also ends when the oldest request times out. */
export const endOf = (window: Window, pending: Pending, ordered: boolean): number =>
  ordered ? Math.min(pending.deadlineMs, window.get(window.floor)?.deadlineMs ?? Infinity) : pending.deadlineMs;

/** A request that was not sent yet. */
export const pendingOf = (request: Request<Command>, window: Window, waitMs: number): Pending => ({
  // List the fields, because a spread followed by more fields would give each object its own V8 hidden class.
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

/** The result of a request that timed out. */
export const overdue = ({ id, timeoutMs, sentAtMs }: Pending): Ended<Settlement> => [
  id,
  failed(timedOut(timeoutMs, sentAtMs !== undefined)),
];

/**
 * Splits the requests of an ended session. Those in `lost` fail, with a timeout or with `errorOf`. Those in `again` can
 * safely continue in another session.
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
