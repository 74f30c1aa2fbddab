/** The protocol of a node of LockServ: server or agent (Verdi, `LockServ.v`). */
import { actionsOf, uncheckedProtocolOf } from '../../src/protocol/actions.js';
import type { Successor } from '../../src/protocol/protocol.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { add } from '../../src/spec/nat.js';
import type { LockServConstants, LockServMessage } from './shared.js';

/** What a node is doing. */
export type Role =
  /** The server: who holds the lock, and after it those who wait for it. */
  | { readonly tag: 'serving'; readonly queue: readonly EndPoint[] }
  | { readonly tag: 'resting'; readonly untilMs: number }
  | { readonly tag: 'waiting' }
  | { readonly tag: 'holding'; readonly untilMs: number };

/** The state of one node. `place` never changes. */
export interface Node {
  readonly place: LockServConstants & { readonly me: EndPoint };
  readonly role: Role;
}

const initNode = (constants: LockServConstants, me: EndPoint): Node => ({
  place: { ...constants, me },
  role: me === constants.nodes[0] ? { tag: 'serving', queue: [] } : { tag: 'resting', untilMs: 0 },
});

const next = (s: Node, role: Role, target?: EndPoint, message?: LockServMessage): Successor<Node, LockServMessage> => ({
  state: { ...s, role },
  sends: target === undefined || message === undefined ? [] : [{ source: s.place.me, target, message }],
});

const isAgent = ({ place: { nodes } }: Node, source: EndPoint): boolean => nodes.indexOf(source) > 0;

const { on, onAt, at } = actionsOf<Node, LockServMessage>();

export const lockServProtocol = uncheckedProtocolOf('lockserv', initNode, {
  enqueue: on('lock', (s, { source }) => {
    if (s.role.tag !== 'serving' || !isAgent(s, source)) return undefined;
    const queue = [...s.role.queue, source];
    return next(s, { tag: 'serving', queue }, queue.length === 1 ? source : undefined, { tag: 'locked' });
  }),
  // Nothing in it says to which `locked` it belongs: that is why it must not come twice.
  pass: on('unlock', (s, { source }) => {
    if (s.role.tag !== 'serving' || !isAgent(s, source)) return undefined;
    const queue = s.role.queue.slice(1);
    return next(s, { tag: 'serving', queue }, queue[0], { tag: 'locked' });
  }),
  take: onAt('locked', (s, { source }, nowMs) => {
    if (s.role.tag === 'serving' || source !== s.place.nodes[0]) return undefined;
    return next(s, { tag: 'holding', untilMs: add(nowMs, s.place.parameters.holdMs) });
  }),
  ask: at(
    ({ role }) => (role.tag === 'resting' ? role.untilMs : Infinity),
    (s) => next(s, { tag: 'waiting' }, s.place.nodes[0], { tag: 'lock' }),
  ),
  release: at(
    ({ role }) => (role.tag === 'holding' ? role.untilMs : Infinity),
    (s, nowMs) =>
      next(s, { tag: 'resting', untilMs: add(nowMs, s.place.parameters.restMs) }, s.place.nodes[0], { tag: 'unlock' }),
  ),
});
