/** The abstraction function of the Raft core, and its inverse. The only files that know both sides are those here. */
import { type MapValue, PersistentMap } from '../../../src/protocol/index.js';
import type { Component, PersistentComponent } from '../../../src/refinement/index.js';
import type { Consensus } from '../host/consensus.js';
import { Follower, type Server } from '../host/server.js';
import type { WithRaft } from '../protocol/core.js';
import type { Progress, Raft, RaftWithTail } from '../protocol/state.js';
import type { Entry } from '../shared/messages.js';

/** A host that runs the core. */
export interface WithConsensus {
  readonly consensus: Consensus;
}

type Table = MapValue<string | number, unknown>;

/** Both sides name these fields alike. */
const scalarsOf = (r: Raft | Server) => [
  r.term,
  r.votedFor,
  r.role,
  r.leader,
  r.votes,
  r.forced,
  r.commit,
  r.applied,
  r.stable,
  r.ahead,
  r.seed,
  r.heardMs,
  r.waitMs,
  r.beatMs,
  r.round,
  r.roundSent,
  r.log.base,
  r.log.baseTerm,
  r.log.last,
  r.log.bytes,
];

const progressOf = (p: Progress | Follower) => [
  p.address,
  p.life,
  p.mode,
  p.next,
  p.match,
  p.round,
  p.sentRound,
  p.sentCommit,
  p.active,
];

const leadOf = ({ lead }: Raft | Server) =>
  lead && [lead.start, lead.firstRound, lead.handover, lead.peers.map(progressOf)];

/** The protocol's state is immutable, so an unchanged state gives the same object, and the judge skips it. */
const memoized = <A, B>(of: (a: A) => B): ((a: A) => B) => {
  let last: { readonly a: A; readonly b: B } | undefined;
  return (a) => {
    if (last === undefined || last.a !== a) last = { a, b: of(a) };
    return last.b;
  };
};

const noEntries: Table = PersistentMap.empty();

/** The outbound snapshot is a table of at most one entry, so that its application's state can be `copiedFrom`. */
const outboundComponents = <H extends WithConsensus, S extends WithRaft>(
  app: PersistentComponent<H, S> | undefined,
): readonly Component<H, S>[] => {
  const positionOf = (outbound: RaftWithTail['outbound']) =>
    outbound && [
      outbound.index,
      outbound.lastTerm,
      outbound.config,
      outbound.head,
      outbound.tail ?? null,
      outbound.headDigest ?? null,
    ];
  const positionIn = memoized(positionOf);
  const tableOf = memoized(
    (outbound: Raft['outbound']): Table => (outbound === null ? noEntries : PersistentMap.of([[0, outbound.app]])),
  );
  return [
    {
      kind: 'whole',
      name: 'raft.outbound',
      host: (h) => positionOf(h.consensus.server.outbound),
      protocol: (s) => positionIn(s.raft.outbound),
    },
    {
      kind: 'table',
      name: 'raft.outbound.app',
      hostAt: (h) => h.consensus.server.outbound?.app,
      hostKeys: (h) => (h.consensus.server.outbound === null ? [] : [0]),
      hostSize: (h) => Number(h.consensus.server.outbound !== null),
      protocol: (s) => tableOf(s.raft.outbound),
      ...(app && { copiedFrom: app }),
    },
  ];
};

/** The components that cover `raft`. `app` is the component of which a snapshot's `Image.app` is a copy. */
export const coreComponents = <H extends WithConsensus, S extends WithRaft>(
  app?: PersistentComponent<H, S>,
): readonly Component<H, S>[] => [
  {
    kind: 'whole',
    name: 'raft',
    host: ({ consensus: { server: s } }) => [
      scalarsOf(s),
      s.clockStamp,
      s.clockAtMs,
      s.lastBatch ?? null,
      leadOf(s),
      s.outbound?.index ?? null,
    ],
    protocol: ({ raft: r }) => [
      scalarsOf(r),
      r.clock.stamp,
      r.clock.atMs,
      r.lastBatch ?? null,
      leadOf(r),
      r.outbound?.index ?? null,
    ],
  },
  { kind: 'whole', name: 'raft.configs', host: (h) => h.consensus.server.log.configs, protocol: (s) => s.raft.configs },
  {
    kind: 'table',
    name: 'raft.log',
    hostAt: (h, index) => h.consensus.server.log.at(index as number),
    hostKeys: ({ consensus: { server } }) =>
      Array.from({ length: server.log.last - server.log.base }, (_, i) => server.log.base + 1 + i),
    hostSize: ({ consensus: { server } }) => server.log.last - server.log.base,
    protocol: (s) => s.raft.log.entries as Table,
  },
  {
    kind: 'persistent',
    name: 'raft.inbound',
    host: (h) => h.consensus.server.inbound,
    protocol: (s) => s.raft.inbound,
  },
  {
    kind: 'persistent',
    name: 'raft.introduced',
    host: (h) => h.consensus.server.introduced,
    protocol: (s) => s.raft.introduced,
  },
  ...outboundComponents(app),
];

/** Brings a server that has taken no step into the state `r`, which it then owns. */
export const restoreCore = ({ consensus: { server } }: WithConsensus, r: Raft): void => {
  const { log, configs, clock, lead, votes, ...scalars } = r;
  Object.assign(server, scalars);
  server.votes = [...votes];
  server.clockStamp = clock.stamp;
  server.clockAtMs = clock.atMs;
  server.log.resetTo(log.base, log.baseTerm, server.log.config);
  for (let index = log.base + 1; index <= log.last; index++) server.log.push(log.entries.get(index) as Entry);
  server.log.configs = [...configs];
  server.lead = lead && {
    ...lead,
    peers: lead.peers.map((peer) => Object.assign(new Follower(peer.address, peer.next), peer)),
    handover: lead.handover && { ...lead.handover },
  };
};
