/** What clients may rely on: one counter, and each increment at most once. Trusted: read it. */
import { type Check, holds, violated } from '../../src/spec/check.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { O } from '../../src/spec/prelude.js';
import type { Service } from '../../src/spec/service.js';
import type { CounterMessage } from './messages.js';

/** One increment, as its client names it. */
export interface Request {
  readonly client: EndPoint;
  readonly seqno: number;
}

/** The increments in their order; how many there are is the count. */
export interface CounterSpec {
  readonly executed: readonly Request[];
}

export const same = (a: Request | undefined, b: Request): boolean => a?.client === b.client && a.seqno === b.seqno;

/** The service that the cluster offers whose first node is `primary`. One atomic step executes one request. */
export const counterService = (primary: EndPoint): Service<CounterSpec, Request, CounterMessage> => ({
  name: 'primary-backup',
  init: { executed: [] },
  next: ({ executed }, request) =>
    executed.some((other) => same(other, request)) ? O.none : O.some({ executed: [...executed, request] }),
  justifies: ({ executed }, { source, target, message }) => {
    if (source !== primary) return holds;
    if (message.tag === 'incremented')
      return told(same(executed[message.count - 1], { client: target, seqno: message.seqno }), target, message.count);
    return message.tag === 'value' ? told(message.count <= executed.length, target, message.count) : holds;
  },
  asked: ({ client, seqno }, sent) =>
    sent.has({ source: client, target: primary, message: { tag: 'increment', seqno } })
      ? holds
      : violated('EXECUTED_UNASKED', 'every executed request was sent by a client', { client, seqno }),
});

const told = (justified: boolean, client: EndPoint, count: number): Check =>
  justified
    ? holds
    : violated('REPLY_UNJUSTIFIED', 'a client gets replies only to executed requests', { client, count });
