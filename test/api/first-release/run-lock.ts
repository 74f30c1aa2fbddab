/** Simulates the lock in `lock/`, a user's own system, and shows that its judge still catches a faulty host. */
import assert from 'node:assert/strict';
import { campaign, simulate, simulationOf } from 'ironkeel';
import { LockHost } from './lock/host.js';
import { lockSimulation } from './lock/simulation.js';

const options = { seed: 1, steps: 200, faults: ['loss', 'duplicate', 'delay'], nodes: 3 } as const;

const simulation = simulationOf(lockSimulation);
assert.deepEqual(await simulation.silentCanaries(), []);
const result = await campaign(simulation, { ...options, runs: 3 });
assert.deepEqual([result.runs, result.found], [3, []]);

const createHost: typeof lockSimulation.definition.createHost = (configuration, me) =>
  new LockHost({ ...configuration, nodes: configuration.nodes.toReversed() }, me);
const faulty = await simulate({ ...lockSimulation, definition: { ...lockSimulation.definition, createHost } }, options);
assert.equal(faulty.found?.code, 'STATE_MISMATCH');
