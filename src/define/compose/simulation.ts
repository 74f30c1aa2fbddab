/** The simulation of a transformed system, given that of its inner system. */

import { inheritedClocks } from '../../checks/simulator/clock-bound.js';
import { inheritedExceptions } from '../../checks/simulator/exceptions.js';
import type {
  ClientHistory,
  ClientProgram,
  SimulatedCluster,
  SimulatedSystem,
} from '../../checks/simulator/simulated-system.js';
import { type PacketKey, packetKeyBy } from '../../protocol/global-state.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { successor } from '../../spec/nat.js';
import type { Packet } from '../../spec/packet.js';
import type { SimulationParts } from '../define-system.js';
import { projectedDecisions } from './decisions.js';
import { innerPacket } from './envelope.js';
import { innerTransitions, type Layer, type Lifted, wasDelivered } from './layer.js';
import { outerName } from './names.js';
import { ownNames, type Wrapped } from './protocol.js';

/** Numbers one client's packets for each target. With `retryKey`, an equal packet gets its earlier number again. */
const numbering = <M>(retryKey: PacketKey<M> | undefined): ((packet: Packet<M>) => number) => {
  const next = new Map<EndPoint, number>();
  const known = new Map<string, number>();
  return (packet) => {
    const key = retryKey?.(packet);
    const earlier = key === undefined ? undefined : known.get(key);
    if (earlier !== undefined) return earlier;
    const number = next.get(packet.target) ?? 0;
    next.set(packet.target, successor(number));
    if (key !== undefined) known.set(key, number);
    return number;
  };
};

const liftedClient = <T extends SystemTypes, OS extends Wrapped<T['state']>, OM extends Tagged, OH>(
  client: ClientProgram<T['message']>,
  { wrap, unwrap }: Layer<T, OS, OM, OH>,
  numberOf: (packet: Packet<T['message']>) => number,
): ClientProgram<OM> => ({
  ...(client.bind && { bind: client.bind }),
  ...(client.beside && { beside: client.beside }),
  get restingUsers() {
    return client.restingUsers;
  },
  start: (io) =>
    client.start({
      me: io.me,
      random: io.random,
      transferMs: io.transferMs,
      nowMs: () => io.nowMs(),
      after: (delayMs, then) => io.after(delayMs, then),
      suspend: io.suspend,
      send: (target, message) => io.send(target, wrap(message, numberOf({ source: io.me, target, message }))),
    }),
  receive: (outer) => {
    const packet = innerPacket(unwrap, outer);
    if (packet !== undefined) client.receive(packet);
  },
});

const liftedHistory = <T extends SystemTypes, OS extends Wrapped<T['state']>, OM extends Tagged, OH>(
  history: ClientHistory<T['message'], T['state']>,
  layer: Layer<T, OS, OM, OH>,
): Required<ClientHistory<OM, OS>> => ({
  strangerSent: (outer) => {
    const packet = innerPacket(layer.unwrap, outer);
    if (packet !== undefined) history.strangerSent(packet);
  },
  handled: ({ host, before, after, consumed, sends }) => {
    if (before === undefined || after === undefined) return;
    history.handled?.({
      host,
      before: before.inner,
      after: after.inner,
      consumed:
        consumed && wasDelivered(layer, before, consumed, after) ? innerPacket(layer.unwrap, consumed) : undefined,
      sends: sends.flatMap((packet) => innerPacket(layer.unwrap, packet) ?? []),
    });
  },
  judge: (evenClocks) => history.judge(evenClocks),
  spoil: () => history.spoil(),
  selfTests: history.selfTests,
});

/** Fields that are not named here carry over unchanged, so that no check of the inner cluster is lost. */
const liftedDraw = <T extends SystemTypes, OS extends Wrapped<T['state']>, OM extends Tagged, OH>(
  { clients, progress, history, losses, tally, onProcess, ...same }: SimulatedCluster<T>,
  layer: Layer<T, OS, OM, OH>,
  retryKey: PacketKey<T['message']> | undefined,
): SimulatedCluster<Lifted<T, OS, OM, OH>> => {
  const innerTransition = innerTransitions(layer);
  return {
    ...same,
    // A transformer drops the parts that these need: groups, libraries and the engines' switch between versions.
    groups: undefined,
    libraries: undefined,
    hasQuotas: undefined,
    constantsOf: undefined,
    onProcess: (process) => onProcess?.({ ...process, state: () => process.state().inner }),
    clients: clients.map((client) => liftedClient(client, layer, numbering(retryKey))),
    ...(progress && {
      progress: ({ running, stateOf }) => progress({ running, stateOf: (host) => stateOf(host).inner }),
    }),
    losses: losses && {
      canSpare: (host, stateOf) => losses.canSpare(host, (other) => stateOf(other).inner),
      lose: (host) => losses.lose(host),
    },
    tally: tally && {
      counts: tally.counts,
      observe: (outer, isPartitioned) => {
        const transition = innerTransition(outer);
        if (transition !== undefined) tally.observe(transition, isPartitioned);
      },
    },
    ...(history && { history: liftedHistory(history, layer) }),
  };
};

/** Scheduled clients are not carried over, so a history that is not linearizable is saved as a whole run. */
export const liftedSimulation = <T extends SystemTypes, OS extends Wrapped<T['state']>, OM extends Tagged, OH>(
  inner: SimulatedSystem<T> & Pick<SimulationParts<T>, 'plain'>,
  layer: Layer<T, OS, OM, OH>,
): SimulationParts<Lifted<T, OS, OM, OH>> => {
  const { draw, claims, goals, goalsOfFaults = {}, triggers, reached, withoutRight, plain, definition } = inner;
  const own = ownNames(layer.own);
  const renamed = (goal: string): string => outerName(own, goal);
  const retryKey = layer.retryKeepsNumber?.(claims) ? packetKeyBy(definition.refinement.codec.encode) : undefined;
  const innerTransition = innerTransitions(layer);
  return {
    draw: (random, options) => liftedDraw(draw(random, options), layer, retryKey),
    claims: { ...layer.claims(claims), ...inheritedClocks(claims) },
    eventuallyNames: inner.eventuallyNames,
    exceptions: inheritedExceptions([inner.exceptions, renamed, 'inner']),
    decisions: projectedDecisions<T, Lifted<T, OS, OM, OH>>({
      decisions: inner.decisions,
      transition: innerTransition,
    }),
    goals: [...goals.map(renamed), ...own],
    goalsOfFaults: Object.fromEntries(Object.entries(goalsOfFaults).map(([goal, fault]) => [renamed(goal), fault])),
    triggers: triggers?.map((trigger) => ({ ...trigger, after: renamed(trigger.after) })),
    reached: (outer) => {
      const transition = innerTransition(outer);
      return transition === undefined ? outer.step.tag : [reached(transition) ?? []].flat().map(renamed);
    },
    ...(plain && { plain }),
    ...(withoutRight && {
      withoutRight: (outer, constants) => {
        const packet = innerPacket(layer.unwrap, outer);
        return packet !== undefined && withoutRight(packet, constants);
      },
    }),
  };
};
