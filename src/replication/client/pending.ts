/** What a client of IronRSM was asked for, and the requests that carry it. */
import type { Ended, Request } from '../../client/request-core.js';
import type { Retry } from '../../client/retry-clock.js';
import type { SessionWindow } from '../../client/session-window.js';
import type { WaitingQueue } from '../../client/waiting-queue.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { joined, type Message, parted, partHeaderBytes } from '../shared/messages.js';
import type { Outcome } from './outcome.js';

/** What a client is asked for: an operation, or one that only reads, which need not go through the log. */
export type Asked = Uint8Array | { readonly reads: Uint8Array };

/** What a caller asked for, without an outcome. */
export type Operation = Request<Asked>;

/** The operation itself. */
export const operationIn = (asked: Asked): Uint8Array => (asked instanceof Uint8Array ? asked : asked.reads);

/** A request without an outcome. */
export interface Pending extends Retry {
  /** What it carries, in order. Those that were given up are no longer in `open`. */
  readonly operations: readonly Operation[];
  readonly value: Uint8Array;
  open: readonly Operation[];
  /** Of the first of `open` to be given up. */
  deadlineMs: number;
  seqno: number;
  /**
   * The log's time from which on it is not executed: the same in every copy, so that a refusal as too late is the last
   * word.
   */
  until: number;
  /** Whom it was sent to last; `undefined` for all replicas. */
  target: EndPoint | undefined;
  /** When it was sent first. */
  sentAtMs: number;
}

/** A session by its number, and what proves that it is one's own. */
export interface OwnSession {
  readonly id: number;
  readonly token: number;
}

/** The outstanding requests of a session. */
export type Window = SessionWindow<OwnSession, Pending>;

const firstDeadlineMs = (operations: readonly Operation[]): number => {
  let first = Infinity;
  for (let i = 0; i < operations.length; i++) first = Math.min(first, (operations[i] as Operation).deadlineMs);
  return first;
};

/** A request that was not sent yet. */
export const pendingOf = (operations: readonly Operation[]): Pending => ({
  operations,
  value: joined(operations.map(({ asked }) => operationIn(asked))),
  open: operations,
  deadlineMs: firstDeadlineMs(operations),
  seqno: 0,
  until: 0,
  target: undefined,
  sentAtMs: 0,
  retryAtMs: Infinity,
  waitMs: 0,
});

/** A request as it is sent now; its floor may be higher than when it was sent before. */
export const requestOf = ({ session, floor }: Window, { seqno, until, value }: Pending): Message<'request'> => ({
  tag: 'request',
  session: session.id,
  token: session.token,
  seqno,
  floor,
  until,
  value,
});

/** Gives up what is overdue of one request, the caller's own. */
export const takeOverdueOf = (pending: Pending, nowMs: number): readonly Operation[] => {
  if (nowMs < pending.deadlineMs) return [];
  const overdue = pending.open.filter(({ deadlineMs }) => nowMs >= deadlineMs);
  pending.open = pending.open.filter(({ deadlineMs }) => nowMs < deadlineMs);
  pending.deadlineMs = firstDeadlineMs(pending.open);
  return overdue;
};

/**
 * Gives up what is outstanding and overdue, the caller's own: the floor passes requests of which nobody waits for
 * anything, so that they are not executed after what follows them.
 */
export const takeOverdue = (window: Window, nowMs: number): readonly Operation[] => {
  const overdue: Operation[] = [];
  for (const pending of window.all()) {
    overdue.push(...takeOverdueOf(pending, nowMs));
    if (pending.open.length === 0) window.remove(pending);
  }
  return overdue;
};

/** How those of whom nobody gave up end with the replies in `value`; `undefined` where it has more or fewer. */
export const repliesTo = ({ operations, open }: Pending, value: Uint8Array): readonly Ended<Outcome>[] | undefined => {
  const replies = parted(value);
  if (replies.length !== operations.length) return undefined;
  const ended: Ended<Outcome>[] = [];
  for (let i = 0; i < operations.length; i++) {
    const operation = operations[i] as Operation;
    if (open !== operations && !open.includes(operation)) continue;
    ended.push([operation.id, { tag: 'reply', value: replies[i] as Uint8Array }]);
  }
  return ended;
};

/** Reads without an answer as operations that go through the log. */
export const asRequested = (reads: readonly Pending[]): readonly Operation[] =>
  reads.flatMap(({ open }) => open.map((operation) => ({ ...operation, asked: operationIn(operation.asked) })));

/** Operations that share a request: more gain little, and are executed, or lost, together. */
const operationsMax = 64;

/** So many are worth a request of their own, where one more would make it too large for a datagram. */
const operationsEnough = 16;

/** Bytes of a request or a read beside its value, at most. */
const requestHeaderBytes = 52;

/** Bounds on the operations that share a request. */
export interface Sharing {
  readonly bytesMax: number;
  /** Of a message that needs no chunks, which cost acks and copies. */
  readonly unchunkedBytesMax: number;
}

/** For `takeTogether`: those that read. */
export const readsOnly = ({ asked }: Operation): boolean => !(asked instanceof Uint8Array);

/** Takes as many of the first as fit into one request and are `wanted`, at least one; none where the first is not. */
export const takeTogether = (
  waiting: WaitingQueue<Operation>,
  { bytesMax, unchunkedBytesMax }: Sharing,
  wanted: (operation: Operation) => boolean = () => true,
): readonly Operation[] => {
  const taken: Operation[] = [];
  const room = unchunkedBytesMax - requestHeaderBytes;
  let bytes = 0;
  while (taken.length < operationsMax) {
    const next = waiting.first;
    if (next === undefined || !wanted(next)) break;
    const isEnough = taken.length >= operationsEnough && bytes <= room;
    bytes += operationIn(next.asked).length + partHeaderBytes;
    if (taken.length > 0 && (bytes > bytesMax || (isEnough && bytes > room))) break;
    taken.push(next);
    waiting.shift();
  }
  return taken;
};
