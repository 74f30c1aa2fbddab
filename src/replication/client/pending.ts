/** A client's pending operations, and the requests that carry them. */

import type { Ended, Request } from '../../client/request-core.js';
import type { Retry } from '../../client/retry-clock.js';
import type { SessionWindow } from '../../client/session-window.js';
import type { WaitingQueue } from '../../client/waiting-queue.js';
import { requestBudgetBytes } from '../../key-value/budget.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { joined, type Message, parted, partHeaderBytes, wireMax } from '../shared/messages.js';
import { type Outcome, replied } from './outcome.js';

/**
 * An encoded operation. Wrap a read-only operation in `reads`, so that it can bypass the log. One that may spend
 * much of a request's budget states the most in `costBytes`, so that it cannot make the others in its request fail.
 */
export type Asked =
  Uint8Array | { readonly reads: Uint8Array } | { readonly writes: Uint8Array; readonly costBytes: number };

/** Wraps an encoded operation as needed. */
export const askedOf = (operation: Uint8Array, reads: boolean, costBytes = 0): Asked => {
  if (reads) return { reads: operation };
  return costBytes > 0 ? { writes: operation, costBytes } : operation;
};

/** A caller's operation that has no outcome yet. */
export type Operation = Request<Asked>;

/** Unwraps the encoded operation. */
export const operationIn = (asked: Asked): Uint8Array => {
  if (asked instanceof Uint8Array) return asked;
  return 'reads' in asked ? asked.reads : asked.writes;
};

const costOf = ({ asked }: Operation): number =>
  asked instanceof Uint8Array || 'reads' in asked ? 0 : asked.costBytes;

/** Whether a request has an operation that may be costly. */
export const isCostly = ({ operations }: Pending): boolean => operations.some((operation) => costOf(operation) > 0);

/** The rest of the budget is for the values that a request reads, which must fit into its reply. */
const sharedCostBytesMax = requestBudgetBytes - wireMax.valueBytes;

/** A request without an outcome. */
export interface Pending extends Retry {
  /** All operations of the request, in order. `open` omits those that have timed out. */
  readonly operations: readonly Operation[];
  readonly value: Uint8Array;
  open: readonly Operation[];
  /** The earliest deadline in `open`. */
  deadlineMs: number;
  seqno: number;
  /** The deadline in log time. Every retry carries the same value, so that a `TOO_LATE` refusal is final. */
  until: number;
  /** The last recipient; `undefined` after a broadcast. */
  target: EndPoint | undefined;
  /** When it was sent first. */
  sentAtMs: number;
}

/** A session's ID and secret token. */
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

/** Removes and returns a request's timed-out operations. */
export const takeOverdueOf = (pending: Pending, nowMs: number): readonly Operation[] => {
  if (nowMs < pending.deadlineMs) return [];
  const overdue = pending.open.filter(({ deadlineMs }) => nowMs >= deadlineMs);
  pending.open = pending.open.filter(({ deadlineMs }) => nowMs < deadlineMs);
  pending.deadlineMs = firstDeadlineMs(pending.open);
  return overdue;
};

/**
 * Removes and returns all timed-out operations. The floor then passes requests that have no open operation, so that
 * they cannot execute after later ones.
 */
export const takeOverdue = (window: Window, nowMs: number): readonly Operation[] => {
  const overdue: Operation[] = [];
  for (const pending of window.all()) {
    overdue.push(...takeOverdueOf(pending, nowMs));
    if (pending.open.length === 0) window.remove(pending);
  }
  return overdue;
};

/** Matches the replies in `value` to the open operations. Returns `undefined` if their number is wrong. */
export const repliesTo = ({ operations, open }: Pending, value: Uint8Array): readonly Ended<Outcome>[] | undefined => {
  const replies = parted(value);
  if (replies.length !== operations.length) return undefined;
  const ended: Ended<Outcome>[] = [];
  for (let i = 0; i < operations.length; i++) {
    const operation = operations[i] as Operation;
    if (open !== operations && !open.includes(operation)) continue;
    ended.push([operation.id, replied(replies[i] as Uint8Array)]);
  }
  return ended;
};

/** Converts unanswered reads into operations that go through the log. */
export const asRequested = (reads: readonly Pending[]): readonly Operation[] =>
  reads.flatMap(({ open }) => open.map((operation) => ({ ...operation, asked: operationIn(operation.asked) })));

/** Caps the operations in one request. A larger batch gains little, and is executed or lost as a whole. */
const operationsMax = 64;

/** A request with this many operations takes no more if it would then outgrow a datagram. */
const operationsEnough = 16;

/** The maximum size of a request or read without its value. */
const requestHeaderBytes = 52;

/** Bounds on the operations that share a request. */
export interface Sharing {
  readonly bytesMax: number;
  /** The size of the largest message that is not split into chunks, which cost acks and copies. */
  readonly unchunkedBytesMax: number;
}

/** Selects read-only operations in `takeTogether`. */
export const readsOnly = ({ asked }: Operation): boolean => !(asked instanceof Uint8Array) && 'reads' in asked;

/** Dequeues the leading `wanted` operations that fit into one request. The first may have any size. */
export const takeTogether = (
  waiting: WaitingQueue<Operation>,
  { bytesMax, unchunkedBytesMax }: Sharing,
  wanted: (operation: Operation) => boolean = () => true,
): readonly Operation[] => {
  const taken: Operation[] = [];
  const room = unchunkedBytesMax - requestHeaderBytes;
  let bytes = 0;
  let costBytes = 0;
  while (taken.length < operationsMax) {
    const next = waiting.first;
    if (next === undefined || !wanted(next)) break;
    const isEnough = taken.length >= operationsEnough && bytes <= room;
    bytes += operationIn(next.asked).length + partHeaderBytes;
    costBytes += costOf(next);
    if (taken.length > 0 && (bytes > bytesMax || costBytes > sharedCostBytesMax || (isEnough && bytes > room))) break;
    taken.push(next);
    waiting.shift();
  }
  return taken;
};
