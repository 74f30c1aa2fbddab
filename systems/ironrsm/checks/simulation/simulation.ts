/** IronRSM's simulation and its coverage goals. */
import type { SimulatedSystem } from '../../../../src/checks/simulator/simulated-system.js';
import { storageGoals } from '../../../../src/checks/simulator/storage/storage-goals.js';
import {
  type Scenario as ServiceScenario,
  type SimulatedEngine,
  serviceSimulation,
  serviceSimulationOf,
} from '../../../../src/replication/checks/simulation/simulation.js';
import { ironrsmCluster } from '../../refinement/cluster.js';
import { replicaHealth } from '../../refinement/health.js';
import { ironrsmDefinition } from '../../refinement/host.js';
import type { RsmTypes } from '../../refinement/types.js';
import { defaultParameters, type Parameters } from '../../shared/configuration.js';
import { firstRsmSchema } from '../../shared/messages.js';
import { ironrsmDecisions } from '../decisions/decisions.js';
import { ironrsmObligations } from './conduct.js';
import { ironrsmDifferentialTests } from './detours.js';
import { ironrsmGoals, reached } from './goals.js';
import { drawParameters } from './parameters.js';
import { answersAndAgreement } from './progress.js';

/** The settings that a campaign fixes instead of deriving them from the seed. */
export type Scenario = ServiceScenario<Parameters>;

const parts = {
  definition: ironrsmDefinition,
  model: ironrsmCluster,
  goals: [...ironrsmGoals, ...Object.values(storageGoals)],
  reached,
};

const engine: SimulatedEngine<RsmTypes> = {
  ...parts,
  schema: firstRsmSchema,
  defaultParameters,
  hasExactTtls: true,
  drawsBulk: true,
  statelessReplies: ['confirmed'],
  drawParameters,
  leads: (state, host) => replicaHealth(state).leader?.address === host,
  proposedIn: (message) => (message.tag === '2a' ? [message] : []),
  progress: answersAndAgreement,
  conduct: ironrsmObligations,
  decisions: ironrsmDecisions,
  detours: ironrsmDifferentialTests,
  goalsOfFaults: {
    'forgetful replica let in again': 'forget',
    [storageGoals.rollback]: 'rollback',
    [storageGoals.truncate]: 'truncate',
    [storageGoals.rejoin]: 'truncate',
  },
  applicationGoals: ['executed request', 'view change', 'state transfer'],
};

/** A simulation with the scenario's settings. The seed determines the rest. */
const ironrsmSimulationOf = (fixed: Scenario): SimulatedSystem<RsmTypes> => ({
  ...parts,
  ...serviceSimulationOf(engine, fixed),
});

/** What `ironkeel simulate ironrsm` runs. */
export const ironrsmSimulation: SimulatedSystem<RsmTypes> = ironrsmSimulationOf({});

/** The same simulation for an application in a user's module, given by path. Throws if the module has none. */
export const simulationWith = serviceSimulation(engine);
