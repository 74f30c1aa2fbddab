/** `raft(stateMachine)` under simulation. */
import { drawNumbers, serviceUsers } from '../../../src/checks/index.js';
import { type AskArguments, type ClientParts, endPoint, networks, type SimulationParts } from '../../../src/index.js';
import type { MachineTypes } from '../refinement/machine-types.js';
import type { MachineConstants, MachineMessage } from '../shared/machine.js';
import { raftDecisions } from './decisions/decisions.js';
import { drawCoreParameters, withinCapacity } from './draw.js';
import { coreEvents, coreTriggers, reachedBy } from './goals.js';
import { thenAgreement } from './progress.js';

/** Clusters of three to five servers, whose clients send `asks`. */
export const machineSimulation = <A>(
  asks: readonly string[],
  clientsOf: (constants: MachineConstants) => ClientParts<MachineMessage>,
  askArguments?: AskArguments,
  isService = false,
): SimulationParts<MachineTypes<A>> => ({
  claims: { safeUnder: networks, liveUnder: networks },
  draw: (random, options) => {
    const size = options.nodes ?? random.pick([3, 3, 4, 5]);
    const nodes = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
    const core = drawCoreParameters(random);
    const drawn = { ...withinCapacity(core), requestsHeldMax: random.pick([2, 256]) };
    const constants = { nodes, parameters: { ...drawn, ...drawNumbers(random, options.parameters) } };
    const handsOver = random.chance(0.2);
    const users = serviceUsers(random, options, { asks, askArguments, clients: clientsOf(constants) });
    return {
      ...users,
      constants,
      hosts: nodes,
      handsOver,
      hasQuotas: isService && options.holdVersion !== 1 && random.chance(0.25),
      progress: (healed) => thenAgreement(users.progress(healed), healed),
    };
  },
  goals: ['execute', 'compact', 'promote', ...Object.keys(coreEvents)],
  goalsOfFaults: { promote: 'forget' },
  triggers: coreTriggers,
  reached: reachedBy,
  decisions: raftDecisions<MachineTypes<A>['state']>({ parametersOf: ({ constants }) => constants.parameters }),
});
