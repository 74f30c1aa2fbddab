/** Bounded models of the Raft core for the model checker (README.md, "Checks"). */
import { protocolModel, sometimes } from '../../../src/checks/index.js';
import {
  type ActionProtocol,
  type ActionStep,
  type ClientParts,
  codecOf,
  defaultsIn,
  type EnabledSteps,
  type EndPoint,
  type ExplorationEntry,
  endPoint,
  entry,
  equalValues,
  type ModelOf,
  type Models,
  O,
  type Packet,
} from '../../../src/index.js';
import type { MachineServer } from '../protocol/machine.js';
import { copyHistory } from '../refinement/history.js';
import type { WithHistory } from '../refinement/invariants.js';
import type { MachineTypes } from '../refinement/machine-types.js';
import { type MachineConstants, type MachineMessage, machineParameterTable, machineSchema } from '../shared/machine.js';

type Step = ActionStep<MachineMessage>;
type Protocol<A> = ActionProtocol<MachineConstants, MachineServer<A>, MachineMessage, Step>;

interface State {
  readonly hosts: { values(): Iterable<MachineServer<unknown>> };
}

const some = ({ hosts }: State, predicate: (s: MachineServer<unknown>) => boolean): boolean =>
  [...hosts.values()].some(predicate);

/** The model's clock stands at 0. A period of 0 is therefore always over, and a longer one fires only once. */
const boundedParts = (size: number, terms: number, requests: readonly MachineMessage[], heartbeatPeriodMs: number) => {
  const nodes = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
  const parameters = {
    ...defaultsIn(machineParameterTable),
    electionTimeoutMs: 0,
    heartbeatPeriodMs,
    inflightEntriesMax: 1,
  };
  return {
    constants: { nodes, parameters },
    hosts: nodes,
    clientPackets: requests.flatMap((message, i) =>
      nodes.map((target) => ({ source: endPoint(`10.0.1.${i + 1}:9000`), target, message })),
    ),
    copyHistory: (history: WithHistory) => ({ raft: copyHistory(history.raft) }),
    within: (state: State) => !some(state, ({ raft }) => raft.term > terms),
    properties: [
      sometimes('a follower applies a request', (state: State) =>
        some(state, ({ raft, machine }) => raft.lead === null && machine.count > 0),
      ),
    ],
  };
};

/** A `timeoutNow` for each server and term lets it campaign at any moment, which covers whatever pre-vote allows. */
const timeouts = (nodes: readonly EndPoint[], terms: number): readonly Packet<MachineMessage>[] =>
  nodes.flatMap((target, i) =>
    Array.from({ length: terms }, (_, term): Packet<MachineMessage> => {
      const source = nodes[(i + 1) % nodes.length] as EndPoint;
      return { source, target, message: { tag: 'timeoutNow', term } };
    }),
  );

/** What a host does at once. The network may delay the resulting packets for any time, or lose them. */
const immediate = ['becomeLeader', 'canvass', 'heartbeat', 'commit', 'execute', 'replicate'];

/** A step that changes no state is explored only if it sends one of these. The others are only hints. */
const counted = ['voted', 'append', 'appended', 'rejected'];

/** Only compaction reads `stable`, and this model does not compact. Every delayed append would change it. */
const withoutStable = <A>(protocol: Protocol<A>): Protocol<A> => ({
  ...protocol,
  step: (s, step) => {
    const next = protocol.step(s, step);
    if (O.isNone(next) || next.value.state.raft.stable === 0) return next;
    const { state, sends } = next.value;
    return O.some({ state: { ...state, raft: { ...state.raft, stable: 0 } }, sends });
  },
});

const withoutTimers =
  <A>(protocol: Protocol<A>): EnabledSteps<MachineServer<A>, MachineMessage, Step> =>
  (s, { inbox, nowMs }) => {
    for (const name of immediate) {
      const step = protocol.stepsFor(name, s, undefined, nowMs).find((one) => O.isSome(protocol.step(s, one)));
      if (step !== undefined) return [step];
    }
    const steps = inbox.flatMap((packet) =>
      protocol.stepsFor(protocol.namesFor(packet)[0] as string, s, packet, nowMs),
    );
    return steps.filter((step) => {
      const next = protocol.step(s, step);
      if (O.isNone(next)) return false;
      const { state, sends } = next.value;
      return (
        step.tag === 'reboot' ||
        sends.some(({ message }) => counted.includes(message.tag)) ||
        !equalValues(s.raft, state.raft)
      );
    });
  };

/** The models of a system. `requestOf` gives the request of each client. */
export const machineExplorations = <A>(
  protocol: Protocol<A>,
  clusterOf: (constants: MachineConstants) => ModelOf<MachineTypes<A>>,
  models: Models<MachineTypes<A>>,
  requestOf: (client: number) => MachineMessage,
  clientsOf: (constants: MachineConstants) => {
    readonly words: ClientParts<MachineMessage>;
    readonly asks: readonly string[];
  },
): Readonly<Record<string, ExplorationEntry>> => {
  const numbers = {
    size: { what: 'servers', min: 2, max: 5, default: 2 },
    bound: { what: 'terms', min: 1, max: 20, default: 2 },
    operations: { what: 'requests', min: 1, max: 5, default: 1 },
  };
  const requestsOf = (count: number): readonly MachineMessage[] =>
    Array.from({ length: count }, (_, i) => requestOf(i));
  const nameOf = (size: number, terms: number, count: number): string =>
    `${protocol.name} with servers: ${size}, terms: ${terms}, requests: ${count}`;
  return {
    [protocol.name]: entry({
      ...numbers,
      make: async (size, terms, count) => {
        const parts = boundedParts(size, terms, requestsOf(count), 1);
        return protocolModel({
          ...parts,
          name: nameOf(size, terms, count),
          protocol: withoutStable(protocol),
          enabledSteps: withoutTimers(withoutStable(protocol)),
          encode: codecOf(machineSchema).encode,
          cluster: clusterOf(parts.constants),
          clientPackets: [...parts.clientPackets, ...timeouts(parts.hosts, terms)],
          clients: clientsOf(parts.constants),
          rebootsMax: 0,
        });
      },
    }),
    timers: entry({
      ...numbers,
      make: (size, terms, count) =>
        models.protocolModel({
          ...boundedParts(size, terms, requestsOf(count), 0),
          name: `${nameOf(size, terms, count)}, every timer and a restart`,
        }),
    }),
  };
};
