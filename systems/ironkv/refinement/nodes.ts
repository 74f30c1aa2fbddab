/** The definition of an IronKV node without host code: its protocol, and its runtime checks. */

import { quotaVersion } from '../../../src/key-value/quota.js';
import { type ClusterDescription, foundersOf, type NodeDefinition } from '../../../src/refinement/definition.js';
import type { StepInvariant } from '../../../src/refinement/host/host-refinement.js';
import { holds, violated } from '../../../src/spec/check.js';
import { E } from '../../../src/spec/prelude.js';
import { ironkvMonitor } from '../proof/monitor.js';
import { type HostState, hasLeft, ironkvProtocol, versionOf } from '../protocol/protocol.js';
import { type Configuration, kvConfiguration } from '../shared/configuration.js';
import { type HostEntry, kvCodec, protocolVersion, type Roster } from '../shared/messages.js';
import { hostHealth } from './health.js';
import { requestService } from './service.js';
import type { KvTypes } from './types.js';

const rule = 'the sequence numbers, session horizons and bounds of a host never decrease';

/** Checked on each step that a node judges. */
const stepInvariants: readonly StepInvariant<HostState>[] = [
  {
    name: rule,
    source: 'README.md, KnowledgeGrows',
    check: (before, after) => {
      if (before.peers === after.peers && before.horizons === after.horizons && before.bounds === after.bounds)
        return holds;
      for (const index of after.peers.diff(before.peers)) {
        const [was, is] = [before.peers.get(index), after.peers.get(index)];
        // A host that has left, or a new one.
        if (is === undefined && after.roster.hosts[index]?.standing === 'left') continue;
        if (was === undefined && index >= before.roster.hosts.length) continue;
        const grew =
          was !== undefined &&
          is !== undefined &&
          is.received >= was.received &&
          is.sent >= was.sent &&
          is.acked >= was.acked &&
          is.told >= was.told &&
          is.announced >= was.announced &&
          is.warned >= was.warned &&
          is.introduced >= was.introduced &&
          is.knows >= was.knows;
        if (!grew) return violated('STEP_INVARIANT', rule, { peer: index, was, is });
      }
      const back = after.horizons.findIndex((horizon, i) => horizon < (before.horizons[i] ?? 0));
      if (back >= 0) return violated('STEP_INVARIANT', rule, { opener: back });
      const forgotten = after.bounds.findIndex((bound, i) => bound < (before.bounds[i] ?? 0));
      return forgotten < 0 ? holds : violated('STEP_INVARIANT', rule, { boundOf: forgotten });
    },
  },
];

/** Builds a cluster's constants from its configuration and the defaults. `Left` has one sentence per error. */
const ironkvConstants = (cluster: ClusterDescription): E.Either<readonly string[], Configuration> => {
  const hosts = foundersOf(cluster.nodes).map((n) => n.address);
  const joined = cluster.nodes.filter((n) => n.joined === true).map((n) => n.address);
  const founded = kvConfiguration(hosts, cluster.administrators ?? [], cluster.parameters);
  return E.isLeft(founded) || joined.length === 0 ? founded : E.right({ ...founded.right, joined });
};

const known = new WeakMap<readonly HostEntry[], readonly HostEntry[]>();

/** The hosts that joined after the first `founders`, cached per roster. */
export const newcomersIn = ({ hosts }: Roster, founders: number): readonly HostEntry[] => {
  const newcomers = known.get(hosts) ?? hosts.slice(founders);
  known.set(hosts, newcomers);
  return newcomers;
};

/** The definition of an IronKV node, independent of host code. */
export const ironkvNodes: NodeDefinition<KvTypes> = {
  protocol: ironkvProtocol,
  codec: kvCodec,
  constants: ironkvConstants,
  returning: {
    onlyNew: true,
    from: (initial) => initial,
    isIn: ({ index }) => index >= 0,
    hasLeft,
    newcomers: ({ roster, constants }) => newcomersIn(roster, constants.configuration.hosts.length),
  },
  fixed: ['constants'],
  acceptsByteViews: () => true,
  toleratesClockLeap: (s) => versionOf(s) >= 2,
  varying: ['protocolVersion', 'seenMs', 'pausedMs', 'watched', 'quota', 'keySnapshots'],
  versions: {
    current: protocolVersion,
    // The fields of later versions are absent until the switch, so there is nothing to migrate or revert.
    earlier: { 1: {}, 2: {}, 3: {}, 4: {}, 5: {} },
    inGroups: {
      startVersion: 2,
      clockChange: { action: 'tick', since: 3 },
      earlyAppendsSince: 4,
      verifiedCopiesSince: 5,
    },
    switchover: {
      message: (version) => ({ tag: 'upgrade', version }),
      active: versionOf,
      quota: { since: quotaVersion, message: (quotaBytes) => ({ tag: 'upgrade', version: quotaVersion, quotaBytes }) },
    },
  },
  stepInvariants,
  service: requestService,
  monitor: ironkvMonitor,
  health: hostHealth,
};
