/**
 * The size limits that the parameters imply for a host's tables (README.md, "A host's state"). Keys and ranges are
 * exempt, because clients and administrators control them. The number of key versions is not checked either.
 */
import type { Evidence } from '../../../../src/refinement/cluster/cluster.js';
import { receiveMax as receivedByProtocol } from '../../../../src/refinement/run/protocol-runner.js';
import type { HostState } from '../../protocol/protocol.js';
import { type Invariant, invariant, statesOf } from './form.js';

/** A table's name, size and limit. */
type Bound = readonly [table: string, holds: number, most: number];

const boundsOf = (s: HostState): readonly Bound[] => {
  const { administrators, parameters } = s.constants.configuration;
  const { deliveriesMax, movesMax, receiveMax, sessionsMax, sessionsPerMessageMax } = parameters;
  const hosts = s.roster.hosts.length;
  return [
    ['peers', s.peers.size, hosts],
    ['unacked', s.unacked.size, s.peers.size * deliveriesMax],
    ['held', s.held.size, s.peers.size * deliveriesMax],
    ['moves', s.moves.length, movesMax],
    ['shards', s.shards.size, administrators.length + hosts],
    // A single step, with or without host code, may add many sessions before any expire.
    ['sessions', s.sessions.size, sessionsMax + Math.max(receiveMax, receivedByProtocol) * sessionsPerMessageMax],
    ['horizons', s.horizons.length, hosts],
    ['bounds', s.bounds.length, hosts],
  ];
};

const excessIn = (s: HostState): Evidence => {
  const { deliveriesMax, resendMs, resendMsMax } = s.constants.configuration.parameters;
  for (const [table, holds, most] of boundsOf(s)) if (holds > most) return { host: s.index, table, holds, most };
  for (const [peer, { pieces, waitMs }] of s.peers) {
    if (pieces.length > deliveriesMax) return { host: s.index, peer, pieces: pieces.length, most: deliveriesMax };
    // Unbounded backoff would turn a short fault into a long outage.
    if (waitMs > Math.max(resendMs, resendMsMax)) return { host: s.index, peer, waitMs, most: resendMsMax };
  }
  return undefined;
};

export const tablesAreBounded: Invariant = invariant(
  'TablesAreBounded',
  'README.md, "Forgetting is bounded and safe"',
  (cluster) => statesOf(cluster).map(excessIn),
  function* (_, { after }) {
    yield excessIn(after);
  },
);
