/** IronRSM under simulation, and what a campaign must have reached. */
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
import { ironrsmConduct } from './conduct.js';
import { ironrsmDetours } from './detours.js';
import { ironrsmGoals, reached } from './goals.js';
import { drawParameters } from './parameters.js';
import { answersAndAgreement } from './progress.js';

/** What a campaign fixes, where the seed would draw it otherwise. */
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
  drawParameters,
  leads: (state, host) => replicaHealth(state).leader?.address === host,
  proposedIn: (message) => (message.tag === '2a' ? [message] : []),
  progress: answersAndAgreement,
  conduct: ironrsmConduct,
  detours: ironrsmDetours,
  goalsOfFaults: {
    'forgetful replica let in again': 'forget',
    [storageGoals.rollback]: 'rollback',
    [storageGoals.truncate]: 'truncate',
    [storageGoals.rejoin]: 'truncate',
  },
  applicationGoals: ['executed request', 'view change', 'state transfer'],
};

/** Clusters and clients as a scenario wants them, the rest as the seed draws it. */
export const ironrsmSimulationOf = (fixed: Scenario): SimulatedSystem<RsmTypes> => ({
  ...parts,
  ...serviceSimulationOf(engine, fixed),
});

/** What `ironkeel simulate ironrsm` runs. */
export const ironrsmSimulation: SimulatedSystem<RsmTypes> = ironrsmSimulationOf({});

/** The same with the application in the module at the path `place`. Throws where there is none, in one sentence. */
export const simulationWith = serviceSimulation(engine);
