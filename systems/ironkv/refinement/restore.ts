/**
 * The inverse of the abstraction function: host code goes on where the protocol of a host that comes back stands. What
 * the state does not hold begins anew: the sample of loads, what was counted for operators, and whose turn it is to get
 * a piece of a move.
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

/** `host` took no step yet, and owns what is in `s`. */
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
  });
};
