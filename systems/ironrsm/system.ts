/** IronRSM's system definition, which the CLI, the checks and the tests use. */

import { entry, hosts } from '../../src/define/checks/exploration-entry.js';
import { defineSystem } from '../../src/define/define-system.js';
import { rsmLoading } from '../../src/replication/host/first-quorum.js';
import { serviceParts } from '../../src/replication/system.js';
import { plainIronrsm } from './checks/plain-constants.js';
import { lateVotes } from './late-votes.js';
import { ironrsmNodes, ironrsmParameters } from './nodes.js';
import { withPromiseAdmission } from './promise-admission.js';
import { ironrsmCluster } from './refinement/cluster.js';
import { ironrsmSnapshots } from './refinement/snapshots.js';
import type { RsmTypes } from './refinement/types.js';
import { rsmSchema } from './shared/messages.js';

const shared = serviceParts<RsmTypes>({ loading: rsmLoading, hasEtcd: true });

/** A state machine replicated with Multi-Paxos. */
export const ironrsm = defineSystem({
  ...shared,
  ...ironrsmNodes,
  gateway: { ...withPromiseAdmission(shared.gateway), obsolete: lateVotes },
  schema: rsmSchema,
  wire2: () => import('./earlier/wire-2.js'),
  parameters: ironrsmParameters,
  host: () => import('./refinement/host.js'),
  capabilities: { deadlines: true, ttls: true, quota: true },
  tools: () => import('./tools/tools.js'),
  cluster: ironrsmCluster,
  proofs: async () => (await import('./proof/link.js')).proofs,
  snapshots: ironrsmSnapshots,
  simulation: async (application) => {
    const { ironrsmSimulation, simulationWith } = await import('./checks/simulation/simulation.js');
    return application === undefined ? ironrsmSimulation : simulationWith(application);
  },
  plain: plainIronrsm,
  audit: async () => (await import('./checks/audit.js')).ironrsmAudit(),
  explorations: () => ({
    ironrsm: entry({
      size: { what: 'acceptors', min: 3, max: 5, default: 3 },
      bound: { what: 'ballots', min: 1, max: 4, default: 2 },
      operations: { what: 'operations', min: 1, max: 2, default: 2 },
      make: async (acceptors, ballots, operations) =>
        (await import('./checks/models/consensus/consensus.js')).boundedIronrsm({ acceptors, ballots, operations }),
      hosts: hosts({
        size: { what: 'replicas', min: 1, max: 3, default: 3 },
        bound: { what: 'steps per replica', min: 1, max: 30, default: 4 },
        make: async (size, bound) => (await import('./checks/models/hosts.js')).ironrsmHosts(size, bound),
      }),
      induction: {
        bound: 2,
        judge: async (size, bound) =>
          (await import('./checks/models/induction/induction.js')).acceptorInduction(size, bound),
      },
    }),
    age: entry({
      size: { what: 'milliseconds until a client times out', min: 1, max: 4, default: 2 },
      bound: { what: 'milliseconds', min: 2, max: 8, default: 5 },
      make: async (size, bound) => (await import('./checks/models/age.js')).ageModel(size, bound),
    }),
    members: entry({
      size: { what: 'ballots of the old configuration', min: 1, max: 2, default: 2 },
      bound: { what: 'operations', min: 1, max: 2, default: 2 },
      make: async (size, bound) => (await import('./checks/models/members.js')).membersModel(size, bound),
    }),
    'acceptor-crashes': entry({
      size: { what: 'ballots', min: 1, max: 3, default: 2 },
      bound: { what: 'unsynced steps', min: 1, max: 3, default: 2 },
      make: async (size, bound) => (await import('./checks/models/crashes.js')).acceptorCrashes(size, bound),
    }),
    sessions: entry({
      size: { what: 'sessions', min: 1, max: 3, default: 2 },
      bound: { what: 'sequence numbers per session', min: 1, max: 5, default: 2 },
      make: async (size, bound) => (await import('./checks/models/sessions.js')).sessionsModel(size, bound),
    }),
  }),
});
