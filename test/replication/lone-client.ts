/** One client under virtual time, against messages that the test makes. */

import { ClientCore, type ClientCoreOptions, type Outcome } from '../../src/replication/client/client.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { joined, type Message, type RsmMessage } from '../../systems/ironrsm/shared/messages.js';

export const replicas = [endPoint('127.0.0.1:7001'), endPoint('127.0.0.1:7002'), endPoint('127.0.0.1:7003')] as const;
export const [first, second, third] = replicas;
export const value = Buffer.from('value');
/** Of a request whose one operation is `value`, and of its reply. */
export const alone = joined([value]);

/**
 * A client under virtual time, with what it sent and how its operations ended. Each operation has a request of its own
 * unless the test gives a `requestBytesMax`. With `defers` they wait for a `flush`, which the client asks for in
 * `defers.count`.
 */
export const clientWith = (options: Partial<ClientCoreOptions> = {}, defers?: { count: number }) => {
  /** By call of the core and targets. */
  const sent: { readonly targets: readonly EndPoint[]; readonly messages: RsmMessage[] }[] = [];
  let sentInThisCall = false;
  const outcomes: [number, Outcome][] = [];
  let tokens = 40;
  const lone = new ClientCore(
    {
      ...{ replicas, ordered: false, window: 4, retryMs: 100, retryMsMax: 400, requestBytesMax: 1 },
      ...{ random: () => 0.5, token: () => tokens++, ...options },
    },
    {
      send: (targets, message) => {
        const last = sentInThisCall ? sent.at(-1) : undefined;
        if (last?.targets === targets) last.messages.push(message);
        else sent.push({ targets, messages: [message] });
        sentInThisCall = true;
        return true;
      },
      settled: (id, outcome) => outcomes.push([id, outcome]),
      ...(defers === undefined ? {} : { defer: () => void defers.count++ }),
    },
  );
  const core = new Proxy(lone, {
    get: (_, name) => {
      sentInThisCall = false;
      const member: unknown = Reflect.get(lone, name, lone);
      return typeof member === 'function' ? member.bind(lone) : member;
    },
  });
  /** The seqnos of the requests in the last send. */
  const lastSeqnos = (): number[] => (sent.at(-1)?.messages ?? []).map((m) => (m.tag === 'request' ? m.seqno : -1));
  return { core, sent, outcomes, lastSeqnos };
};

export const opened = (token = 40, session = 9): Message<'opened'> => ({ tag: 'opened', token, session, time: 0 });
export const reply = (seqno: number, session = 9, replies = alone): Message<'reply'> => ({
  ...{ tag: 'reply', session, seqno, time: 0, value: replies },
});
export const refused = (seqno: number, reason: Message<'refused'>['reason'], session = 9): Message<'refused'> => ({
  ...{ tag: 'refused', session, seqno, time: 0, reason },
});
/** `high`: of the session, the highest seqno executed; null where that is not known any more. */
export const ended = (high: number | null = null, session = 9): Message<'ended'> => ({
  ...{ tag: 'ended', session, time: 0, high },
});
export const noRoom = (token = 40): Message<'noRoom'> => ({ tag: 'noRoom', token, time: 0 });
export const redirect = (seqno: number, proposer: number): Message<'redirect'> => ({
  ...{ tag: 'redirect', view: { seqno, proposer } },
});

/** A client whose session 9 was opened by the second replica, with `requests` outstanding, made at 0 for 5 s. */
export const openClient = (requests: number, options: Partial<ClientCoreOptions> = {}) => {
  const client = clientWith(options);
  for (let i = 0; i < requests; i++) client.core.request(0, value, 5000);
  client.core.onPacket(second, opened(), 0);
  return client;
};
