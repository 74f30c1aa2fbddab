/**
 * The abstraction function from the host code's state to the protocol's, by component.
 *
 * A peer's unacked bodies can be many and large, so they are a separate component: `peers.unacked`, keyed by
 * `unackedKey`. A step then compares only the bodies that it adds or drops. `peers` has a peer's other fields.
 */
import type { MapValue } from '../../../src/protocol/maps/map-value.js';
import { hostedBy, type KnownMembers, type SystemDefinition } from '../../../src/refinement/definition.js';
import { table } from '../../../src/refinement/host/components.js';
import type { Component, TableComponent } from '../../../src/refinement/host/host-refinement.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { KvHost } from '../host/host.js';
import { type HostState, placeOf, snapshotsIn, unackedKey, versionOf, watchedIn } from '../protocol/protocol.js';
import type { Configuration } from '../shared/configuration.js';
import { healthFrom } from './health.js';
import { ironkvNodes, newcomersIn } from './nodes.js';
import { restore } from './restore.js';
import type { KvTypes } from './types.js';

export { ironkvCluster } from './cluster.js';
export { restore } from './restore.js';
export type { KvTypes } from './types.js';

type Table = MapValue<string | number, unknown>;

const unacked: TableComponent<KvHost, HostState> = {
  kind: 'table',
  name: 'peers.unacked',
  hostAt: ({ peers }, key) => {
    const { peer, seqno } = placeOf(String(key));
    const stream = peers.get(peer);
    return stream?.unacked[seqno - stream.acked - 1];
  },
  hostKeys: function* ({ peers }) {
    for (const [index, { acked, unacked: bodies }] of peers)
      for (let i = 0; i < bodies.length; i++) yield unackedKey(index, acked + 1 + i);
  },
  hostSize: ({ peers }) => {
    let size = 0;
    for (const peer of peers.values()) size += peer.unacked.length;
    return size;
  },
  protocol: (s) => s.unacked as Table,
};

/** The abstraction function, in parts. */
export const components: readonly Component<KvHost, HostState>[] = [
  table(
    'held',
    (h) => h.held,
    (s) => s.held,
    (piece) => piece,
  ),
  table(
    'table',
    (h) => h.table,
    (s) => s.table,
    (value) => value,
  ),
  table(
    'ends',
    (h) => h.ends,
    (s) => s.ends,
    (endsAtMs) => endsAtMs,
  ),
  {
    kind: 'whole',
    name: 'roster',
    host: ({ roster, index }) => ({ roster, index }),
    protocol: ({ roster, index }) => ({ roster, index }),
  },
  table(
    'versions',
    (h) => h.versions.entries,
    (s) => watchedIn(s).versions,
  ),
  { kind: 'whole', name: 'versionsIssued', host: (h) => h.versions.issued, protocol: (s) => watchedIn(s).issued },
  { kind: 'whole', name: 'keySnapshots', host: (h) => h.keySnapshots.entries, protocol: (s) => snapshotsIn(s).entries },
  {
    kind: 'whole',
    name: 'flippedBytes',
    host: (h) => h.keySnapshots.flippedBytes,
    protocol: (s) => snapshotsIn(s).flippedBytes,
  },
  table(
    'flipped',
    (h) => h.keySnapshots.flipped,
    (s) => snapshotsIn(s).flipped,
  ),
  { kind: 'whole', name: 'protocolVersion', host: (h) => h.protocolVersion, protocol: versionOf },
  {
    kind: 'whole',
    name: 'seenMs',
    host: (h) => [h.seenMs ?? null, h.pausedMs],
    protocol: (s) => [s.seenMs ?? null, s.pausedMs ?? 0],
  },
  { kind: 'whole', name: 'quota', host: (h) => h.quota ?? null, protocol: (s) => s.quota ?? null },
  { kind: 'whole', name: 'map', host: (h) => h.map.entries(), protocol: (s) => s.map },
  table(
    'sessions',
    (h) => h.sessions,
    (s) => s.sessions,
    ({ session, floor, next, records, stamp }) => ({ session, floor, next, records, stamp }),
  ),
  { kind: 'whole', name: 'horizons', host: (h) => h.horizons, protocol: (s) => s.horizons },
  { kind: 'whole', name: 'bounds', host: (h) => h.bounds, protocol: (s) => s.bounds },
  {
    kind: 'whole',
    name: 'counts',
    host: ({ stamp, opened }) => ({ stamp, opened }),
    protocol: (s) => s.counts,
  },
  table(
    'peers',
    (h) => h.peers,
    (s) => s.peers,
    ({ unacked: _, ...peer }) => peer,
  ),
  unacked,
  {
    kind: 'whole',
    name: 'moves',
    host: (h) =>
      h.moves.map(({ administrator, seqno, next, hi, recipient, last }) => ({
        administrator,
        seqno,
        next,
        hi,
        recipient,
        last,
      })),
    protocol: (s) => s.moves,
  },
  table(
    'shards',
    (h) => h.shards,
    (s) => s.shards,
    ({ seqno, verdict }) => ({ seqno, verdict }),
  ),
];

export const createHost = (constants: Configuration, me: EndPoint): KvHost => new KvHost(constants, me);

/** A host's counters, by name. */
export const counters = ({ table, sessions, moves, counters: counted }: KvHost) => ({
  keys: table.size,
  sessions: sessions.size,
  moves: moves.length,
  ...counted,
});

/** A host's health report, from the host code's state. */
export const health = ({ asked, map, index, roster, table, ends, sessions, moves, quota }: KvHost) =>
  healthFrom({
    keysWithTtl: ends.size,
    quota,
    ...{ index, hosts: roster.hosts, ranges: map.entries() },
    ...{ keys: table.size, sessions: sessions.size, moves: moves.length, asked },
  });

/** Reads the membership from the host code's state. */
export const members: KnownMembers<KvHost> = {
  isIn: ({ index }) => index >= 0,
  hasLeft: (host) => host.hasLeft,
  newcomers: ({ roster, founders }) => newcomersIn(roster, founders),
};

/** The protocol version whose semantics the host uses. */
export const activeVersion = (host: KvHost): number => host.protocolVersion;

/** Nodes that run the host code. */
export const ironkvDefinition: SystemDefinition<KvTypes> = hostedBy(ironkvNodes, {
  createHost,
  components,
  counters,
  restore,
  members,
  health,
  activeVersion,
});
