/** The sessions of store clients and gateways. Each has one request in flight, and many share a socket. */
import { AskingCore, type AskingOutcome } from '../../../client/asking.js';
import type { ClientEffects } from '../../../client/session-port.js';
import type { Naming } from '../../../client/shared-socket.js';
import { codecOf } from '../../../network/codec/message-codec.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { resultIn } from '../clients.js';
import { type NodeMessage, nodeSchema } from '../shared/messages.js';
import type { StoreRequest } from './requests.js';

/** The `result` of a reply, or why there is none. */
export type SessionOutcome = AskingOutcome<unknown>;

/** The client of one session. */
export type SessionCore = AskingCore<NodeMessage, StoreRequest, unknown>;

/** The codec of a compiled system's messages. */
export const codec = codecOf(nodeSchema);

/** Tells the sessions of a socket apart. */
export const naming: Naming<NodeMessage> = {
  nameOf: (message) => ('session' in message ? message.session : undefined),
};

const retries = { retryMs: 150, retryMsMax: 500, random: Math.random };

/** The client of `session`. It asks the first of `targets` first. `nodes` are in the configuration's order. */
export const sessionCore = (
  nodes: readonly EndPoint[],
  targets: readonly EndPoint[],
  session: number,
  effects: ClientEffects<NodeMessage, SessionOutcome>,
): SessionCore =>
  new AskingCore<NodeMessage, StoreRequest, unknown>(
    {
      targets,
      request: ([name, ...args], seqno) => ({ tag: 'request', session, seqno, name, args }),
      answer: (_, seqno, m) =>
        m.tag === 'reply' && m.session === session && m.seqno === seqno ? resultIn(m.result) : undefined,
      redirect: (_, seqno, m) =>
        m.tag === 'redirect' && m.session === session && m.seqno === seqno ? nodes[m.node - 1] : undefined,
    },
    // A later process may get the same port. Its requests must not look like retries of this one's.
    Date.now() * 1000,
    effects,
    retries,
  );
