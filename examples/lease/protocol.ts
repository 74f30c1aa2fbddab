/** The protocol of one node. A timer is a clock reading in the state, and an action that is due `at` that reading. */
import { actionsOf, type EndPoint, protocolOf } from 'ironkeel/protocol';
import type { Constants, Message } from './messages.js';

export interface Node extends Constants {
  readonly me: EndPoint;
  readonly grantor: EndPoint;
  /** The latest token that this node has issued or received. */
  readonly token: number;
  /** On the grantor: the owner of `token`, and the end of its lease. */
  readonly owner: EndPoint | null;
  readonly grantedUntilMs: number;
  /** On a worker: the end of its lease, and the time of its next request. */
  readonly heldUntilMs: number;
  readonly askAtMs: number;
}

const init = ({ nodes, parameters }: Constants, me: EndPoint): Node => ({
  nodes,
  parameters,
  me,
  grantor: nodes[0] as EndPoint,
  token: 0,
  owner: null,
  grantedUntilMs: 0,
  heldUntilMs: 0,
  askAtMs: 0,
});

const { at, on, onAt } = actionsOf<Node, Message>();

export const protocol = protocolOf('lease', init, {
  // The action moves its own deadline, so it retransmits until a grant arrives.
  ask: at(
    (s) => (s.me === s.grantor ? Infinity : s.askAtMs),
    (s, nowMs) => ({
      state: { ...s, askAtMs: nowMs + s.parameters.retryMs },
      sends: [{ source: s.me, target: s.grantor, message: { tag: 'ask', askedMs: nowMs } }],
    }),
  ),
  grant: onAt('ask', (s, { source, message: { askedMs } }, nowMs) => {
    const isFree = nowMs >= s.grantedUntilMs;
    if (s.me !== s.grantor || !s.nodes.includes(source) || !(isFree || source === s.owner)) return undefined;
    const token = isFree ? s.token + 1 : s.token;
    return {
      state: { ...s, token, owner: source, grantedUntilMs: nowMs + s.parameters.leaseMs },
      sends: [{ source: s.me, target: source, message: { tag: 'grant', askedMs, token } }],
    };
  }),
  hold: on('grant', (s, { source, message: { askedMs, token } }) => {
    if (source !== s.grantor || token <= s.token) return undefined;
    const { leaseMs } = s.parameters;
    // A grant may be delayed, so the lease counts from the request. The margin covers a faster clock on the grantor.
    const heldUntilMs = askedMs + Math.floor(leaseMs * 0.85);
    return { state: { ...s, token, heldUntilMs, askAtMs: askedMs + 2 * leaseMs }, sends: [] };
  }),
});
