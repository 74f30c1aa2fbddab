/** The protocol of a compiled system: one action for each label, and those that serve the resources. */
import {
  type Action,
  type ActionProtocol,
  type ActionStep,
  actionsOf,
  anytime,
  uncheckedProtocolOf,
} from '../../../protocol/actions.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Instance } from '../program/tree.js';
import { actionOf } from '../shared/layout.js';
import { type NodeMessage, requestOf, statusOf } from '../shared/messages.js';
import { type ArgumentCheck, errorResult } from '../shared/rejection.js';
import { dataIn } from '../values/parse.js';
import { findLabel, type LabelWitness, replayLabel, wantsOf } from './labels.js';
import type { Machine, NodeConstants, NodeState } from './state.js';
import { type NodeSuccessor, Transaction } from './transaction.js';

export type NodeProtocol = ActionProtocol<NodeConstants, NodeState, NodeMessage, ActionStep<NodeMessage>>;

type MachineOf = (place: NodeState['place']) => Machine;

type CheckOf = (constants: NodeConstants) => ArgumentCheck;

type Table = Record<string, Action<NodeState, NodeMessage>>;

const { on, onAt, onBoot, choosing } = actionsOf<NodeState, NodeMessage>();

const dueTimesOf = ({ layout }: Machine, { resources }: NodeState): number[] =>
  layout.resources.map(({ name, resource }) => resource.model.dueAtMs?.(resources.states[name]) ?? Infinity);

const droppedIn = (machine: Machine, s: NodeState, nowMs: number): NodeSuccessor => {
  const transaction = new Transaction(machine, s, nowMs);
  transaction.countDropped();
  return transaction.finish();
};

const packetActions = (machineOf: MachineOf, checkOf: CheckOf | undefined) => ({
  boot: onBoot((s, { nowMs, seed }) => {
    const t = new Transaction(machineOf(s.place), s, nowMs);
    for (const index of t.machine.layout.resources.keys()) t.keep(t.enter(index).boot?.(t.state, seed, t));
    return t.finish();
  }),
  deliver: onAt('resource', (s, { source, message }, nowMs) => {
    const node = s.place.nodes.indexOf(source) + 1;
    if (node === 0) return undefined;
    const t = new Transaction(machineOf(s.place), s, nowMs);
    const payload = message.resource < t.machine.layout.resources.length ? dataIn(message.payload) : undefined;
    const isTaken = payload !== undefined && t.keep(t.enter(message.resource).receive?.(t.state, node, payload, t));
    return isTaken ? t.finish() : droppedIn(t.machine, s, nowMs);
  }),
  // `request` may still drop an invalid request silently, because the logs of release 0.2.0 hold such steps.
  refuse: onAt('request', (s, { source, message }, nowMs) => {
    const t = new Transaction(machineOf(s.place), s, nowMs);
    const index = t.machine.layout.resources.findIndex(({ resource }) => resource.model.request !== undefined);
    const request = requestOf(source, message);
    const problem = checkOf?.(s.place)(request);
    if (problem !== undefined) t.reply(request.client, request.seqno, { result: errorResult(problem) });
    else if (index < 0 || t.enter(index).refuse?.(request, t, t.state) !== true) return undefined;
    t.countDropped();
    return t.finish();
  }),
  request: onAt('request', (s, { source, message }, nowMs) => {
    const t = new Transaction(machineOf(s.place), s, nowMs);
    const index = t.machine.layout.resources.findIndex(({ resource }) => resource.model.request !== undefined);
    const isTaken = index >= 0 && t.keep(t.enter(index).request?.(t.state, requestOf(source, message), t));
    return isTaken ? t.finish() : droppedIn(t.machine, s, nowMs);
  }),
  status: on('statusRequest', (s, { source, message }) => {
    const status = statusOf(message.nonce, machineOf(s.place).layout, s.processes, s.dropped);
    return { state: s, sends: [{ source: s.place.me, target: source, message: status }] };
  }),
});

const resourceActions = (machineOf: MachineOf) => ({
  tick: choosing<number>((s, _, nowMs) =>
    dueTimesOf(machineOf(s.place), s).flatMap((dueAtMs, index) => (dueAtMs <= nowMs ? [index] : [])),
  ).at(
    (s) => Math.min(...dueTimesOf(machineOf(s.place), s)),
    (s, nowMs, index) => {
      const t = new Transaction(machineOf(s.place), s, nowMs);
      const isDue = (dueTimesOf(t.machine, s)[index] ?? Infinity) <= nowMs;
      return isDue && t.keep(t.enter(index).tick?.(t.state, t)) ? t.finish() : undefined;
    },
  ),
  acquire: choosing<readonly [number, string]>((s, _, nowMs) => wantsOf(machineOf(s.place), s, nowMs)).at(
    anytime,
    (s, nowMs, [index, text]) => {
      const t = new Transaction(machineOf(s.place), s, nowMs);
      const wanted = t.machine.layout.resources[index] && dataIn(text);
      return wanted !== undefined && t.keep(t.enter(index).acquire?.(t.state, wanted, t)) ? t.finish() : undefined;
    },
  ),
});

const labelAction = (machineOf: MachineOf, instance: string, location: string) => {
  const isAt = (machine: Machine, s: NodeState, process: number): boolean =>
    s.processes[process]?.pc === location && machine.layout.processes[process]?.instance === instance;
  return choosing<LabelWitness>((s, _, nowMs) => {
    const machine = machineOf(s.place);
    // The runner takes the first witness. Starting at a varying process keeps a busy one from starving the others.
    const order = s.processes.map((__, i) => (i + nowMs) % s.processes.length);
    return order.flatMap((process) => {
      const witness = isAt(machine, s, process) ? findLabel(machine, s, nowMs, process) : undefined;
      return witness === undefined ? [] : [witness];
    });
  }).at(anytime, (s, nowMs, witness) => {
    const machine = machineOf(s.place);
    const isValid = Array.isArray(witness) && typeof witness[0] === 'number' && isAt(machine, s, witness[0]);
    return isValid ? replayLabel(machine, s, nowMs, witness) : undefined;
  });
};

/** `machineOf` gives the interpreted program of a node. */
export const nodeProtocol = (
  name: string,
  instances: readonly Instance[],
  machineOf: MachineOf,
  checkOf?: CheckOf,
): NodeProtocol => {
  const init = ({ nodes, isSimulated }: NodeConstants, me: EndPoint): NodeState => {
    const place = { me, nodes, isSimulated };
    const { processes, variables, resources, cells } = machineOf(place).layout;
    const states = Object.fromEntries(resources.map((placed) => [placed.name, placed.resource.model.init]));
    return {
      place,
      processes: processes.map(({ initial }) => initial),
      variables,
      resources: { states, cells },
      dropped: 0,
    };
  };
  const labels = instances.flatMap((instance) =>
    instance.labels.map(({ location }) => [
      actionOf(instance.name, location),
      labelAction(machineOf, instance.name, location),
    ]),
  );
  const table: Table = {
    ...packetActions(machineOf, checkOf),
    ...resourceActions(machineOf),
    ...Object.fromEntries(labels),
  };
  return uncheckedProtocolOf(name, init, table) as unknown as NodeProtocol;
};
