/** Bounded models of the Raft core for the model checker (README.md, "Checks"). */
import { sometimes } from '../../../src/checks/index.js';
import { defaultsIn, type ExplorationEntry, endPoint, entry, type Models } from '../../../src/index.js';
import type { MachineServer } from '../protocol/machine.js';
import { copyHistory } from '../refinement/history.js';
import type { WithHistory } from '../refinement/invariants.js';
import type { MachineTypes } from '../refinement/machine-types.js';
import { type MachineMessage, machineParameterTable } from '../shared/machine.js';

interface State {
  readonly hosts: { values(): Iterable<MachineServer<unknown>> };
  readonly history: WithHistory;
}

/** With all periods at 0, every timer may fire at any moment. One entry in an append exposes the most interleavings. */
const parameters = {
  ...defaultsIn(machineParameterTable),
  electionTimeoutMs: 0,
  heartbeatPeriodMs: 0,
  catchUpOpsMax: 1,
};

const some = ({ hosts }: State, predicate: (s: MachineServer<unknown>) => boolean): boolean =>
  [...hosts.values()].some(predicate);

/** The models of the system `name`. `requestOf` gives the request of each client. */
export const machineExplorations = <A>(
  name: string,
  models: Models<MachineTypes<A>>,
  requestOf: (client: number) => MachineMessage,
): Readonly<Record<string, ExplorationEntry>> => {
  const model = (retainOpsMax: number, size: number, terms: number, requests: number) => {
    const nodes = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
    const clientPackets = Array.from({ length: requests }, (_, i) =>
      nodes.map((target) => ({ source: endPoint(`10.0.1.${i + 1}:9000`), target, message: requestOf(i) })),
    );
    return models.protocolModel({
      name: `${name} with ${size} servers, ${terms} terms and ${requests} requests`,
      constants: { nodes, parameters: { ...parameters, retainOpsMax } },
      hosts: nodes,
      clientPackets: clientPackets.flat(),
      copyHistory: (history) => ({ raft: copyHistory(history.raft) }),
      within: (state) => !some(state, ({ raft }) => raft.term > terms),
      properties: [
        sometimes('a follower applies an entry', (state: State) =>
          some(state, ({ raft }) => raft.lead === null && raft.applied > 0),
        ),
      ],
    });
  };
  return {
    [name]: entry({
      size: { what: 'servers', min: 1, max: 5, default: 2 },
      bound: { what: 'terms', min: 1, max: 100, default: 2 },
      operations: { what: 'requests', min: 0, max: 5, default: 1 },
      make: (size, terms, requests) => model(parameters.retainOpsMax, size, terms, requests),
    }),
  };
};
