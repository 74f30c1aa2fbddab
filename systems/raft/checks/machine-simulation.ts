/** `raft(stateMachine)` under simulation. */
import { askingUsers, drawNumbers } from '../../../src/checks/index.js';
import { type ClientParts, endPoint, networks, type SimulationParts } from '../../../src/index.js';
import type { MachineTypes } from '../refinement/machine-types.js';
import type { MachineConstants, MachineMessage } from '../shared/machine.js';
import { drawCoreParameters } from './draw.js';
import { coreEvents, coreTriggers, reachedBy } from './goals.js';
import { thenAgreement } from './progress.js';

/** Clusters of three to five servers, whose clients send `asks`. */
export const machineSimulation = <A>(
  asks: readonly string[],
  clientsOf: (constants: MachineConstants) => ClientParts<MachineMessage>,
): SimulationParts<MachineTypes<A>> => ({
  claims: { safeUnder: networks, liveUnder: networks },
  draw: (random, options) => {
    const size = options.nodes ?? random.pick([3, 3, 4, 5]);
    const nodes = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
    const drawn = { ...drawCoreParameters(random), requestsHeldMax: random.pick([2, 256]) };
    const constants = { nodes, parameters: { ...drawn, ...drawNumbers(random, options.parameters) } };
    const parts = clientsOf(constants);
    const words = { ...parts, answer: parts.recorded ?? parts.answer };
    const users = askingUsers(random, options, { ...parts, asks, words, result: (answer) => answer });
    return { ...users, constants, hosts: nodes, progress: (healed) => thenAgreement(users.progress(), healed) };
  },
  goals: ['execute', 'compact', 'promote', ...Object.keys(coreEvents)],
  goalsOfFaults: { promote: 'forget' },
  triggers: coreTriggers,
  reached: reachedBy,
});
