/**
 * Adapts the TTL probe, a client that checks TTLs against simulated time, to IronKV. Its keys lie among those of the
 * other clients, so they move between hosts.
 */
import { withTtlProbe } from '../../../../src/checks/simulator/checkers/probed-cluster.js';
import {
  type ProbeReply,
  type ProbeRequest,
  probeHabits,
} from '../../../../src/checks/simulator/checkers/ttl-probe.js';
import type { DrawOptions, SimulatedCluster } from '../../../../src/checks/simulator/simulated-system.js';
import type { Settlement } from '../../client/outcome.js';
import { versionOf } from '../../protocol/protocol.js';
import type { Carried } from '../../refinement/snapshots.js';
import type { KvTypes } from '../../refinement/types.js';
import { bytesOfKey, type Command } from '../../shared/commands.js';
import { type MachineParts, usersOf } from './client.js';

/** Hosts and clients read their clocks in whole milliseconds, and each move of a key rounds once more. */
const roundingMsMax = 50;

const commandOf = ({ key, ttlMs }: ProbeRequest): Command =>
  ttlMs === undefined
    ? { tag: 'ttl', key: bytesOfKey(key) }
    : { tag: 'setWithTtl', key: bytesOfKey(key), value: bytesOfKey('1'), when: 'absent', ttlMs };

const replyOf = (settlement: Settlement): ProbeReply => {
  if (settlement.tag !== 'outcome') return undefined;
  const { outcome } = settlement;
  if (outcome.tag !== 'ttl') return outcome.tag === 'done' ? 'set' : undefined;
  return { leftMs: outcome.present ? (outcome.endsInMs ?? Infinity) : null };
};

const leftMsIn = (exported: unknown, key: string): number | undefined => (exported as Carried).ends.get(key);

/** Adds the TTL probe to `cluster`. */
export const probed = (
  cluster: SimulatedCluster<KvTypes>,
  parts: MachineParts,
  options: DrawOptions,
): SimulatedCluster<KvTypes> => {
  const habits = { ...probeHabits, ordered: false, window: 1, retryMs: 40, retryMsMax: 200, renewMs: 60_000 };
  return withTtlProbe(
    cluster,
    {
      users: usersOf(parts, [habits]),
      askedOf: commandOf,
      replyOf,
      toleranceMs: () => roundingMsMax,
      stores: (s, key) => versionOf(s) >= 2 && s.table.has(key),
      checked: { leftMsIn, parameters: cluster.constants.parameters, isSharded: true },
    },
    options,
  );
};
