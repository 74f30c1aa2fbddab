/** `ironkeel/replication/checks`: the simulated clients, operator and histories of any engine. */
export { serviceAudit } from './audit.js';
export { servicePlain } from './plain-constants.js';
export { OrderBook } from './simulation/admin-log.js';
export { drawServiceParameters } from './simulation/draw.js';
export { type EngineTransition, serviceGoals, serviceReached } from './simulation/goals.js';
export { RsmClientHistory } from './simulation/history.js';
export type { Proposal, ProposedIn } from './simulation/log-order.js';
export { latestMembership, serviceProgress } from './simulation/progress.js';
export {
  type Scenario,
  type ServiceSimulation,
  type SimulatedEngine,
  serviceSimulation,
  serviceSimulationOf,
} from './simulation/simulation.js';
export type { RsmSteering } from './simulation/steering.js';
