/**
 * The abstraction function of a replica, component by component: which part of the host's state is which part of the
 * protocol's (IronFleet, SOSP 2015, section 3.5).
 */
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import type { Component, PersistentComponent, TableComponent } from '../../../src/refinement/host/host-refinement.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { ReplicaHost } from '../host/host.js';
import type { InboundState } from '../host/inbound-state.js';
import type { Inbound, Promised, PromisedVote, Replica } from '../protocol/protocol.js';

const promisesOf = (host: ReplicaHost): PersistentMap<number, Promised> =>
  PersistentMap.of(
    [...host.proposer.promises].map(([sender, p]): [number, Promised] => [
      sender,
      {
        truncationPoint: p.truncationPoint,
        ahead: p.ahead,
        votes: PersistentMap.of(
          p.votes.map((v): [number, PromisedVote] => [v.opn, { ballot: v.ballot, batch: v.batch }]),
        ),
        votedMax: p.votes.reduce((max, { opn }) => Math.max(max, opn), -1),
      },
    ]),
  );

type Table = PersistentMap<string | number, unknown>;

/** What is asked of a map of the host. */
interface Native {
  readonly size: number;
  get(key: string | number): unknown;
  keys(): Iterable<string | number>;
}

const table = (
  name: string,
  native: (host: ReplicaHost) => Native,
  protocol: (state: Replica) => unknown,
): TableComponent<ReplicaHost, Replica> => ({
  kind: 'table',
  name,
  hostAt: (host, key) => native(host).get(key),
  hostKeys: (host) => native(host).keys(),
  hostSize: (host) => native(host).size,
  protocol: (state) => protocol(state) as Table,
});

const none = PersistentMap.empty();

/** A queue by absolute positions, on the host an array behind `at`. */
const positions = (
  name: string,
  native: (host: ReplicaHost) => { readonly first: number; readonly next: number; at(position: number): unknown },
  protocol: (state: Replica) => unknown,
): TableComponent<ReplicaHost, Replica> => ({
  kind: 'table',
  name,
  hostAt: (host, position) => native(host).at(position as number),
  hostKeys: function* (host) {
    const { first, next } = native(host);
    for (let position = first; position < next; position++) yield position;
  },
  hostSize: (host) => native(host).next - native(host).first,
  protocol: (state) => protocol(state) as Table,
});

/** Of a state that is being received, all but what was received. */
const progressOf = ({ supplier, opn, at, fresh, tries }: InboundState | Inbound) => [supplier, opn, at, fresh, tries];

const app: PersistentComponent<ReplicaHost, Replica> = {
  kind: 'persistent',
  name: 'executor.app',
  host: (h) => h.executor.app,
  protocol: (s) => s.executor.machine.app,
};

const wholes: readonly Component<ReplicaHost, Replica>[] = [
  {
    kind: 'whole',
    name: 'proposer.phase',
    host: ({ proposer: p }) => ({
      phase: p.phase,
      ballot: p.ballot,
      nextOpn: p.nextOpn,
      first: p.queue.first,
      next: p.queue.next,
      ahead: p.ahead,
    }),
    protocol: ({ proposer: p }) => ({
      phase: p.phase,
      ballot: p.ballot,
      nextOpn: p.nextOpn,
      first: p.queue.first,
      next: p.queue.next,
      ahead: p.ahead,
    }),
  },
  { kind: 'whole', name: 'proposer.promises', host: promisesOf, protocol: (s) => s.proposer.promises },
  {
    kind: 'whole',
    name: 'acceptor',
    host: ({ acceptor: a }) => [a.maxBal, a.truncationPoint, a.checkpoints, a.voteBytes, a.clock],
    protocol: ({ acceptor: a }) => [a.maxBal, a.truncationPoint, a.checkpoints, a.voteBytes, a.clock],
  },
  { kind: 'whole', name: 'learner.maxBal', host: (h) => h.learner.maxBal, protocol: (s) => s.learner.maxBal },
  {
    kind: 'whole',
    name: 'executor',
    host: ({ executor: e }) => ({
      opsComplete: e.opsComplete,
      time: e.time,
      uses: e.sessions.uses,
      decided: e.decided ?? null,
      nextSession: e.sessions.nextId,
      replyBytes: e.sessions.replyBytes,
      ended: [e.sessions.ended.first, e.sessions.ended.next],
      logStart: e.logStart,
      logBytes: e.logBytes,
    }),
    protocol: ({ executor: e }) => ({
      opsComplete: e.opsComplete,
      time: e.machine.time,
      uses: e.machine.sessions.uses,
      decided: e.decided,
      nextSession: e.machine.sessions.nextSession,
      replyBytes: e.machine.sessions.replyBytes,
      ended: [e.machine.sessions.ended.first, e.machine.sessions.ended.next],
      logStart: e.logStart,
      logBytes: e.logBytes,
    }),
  },
  {
    kind: 'whole',
    name: 'transfer',
    host: ({ transfer: t }) => ({
      source: t.source,
      askedOpn: t.askedOpn,
      inbound: t.inbound ? progressOf(t.inbound) : null,
    }),
    protocol: ({ transfer: t }) => ({
      source: t.source,
      askedOpn: t.askedOpn,
      inbound: t.inbound && progressOf(t.inbound),
    }),
  },
  {
    kind: 'whole',
    name: 'election',
    host: ({ election: e }) => [e.view, e.suspectors, e.epochEndMs, e.epochLengthMs],
    protocol: ({ election: e }) => [e.view, e.suspectors, e.epochEndMs, e.epochLengthMs],
  },
  {
    kind: 'whole',
    name: 'reads',
    host: ({ reads: r }) => [r.round, r.confirmed, r.queue.first, r.queue.next],
    protocol: ({ reads: r }) => [r.round, r.confirmed, r.queue.first, r.queue.next],
  },
  { kind: 'whole', name: 'life', host: (h) => h.members.life, protocol: (s) => s.life },
  { kind: 'whole', name: 'timers', host: (h) => h.timers, protocol: (s) => s.timers },
  app,
  {
    kind: 'persistent',
    name: 'executor.membership',
    host: (h) => h.executor.members.current,
    protocol: (s) => s.executor.machine.membership,
  },
  {
    kind: 'persistent',
    name: 'transfer.inboundApp',
    host: (h) => h.transfer.inbound?.app ?? null,
    protocol: (s) => s.transfer.inbound?.app ?? null,
  },
];

const tables: readonly Component<ReplicaHost, Replica>[] = [
  positions(
    'proposer.queue',
    (h) => h.proposer.queue,
    (s) => s.proposer.queue.items,
  ),
  positions(
    'reads.queue',
    (h) => h.reads.queue,
    (s) => s.reads.queue.items,
  ),
  positions(
    'executor.ended',
    (h) => h.executor.sessions.ended,
    (s) => s.executor.machine.sessions.ended.items,
  ),
  table(
    'acceptor.votes',
    (h) => h.acceptor.votes,
    (s) => s.acceptor.votes,
  ),
  table(
    'learner.slots',
    (h) => h.learner.slots,
    (s) => s.learner.slots,
  ),
  table(
    'executor.sessions',
    (h) => h.executor.sessions.live,
    (s) => s.executor.machine.sessions.live,
  ),
  table(
    'executor.tokens',
    (h) => h.executor.sessions.tokens,
    (s) => s.executor.machine.sessions.tokens,
  ),
  table(
    'executor.openers',
    (h) => h.executor.sessions.openers,
    (s) => s.executor.machine.sessions.openers,
  ),
  table(
    'executor.highs',
    (h) => h.executor.sessions.highs,
    (s) => s.executor.machine.sessions.highs,
  ),
  table(
    'executor.done',
    (h) => h.executor.sessions.done,
    (s) => s.executor.machine.sessions.done,
  ),
  table(
    'executor.log',
    (h) => h.executor.log,
    (s) => s.executor.log,
  ),
  table(
    'transfer.supplied',
    (h) => h.transfer.supplied,
    (s) => s.transfer.supplied,
  ),
  table(
    'transfer.inboundSessions',
    (h) => h.transfer.inbound?.sessions ?? none,
    (s) => s.transfer.inbound?.sessions ?? none,
  ),
  {
    kind: 'table',
    name: 'transfer.outbound',
    hostAt: (h, target) => {
      const o = h.transfer.outbound.get(target as EndPoint);
      return o && { opn: o.opn, sessions: o.sessions, fresh: o.fresh };
    },
    hostKeys: (h) => h.transfer.outbound.keys(),
    hostSize: (h) => h.transfer.outbound.size,
    protocol: (s) => s.transfer.outbound as unknown as Table,
  },
  {
    kind: 'table',
    name: 'transfer.outboundApps',
    hostAt: (h, target) => h.transfer.outbound.get(target as EndPoint)?.app,
    hostKeys: (h) => h.transfer.outbound.keys(),
    hostSize: (h) => h.transfer.outbound.size,
    protocol: (s) => s.transfer.outboundApps as unknown as Table,
    copiedFrom: app,
  },
  table(
    'election.fresh',
    (h) => h.election.fresh,
    (s) => s.election.fresh,
  ),
  table(
    'election.waiting',
    (h) => h.election.waiting,
    (s) => s.election.waiting,
  ),
];

/** All of them; together they cover the protocol's state. */
export const components: readonly Component<ReplicaHost, Replica>[] = [...wholes, ...tables];
