/** The protocol of a WormSpace node, as a table of actions (README.md, "Actions"). */
import { actionsOf, anytime, uncheckedProtocolOf } from '../../../src/protocol/index.js';
import { usesChain } from '../shared/configuration.js';
import { type Message, paxosRequests, type WormMessage } from '../shared/messages.js';
import { acceptor } from './acceptor.js';
import { copy, forward, isCopying, order, positionOf, supply } from './chain.js';
import { bootedLibrary, chainReplied, retry, start } from './library.js';
import { count, preempted, spreadTrim } from './proposer.js';
import {
  bootedLink,
  countSeal,
  heartbeat,
  heartbeatDueMs,
  observe,
  preferredMembers,
  propose,
  reconfigure,
  retryDueMs,
  seal,
  wantsNewChain,
} from './reconfiguration.js';
import { initialNode, type Node, serverIndex, silently, to } from './state.js';

/** A node's job, as `ironkeel status` shows it. */
export const roleOf = (s: Node): Message<'status'>['role'] => {
  if (serverIndex(s, s.me) < 0) return 'library';
  if (!usesChain(s.constants)) return 'acceptor';
  const position = positionOf(s);
  if (position < 0) return 'removed';
  if (s.link.sealedMs !== null) return 'sealed';
  if (isCopying(s)) return 'copying';
  return position === 0 ? 'head' : position === s.link.chain.members.length - 1 ? 'tail' : 'middle';
};

const statusOf = (s: Node, nonce: number): Message<'status'> => ({
  tag: 'status',
  nonce,
  role: roleOf(s),
  epoch: s.link.chain.epoch,
  segments: s.store.segments.size,
  registers: s.store.cells.size,
});

const { on, onAt, at, choosing, onBoot } = actionsOf<Node, WormMessage>();

export const wormProtocol = uncheckedProtocolOf('wormspace', initialNode, {
  boot: onBoot((s, { nowMs, seed }) =>
    silently({ ...s, library: bootedLibrary(seed), link: bootedLink(s.link, nowMs) }),
  ),

  start: onAt('registerCall', start),
  count: on(['report', 'promise', 'promiseSegment', 'accepted', 'gone'], count),
  spreadTrim: on('gone', spreadTrim),
  preempted: on('nack', preempted),
  chainReplied: on('reply', chainReplied),
  // The backoff only schedules the action. Its guard allows an earlier retry, which older WALs contain.
  retry: { ...at((s) => s.library.retryAtMs ?? Infinity, retry), dueMs: retryDueMs },

  acceptor: on(paxosRequests, acceptor),

  order: on('request', order),
  forward: on('pass', forward),
  supply: on('fetch', supply),
  copy: on('page', copy),

  heartbeat: at(heartbeatDueMs, heartbeat),
  observe: onAt('heartbeat', observe),
  reconfigure: choosing<true>((s, _, nowMs) => (wantsNewChain(s, nowMs) ? [true] : [])).at(anytime, reconfigure),
  seal: onAt('seal', seal),
  countSeal: on('sealed', countSeal),
  propose: choosing<readonly number[]>((s, _, nowMs) => preferredMembers(s, nowMs)).at(anytime, propose),

  status: on('statusRequest', (s, { source, message }) => ({
    state: s,
    sends: [to(s, source, statusOf(s, message.nonce))],
  })),
});
