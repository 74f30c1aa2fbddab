/** `ironkeel/replication/checks`: the simulated clients, operator and histories of any engine. */
export { serviceAudit } from './audit.js';
export { servicePlain } from './plain-constants.js';
export { drawServiceParameters } from './simulation/draw.js';
export { serviceGoals, serviceReached } from './simulation/goals.js';
export { type ServiceSimulation, type SimulatedEngine, serviceSimulation } from './simulation/simulation.js';
