/** Reports a service's bugs to the node's log. A reply cannot carry the stack, which differs between replicas. */

import { channel } from 'node:diagnostics_channel';
import { isSignalWanted, sendSignal } from '../platform/signals.js';
import { framesOf, stackOf } from '../spec/error-stack.js';
import { isRefusal } from './api.js';
import type { Executed } from './definition.js';
import { isFailure } from './language.js';

/** A request that failed with an internal error. */
export interface RequestFailure {
  readonly service: string;
  readonly request: string;
  readonly error: string;
  readonly stack: string | undefined;
}

/** A channel reaches the node even if the service's module has loaded another copy of this package. */
const failures = channel('ironkeel.service.failure');

let reportedCount = 0;
failures.subscribe(() => reportedCount++);

/** How many internal errors this thread has reported, through any copy of this package. */
export const reportedFailureCount = (): number => reportedCount;

let last: Pick<RequestFailure, 'error' | 'stack'> | undefined;

/** The stack behind the internal error `error`, if that was the last one in this thread. */
export const stackOfFailure = (error: string): string | undefined => (last?.error === error ? last.stack : undefined);

/** Does nothing unless `executed` is an internal error. */
export const reportFailure = (service: string, request: string, { reply, thrown }: Omit<Executed, 'state'>): void => {
  if (!isFailure(reply)) return;
  const stack = stackOf(thrown);
  last = { error: reply.error, stack };
  failures.publish({ service, request, error: reply.error, stack } satisfies RequestFailure);
};

/** Gives the metrics the reply to the request with this name. */
export const reportResult = (name: string, reply: unknown): void => {
  if (!isSignalWanted()) return;
  const otherwise = isRefusal(reply) ? 'refused' : 'ok';
  sendSignal({ tag: 'requestResult', name, outcome: isFailure(reply) ? 'failed' : otherwise });
};

/** Host and judge each execute a request twice, and a client may repeat it without a pause. */
const quietMs = 10_000;

/** Calls `listener` at most once in ten seconds for each request name and place in the code. Returns how to stop. */
export const onRequestFailure = (listener: (failure: RequestFailure) => void): (() => void) => {
  const recent = new Set<string>();
  const receive = (message: unknown): void => {
    const failure = message as RequestFailure;
    const key = `${failure.service} ${failure.request} ${/(:\d+):\d+\)?$/.exec(framesOf(failure.stack)[0] ?? '')?.[1]}`;
    if (recent.has(key)) return;
    recent.add(key);
    // Clocks are replaced while a step is checked for purity, so the log line is written after it.
    queueMicrotask(() => {
      setTimeout(() => recent.delete(key), quietMs).unref();
      listener(failure);
    });
  };
  failures.subscribe(receive);
  return () => void failures.unsubscribe(receive);
};
