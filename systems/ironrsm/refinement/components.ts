/**
 * The abstraction function of a replica, component by component: which part of the host's state is which part of the
 * protocol's (IronFleet, SOSP 2015, section 3.5).
 */

import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import type { Component } from '../../../src/refinement/host/host-refinement.js';
import { positions, serviceComponentGroups, table } from '../../../src/replication/abstraction/components.js';
import type { ReplicaHost } from '../host/host.js';
import type { Promised, PromisedVote, Replica } from '../protocol/protocol.js';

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
  ...serviceComponentGroups.positions,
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
  ...serviceComponentGroups.life,
  { kind: 'whole', name: 'timers', host: (h) => h.timers, protocol: (s) => s.timers },
  ...serviceComponentGroups.values,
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
  ...serviceComponentGroups.ended,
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
  ...serviceComponentGroups.tables,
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

/** Together, the components cover the protocol's state. */
export const components: readonly Component<ReplicaHost, Replica>[] = [...wholes, ...tables];
