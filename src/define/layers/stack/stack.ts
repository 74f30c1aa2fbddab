/** `stack`: one system from a layer that uses an object and a layer that provides it (docs/extend.md). */

import { joinSchemas } from '../../../network/codec/join.js';
import type { Schema } from '../../../network/codec/schema.js';
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import { type ActionTypes, type ClusterDescription, storedWithout } from '../../../refinement/definition.js';
import { idleMonitorOf } from '../../../refinement/monitor/nesting.js';
import { providedInvariant } from '../../../refinement/objects/provided.js';
import type { SystemTypes } from '../../../refinement/system-types.js';
import { ModuleFault } from '../../../services/modules/modules.js';
import type { InnerView } from '../../compose/projection.js';
import { type PartTable, wrapSystem } from '../../compose/wrap.js';
import type { SystemParts, TypedSystem } from '../../define-system.js';
import { stackedCluster } from './cluster.js';
import { bothConstants, layerCluster, stackedPlain } from './configuration.js';
import { misfit } from './fit.js';
import type { AnyLayer, AnyStack, Stack, Stacked } from './layer.js';
import { nodeParts } from './node-parts.js';
import { StackedActions, stackedProtocol } from './protocol.js';
import { type Layers, Routes, type Side, sides } from './routes.js';

type Parts = SystemParts<AnyStack>;

/** What becomes of the upper layer's parts. */
const table: Required<PartTable> = {
  applications: 'same',
  applicationFiles: 'same',
  administrators: 'same',
  changesAdministrators: 'same',
  asks: 'same',
  api: 'same',
  askArguments: 'same',
  capabilities: 'same',
  provides: 'same',
  said: 'same',
  status: 'same',
  toleratesRetries: 'same',
  tools: 'same',
  wireName: 'same',
  agreed: 'derived',
  answersFirst: 'derived',
  audit: 'derived',
  clients: 'projected',
  cluster: 'derived',
  constants: 'derived',
  constantsFor: 'derived',
  explorations: 'derived',
  fixed: 'derived',
  gateway: 'derived',
  health: 'derived',
  host: 'derived',
  joins: 'derived',
  libraries: 'derived',
  members: 'derived',
  openerOf: 'projected',
  parameters: 'derived',
  plain: 'derived',
  protocol: 'derived',
  returning: 'derived',
  roles: 'derived',
  schema: 'derived',
  service: 'derived',
  simulation: 'derived',
  simulationOptions: 'derived',
  snapshots: 'derived',
  stateVersion: 'derived',
  stepInvariants: 'derived',
  stored: 'derived',
  toleratesClockLeap: 'derived',
  varying: 'derived',
  versions: 'derived',
  acceptsByteViews: 'dropped',
  claims: 'dropped',
  groups: 'dropped',
  uses: 'dropped',
  wire2: 'dropped',
};

const upperView: InnerView<AnyLayer, AnyStack> = {
  constants: ({ upper }) => upper,
  state: ({ upper }) => upper,
  wrap: (message) => message,
  unwrap: (message) => (message.tag === 'lower' ? undefined : message),
};

const each = <A>(make: (side: Side) => A): Layers<A> => ({ upper: make('upper'), lower: make('lower') });

const configurationParts = (layers: Stack) => {
  const [upper, lower] = [layers.systems.upper.parts, layers.systems.lower.parts];
  const parts = { upper, lower };
  const constantsFor: Parts['constantsFor'] = async (cluster, whose) => {
    const of = (side: Side) => {
      const own = layerCluster(layers, side, cluster);
      return parts[side].constantsFor?.(own, whose) ?? parts[side].constants(structuredClone(own));
    };
    return bothConstants({ upper: await of('upper'), lower: await of('lower') });
  };
  // A new member needs a place in both layers.
  const joins = upper.joins === true && lower.joins === true;
  return {
    parameters: { ...upper.parameters, ...lower.parameters },
    constants: (cluster: ClusterDescription) =>
      bothConstants(each((side) => parts[side].constants(layerCluster(layers, side, cluster)))),
    constantsFor,
    agreed: (constants: Layers<unknown>) => ({
      ...lower.agreed?.(constants.lower),
      ...upper.agreed?.(constants.upper),
    }),
    joins,
    ...(joins && upper.members && { members: upper.members }),
    ...((upper.roles ?? lower.roles) && { roles: { ...upper.roles, ...lower.roles } }),
    ...(upper.plain && lower.plain && { plain: stackedPlain(layers, { upper: upper.plain, lower: lower.plain }) }),
  } satisfies Partial<Parts>;
};

const storageParts = ({ systems }: Stack) => {
  const [upper, lower] = [systems.upper.parts, systems.lower.parts];
  const forms = each((side) => systems[side].parts.stored ?? storedWithout<AnyLayer>(systems[side].parts.fixed));
  const { transfers } = forms.upper;
  return {
    fixed: [],
    stored: {
      strip: (state) => each((side) => forms[side].strip(state[side])),
      restore: (initial, stripped) =>
        each((side) => forms[side].restore(initial[side], (stripped as Layers<unknown>)[side])),
      ...(transfers && {
        transfers: {
          ...transfers,
          without: (state) => {
            const kept = transfers.without(state.upper);
            return kept === state.upper ? state : { ...state, upper: kept };
          },
        },
      }),
    },
    // The sum grows whenever either layer raises its number.
    stateVersion: (upper.stateVersion ?? 1) + (lower.stateVersion ?? 1) - 1,
    ...(upper.varying && lower.varying && { varying: [...upper.varying, ...lower.varying] }),
  } satisfies Partial<Parts>;
};

const auditOf =
  ({ systems }: Stack): NonNullable<Parts['audit']> =>
  async () => {
    const { audit, libraries, uses } = systems.upper.parts;
    const { clientMessages, requestsIn, forget } = await (audit as NonNullable<typeof audit>)();
    return {
      clientMessages,
      // The monitor would miss the calls of libraries, and so could not explain what members read.
      ...(libraries && uses && { withoutInvariants: [`${systems.lower.name}: ${providedInvariant(uses)}`] }),
      requestsIn: ({ side, step }) => (side === 'upper' ? requestsIn(step) : 0),
      ...(forget && {
        forget: ({ history, spec, hosts, ended, keepFromOutside }) => ({
          lower: spec.lower,
          upper: forget({
            history: history.upper,
            spec: spec.upper,
            hosts: new Map([...hosts].map(([host, { upper }]) => [host, upper])),
            ended,
            keepFromOutside: (needed) => keepFromOutside((packet) => packet.message.tag === 'lower' || needed(packet)),
          }),
        }),
      }),
    };
  };

const stackOf = (systems: Layers<TypedSystem<AnyLayer>>): TypedSystem<AnyStack> => {
  const why = misfit(systems);
  if (why !== undefined)
    throw new ModuleFault(`${systems.upper.name} cannot be stacked on ${systems.lower.name}: ${why}`);
  const [upper, lower] = [systems.upper.parts, systems.lower.parts];
  const protocols = each((side) => systems[side].parts.protocol);
  const bothBoot = sides.every((side) => protocols[side].boot !== undefined);
  const names = each((side) => systems[side].name);
  const routes = new Routes(names, upper.uses as NonNullable<typeof upper.uses>, bothBoot);
  const actions = new StackedActions(protocols, routes);
  const layers: Stack = { systems, routes, actions };
  const lowerSchema: Schema<Tagged> = (S) =>
    S.sum('tag')({ lower: S.struct({ tag: S.literal('lower'), message: lower.schema(S) }) }) as never;
  const libraryMessages = [...(upper.libraries?.messages ?? []), ...(lower.libraries ? ['lower'] : [])];
  return wrapSystem<AnyLayer, AnyStack>(systems.upper, table, upperView, () => ({
    ...nodeParts(layers),
    ...configurationParts(layers),
    ...storageParts(layers),
    ...idleMonitorOf(lower),
    protocol: stackedProtocol(protocols, routes, actions),
    schema: joinSchemas(upper.schema, lowerSchema),
    ...((upper.host ?? lower.host) && { host: async () => (await import('./refinement.js')).stackedHost(layers) }),
    cluster: (constants) => stackedCluster(layers, constants),
    ...(lower.libraries && { libraries: { messages: libraryMessages } }),
    ...(upper.audit && { audit: auditOf(layers) }),
    simulation: async (application) => (await import('./simulation.js')).stackedSimulation(layers, application),
    simulationOptions: { ...upper.simulationOptions, ...lower.simulationOptions },
    explorations: () => systems.upper.explorations,
  }));
};

/**
 * Runs `upper`, which `uses` an object, on `lower`, which `provides` it. Every node runs both layers, and its judge
 * checks both. The result has the name, clients and tools of `upper`. Throws a `ModuleFault` if the layers do not fit.
 */
export const stack = <U extends ActionTypes & SystemTypes, L extends ActionTypes & SystemTypes>(
  upper: TypedSystem<U>,
  lower: TypedSystem<L>,
): TypedSystem<Stacked<U, L>> => stackOf({ upper, lower } as never) as never;
