/** IronKV's system definition, from which the command line, the checks and the tests are built. */

import { entry, hosts } from '../../src/define/checks/exploration-entry.js';
import { defineSystem } from '../../src/define/define-system.js';
import { plainIronkv } from './checks/plain-constants.js';
import { kvPermits } from './key-limits.js';
import { ironkvCluster } from './refinement/cluster.js';
import { ironkvNodes } from './refinement/nodes.js';
import { ironkvSnapshots } from './refinement/snapshots.js';
import { kvResequencer } from './request-order.js';
import { parameterTable } from './shared/configuration.js';
import { kvSchema } from './shared/messages.js';
import { said } from './shared/scenario-requests.js';

/** A sharded hash table whose key ranges can move between hosts. */
export const ironkv = defineSystem({
  ...ironkvNodes,
  schema: kvSchema,
  wire2: () => import('./earlier/wire-2.js'),
  parameters: parameterTable,
  administrators: true,
  changesAdministrators: true,
  joins: true,
  host: () => import('./refinement/host.js'),
  capabilities: { deadlines: true, ttls: true, quota: true },
  tools: () => import('./tools/tools.js'),
  cluster: ironkvCluster,
  proofs: async () => (await import('./proof/link.js')).proofs,
  gateway: {
    open: async (parts) => (await import('./client/resp-store.js')).kvRespStore(parts),
    permits: kvPermits,
    resequencer: kvResequencer,
  },
  snapshots: ironkvSnapshots,
  members: async () => (await import('./client/admin-client.js')).ironkvMembershipAdmin,
  simulation: async () => (await import('./checks/simulation/simulation.js')).ironkvSimulation,
  plain: plainIronkv,
  said,
  audit: async () => (await import('./checks/audit.js')).ironkvAudit(),
  explorations: () => ({
    ironkv: entry({
      size: { what: 'writes by the session', min: 1, max: 3, default: 1 },
      bound: { what: 'invalid admin commands', min: 0, max: 4, default: 0 },
      make: async (size, bound) => (await import('./checks/models/moves.js')).ironkvExploration(size, bound),
      hosts: hosts({
        size: { what: 'writes by the session', min: 1, max: 3, default: 1 },
        bound: { what: 'steps per host', min: 1, max: 12, default: 7 },
        make: async (size, bound) => (await import('./checks/models/hosts.js')).ironkvHosts(size, bound),
      }),
      induction: {
        bound: 1,
        judge: async (size, bound) =>
          (await import('./checks/models/induction/induction.js')).ironkvInduction(size, bound),
      },
    }),
    'ironkv-sessions': entry({
      size: { what: 'ordered requests per session', min: 1, max: 3, default: 2 },
      bound: { what: 'range moves', min: 0, max: 2, default: 1 },
      operations: { what: 'sessions, the second of which writes once', min: 1, max: 2, default: 1 },
      make: async (size, bound, sessions) =>
        (await import('./checks/models/sessions.js')).ironkvSessions(size, bound, sessions),
    }),
    'ironkv-age': entry({
      size: { what: 'milliseconds until a client times out', min: 1, max: 4, default: 2 },
      bound: { what: 'milliseconds', min: 2, max: 8, default: 5 },
      make: async (size, bound) => (await import('./checks/models/age.js')).ageModel(size, bound),
    }),
  }),
});
