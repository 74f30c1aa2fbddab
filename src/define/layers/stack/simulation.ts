/** The simulation of a stack: the upper layer's clients and goals, on a lower layer that the same seed generates. */

import type { PlainConstants } from '../../../checks/counterexamples/plain-constants.js';
import { inheritedClocks } from '../../../checks/simulator/clock-bound.js';
import { inheritedExceptions } from '../../../checks/simulator/exceptions.js';
import type {
  Claims,
  DrawOptions,
  SimulatedCluster,
  SimulatedSystem,
} from '../../../checks/simulator/simulated-system.js';
import type { Random } from '../../../platform/random.js';
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import type { ClusterDescription } from '../../../refinement/definition.js';
import { ModuleFault } from '../../../services/modules/modules.js';
import { type EndPoint, endPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { E } from '../../../spec/prelude.js';
import { roleGroups } from '../../../spec/roles.js';
import { projectedDecisions } from '../../compose/decisions.js';
import type { SimulationParts } from '../../define-system.js';
import { parametersOf, stackedPlain } from './configuration.js';
import { type AnyLayer, type AnyStack, layerTransition, type Stack } from './layer.js';
import type { Layers, Side } from './routes.js';

type Simulated = SimulatedSystem<AnyLayer> & { readonly plain: PlainConstants<unknown> };

const simulatedLayer = async ({ systems }: Stack, side: Side, application?: string): Promise<Simulated> => {
  const system = systems[side];
  const { plain, ...simulated } = await system.simulated(application);
  if (plain === undefined)
    throw new ModuleFault(`${system.name} needs a "plain" part to be simulated in a stack: membersOf provides one`);
  return { ...simulated, plain };
};

const optionsFor = (stack: Stack, side: Side, options: DrawOptions): DrawOptions => ({
  ...options,
  parameters: options.parameters && parametersOf(stack, side, options.parameters),
});

/**
 * The lower layer's cluster. If both layers have roles, half of the runs give it nodes of its own, and the others put
 * it on the upper layer's nodes as far as they go.
 */
const drawLower = (
  stack: Stack,
  lower: Simulated,
  upperHosts: readonly EndPoint[],
  random: Random,
  options: DrawOptions,
): ClusterDescription => {
  const mayDiffer = stack.systems.upper.roles !== undefined && stack.systems.lower.roles !== undefined;
  const shared = mayDiffer && random.chance(0.5) ? [] : upperHosts;
  const nodes = mayDiffer ? undefined : upperHosts.length;
  const cluster = lower.plain.describe(lower.draw(random, { ...optionsFor(stack, 'lower', options), nodes }).constants);
  // Nested stacks get different addresses, because each has another number of hosts above it.
  const ownAddress = (i: number): EndPoint => endPoint(`10.1.${upperHosts.length}.${i + 1}:7000`);
  return {
    ...cluster,
    ...(options.bulk && { parameters: {} }),
    nodes: cluster.nodes.map((node, i) => ({ ...node, address: shared[i] ?? ownAddress(i) })),
  };
};

const observers = (
  stack: Stack,
  { hosts, libraries = [], progress, history, losses, tally, onProcess }: SimulatedCluster<AnyLayer>,
): Partial<SimulatedCluster<AnyStack>> => {
  const { routes } = stack;
  const seen = (packet: Packet<Tagged>): readonly Packet<Tagged>[] => [routes.seenBy('upper', packet) ?? []].flat();
  const isUpperHost = (host: EndPoint): boolean => hosts.includes(host) || libraries.includes(host);
  return {
    onProcess: (process) => {
      if (isUpperHost(process.host)) onProcess?.({ ...process, state: () => process.state().upper });
    },
    ...(progress && {
      progress: ({ running, stateOf }) =>
        progress({ running: running.filter(isUpperHost), stateOf: (host) => stateOf(host).upper }),
    }),
    losses: losses && {
      canSpare: (host, stateOf) => !isUpperHost(host) || losses.canSpare(host, (other) => stateOf(other).upper),
      lose: (host) => (isUpperHost(host) ? losses.lose(host) : undefined),
    },
    tally: tally && {
      counts: () => tally.counts(),
      observe: (outer, isPartitioned) => {
        const transition = layerTransition(stack, 'upper', outer);
        if (transition !== undefined) tally.observe(transition, isPartitioned);
      },
    },
    ...(history && {
      history: {
        strangerSent: (outer) => {
          for (const packet of seen(outer)) history.strangerSent(packet);
        },
        handled: ({ host, before, after, consumed, sends }) => {
          const own = consumed && routes.receiver(consumed) === 'upper' ? routes.inner(consumed) : undefined;
          history.handled?.({
            host,
            before: before?.upper,
            after: after?.upper,
            consumed: own,
            sends: sends.flatMap(seen),
          });
        },
        judge: (evenClocks) => history.judge(evenClocks),
        spoil: () => history.spoil(),
        selfTests: history.selfTests,
      },
    }),
  };
};

/** The parts of an upper layer whose replicas may compute different results. */
const divergence = (
  { mayDiffer, isStuck, constantsOf }: SimulatedCluster<AnyLayer>,
  lower: unknown,
): Partial<SimulatedCluster<AnyStack>> =>
  mayDiffer === undefined || constantsOf === undefined
    ? {}
    : {
        mayDiffer,
        isStuck: ({ running, stateOf }) => isStuck?.({ running, stateOf: (host) => stateOf(host).upper }) === true,
        constantsOf: (host) => ({ upper: constantsOf(host), lower }),
      };

const drawStack = (
  stack: Stack,
  { upper, lower }: Layers<Simulated>,
  random: Random,
  options: DrawOptions,
): SimulatedCluster<AnyStack> => {
  const above = upper.draw(random.fork(), optionsFor(stack, 'upper', options));
  const below = drawLower(stack, lower, above.hosts, random.fork(), options);
  const constants = lower.plain.restore(below);
  if (E.isLeft(constants)) throw new Error(constants.left.join('; '));
  return {
    constants: { upper: above.constants, lower: constants.right },
    hosts: [...new Set([...above.hosts, ...below.nodes.map(({ address }) => address)])],
    roles: [...(above.roles ?? []), ...roleGroups(stack.systems.lower.roles ?? {}, below.nodes)],
    libraries: above.libraries,
    runsService: above.runsService,
    startsAtHighestVersion: above.startsAtHighestVersion,
    holdVersion: above.holdVersion,
    clients: above.clients,
    judgeTiming: above.judgeTiming,
    selfTests: above.selfTests,
    store: above.store,
    hasQuotas: above.hasQuotas,
    handsOver: above.handsOver,
    isolatesLeader: above.isolatesLeader,
    ...observers(stack, above),
    ...divergence(above, constants.right),
  };
};

/** A stack makes the claims that both layers make. */
const commonClaims = (upper: Claims, lower: Claims): Claims => {
  const common = (claim: 'safeUnder' | 'liveUnder') =>
    upper[claim].filter(({ name }) => lower[claim].some((n) => n.name === name));
  return { safeUnder: common('safeUnder'), liveUnder: common('liveUnder'), ...inheritedClocks(upper, lower) };
};

/** The lower layer's goals are counted but not demanded, because the upper layer may never use some of its calls. */
export const stackedSimulation = async (stack: Stack, application?: string): Promise<SimulationParts<AnyStack>> => {
  const { routes } = stack;
  const upper = await simulatedLayer(stack, 'upper', application);
  const lower = await simulatedLayer(stack, 'lower');
  const { goals, goalsOfFaults, triggers, withoutRight, scheduledClients } = upper;
  return {
    draw: (random, options) => drawStack(stack, { upper, lower }, random, options),
    claims: commonClaims(upper.claims, lower.claims),
    plain: stackedPlain(stack, { upper: upper.plain, lower: lower.plain }),
    exceptions: inheritedExceptions(
      [upper.exceptions, (action) => `${routes.names.upper}.${action}`, 'upper'],
      [lower.exceptions, (action) => `${routes.names.lower}.${action}`, 'lower'],
    ),
    decisions: projectedDecisions<AnyLayer, AnyStack>(
      { decisions: upper.decisions, transition: (outer) => layerTransition(stack, 'upper', outer) },
      { decisions: lower.decisions, transition: (outer) => layerTransition(stack, 'lower', outer) },
    ),
    goals,
    triggers,
    ...(goalsOfFaults && { goalsOfFaults }),
    reached: (outer) => {
      const above = layerTransition(stack, 'upper', outer);
      if (above !== undefined) return upper.reached(above);
      const below = layerTransition(stack, 'lower', outer);
      return below && [lower.reached(below) ?? []].flat().map((goal) => `${routes.names.lower}.${goal}`);
    },
    ...(withoutRight && {
      withoutRight: (packet, constants) => routes.receiver(packet) === 'upper' && withoutRight(packet, constants.upper),
    }),
    ...(scheduledClients && {
      scheduledClients: (constants) => {
        const clients = scheduledClients(constants.upper);
        return {
          sends: (packet) => routes.receiver(packet) !== 'upper' || clients.sends(packet),
          receives: (packet) => routes.receiver(packet) === 'upper' && clients.receives(packet),
          judge: () => clients.judge(),
        };
      },
    }),
  };
};
