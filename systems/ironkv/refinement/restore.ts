/**
 * The inverse of the abstraction function: rebuilds the host code's state from the protocol's after a restart. The load
 * sample, the counters and the round-robin position of moves are not protocol state, so they start over.
 */
import type { KvHost, Peer, SessionEntry } from '../host/host.js';
import { type HostState, unackedKey, versionOf, watchedIn } from '../protocol/protocol.js';
import type { Body } from '../shared/messages.js';

const peersOf = ({ peers, unacked }: HostState): (readonly [number, Peer])[] =>
  [...peers].map(([index, peer]) => {
    const { acked, sent } = peer;
    const bodies = Array.from(
      { length: sent - acked },
      (_, i) => unacked.get(unackedKey(index, acked + 1 + i)) as Body,
    );
    return [index, { ...peer, unacked: bodies }];
  });

const sessionsOf = ({ sessions }: HostState): (readonly [string, SessionEntry])[] =>
  [...sessions].map(([name, entry]) => [name, { ...entry, records: [...entry.records] }]);

/** Loads `s` into a host that has not taken a step yet. The host takes ownership of the contents of `s`. */
export const restore = (host: KvHost, s: HostState): void => {
  const { roster, held, table, ends, map, horizons, bounds, counts, moves, shards } = s;
  host.resume({
    roster,
    held,
    table,
    ends,
    map,
    horizons,
    bounds,
    ...counts,
    moves,
    shards,
    peers: peersOf(s),
    sessions: sessionsOf(s),
    protocolVersion: versionOf(s),
    seenMs: s.seenMs,
    pausedMs: s.pausedMs,
    quota: s.quota,
    watched: watchedIn(s),
    keySnapshots: s.keySnapshots,
  });
};
