/** The lifting that transformers share: from a system and a layer, every part of the transformed system. */

import { codecOf } from '../../network/codec/message-codec.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { ActionTypes } from '../../refinement/definition.js';
import { linkFor } from '../../refinement/monitor/monitor.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { unchangedVersions } from '../../refinement/versions.js';
import type { Packet } from '../../spec/packet.js';
import { clusterModelOf, type TypedSystem } from '../define-system.js';
import { liftedCluster } from './cluster.js';
import { innerPacket } from './envelope.js';
import { liftedExplorations } from './exploration.js';
import { innerTransitions, type Layer, type Lifted, wasDelivered } from './layer.js';
import { liftedMonitor } from './monitor.js';
import { claimsOf } from './needs.js';
import type { InnerView } from './projection.js';
import { liftedProtocol, type Wrapped } from './protocol.js';
import { liftedSwitchover } from './switchover.js';
import { type PartTable, wrapSystem } from './wrap.js';

/** The dropped parts send unwrapped messages or read stored inner states. */
const table: Required<PartTable> = {
  parameters: 'same',
  applications: 'same',
  applicationFiles: 'same',
  administrators: 'same',
  changesAdministrators: 'same',
  joins: 'same',
  roles: 'same',
  constants: 'same',
  constantsFor: 'same',
  agreed: 'same',
  stateVersion: 'same',
  varying: 'same',
  acceptsByteViews: 'same',
  asks: 'same',
  api: 'same',
  askArguments: 'same',
  simulationOptions: 'same',
  plain: 'same',
  protocol: 'derived',
  schema: 'derived',
  fixed: 'derived',
  host: 'derived',
  cluster: 'derived',
  stepInvariants: 'projected',
  service: 'derived',
  health: 'projected',
  toleratesClockLeap: 'projected',
  answersFirst: 'projected',
  openerOf: 'projected',
  versions: 'derived',
  status: 'projected',
  clients: 'projected',
  toleratesRetries: 'derived',
  claims: 'derived',
  simulation: 'derived',
  audit: 'derived',
  explorations: 'derived',
  gateway: 'dropped',
  tools: 'dropped',
  said: 'dropped',
  members: 'dropped',
  groups: 'dropped',
  returning: 'dropped',
  snapshots: 'dropped',
  wire2: 'dropped',
  capabilities: 'dropped',
  stored: 'dropped',
  provides: 'dropped',
  uses: 'dropped',
  libraries: 'dropped',
  wireName: 'dropped',
};

/**
 * `system` inside `layer`: the same spec and invariants, with the layer's protocol, host, clients, simulation and
 * models. Throws a `ModuleFault` if the layer refuses the system's claims.
 */
export const lift = <
  T extends ActionTypes & SystemTypes,
  OS extends Wrapped<T['state']>,
  OM extends Tagged,
  OH extends Wrapped<T['host']>,
>(
  system: TypedSystem<T>,
  layer: Layer<T, OS, OM, OH>,
): TypedSystem<Lifted<T, OS, OM, OH>> => {
  const { parts } = system;
  const { host, service, versions, audit } = parts;
  const cluster = clusterModelOf(parts);
  const claims = claimsOf(parts);
  const { wrap, unwrap, numberOf } = layer;
  const innerTransition = innerTransitions(layer);
  const view: InnerView<T, Lifted<T, OS, OM, OH>> = {
    constants: (constants) => constants,
    state: ({ inner }) => inner,
    transition: innerTransition,
    wrap,
    unwrap,
    transmissionNumber: numberOf && layer.retryKeepsNumber?.(claims) ? numberOf : (_, transmission) => transmission,
  };
  const projection = {
    state: view.state,
    project: (packet: Packet<OM>) => innerPacket(layer.unwrap, packet),
    encode: codecOf(parts.schema).encode,
  };
  const protocol = liftedProtocol(parts.protocol, layer);
  const link = linkFor(parts.monitor, parts.protocol);
  // Only the switch of `raft` and `primaryBackup` is carried over. That of an engine needs the parts that are dropped.
  const isMachine = parts.userCode?.machineOf !== undefined && versions?.switchover?.service === undefined;
  const codecs = { inner: codecOf(parts.schema), outer: codecOf(layer.schema) };
  const switchover = isMachine && versions?.switchover && liftedSwitchover(versions.switchover, layer, codecs);
  return wrapSystem<T, Lifted<T, OS, OM, OH>>(system, table, view, () => ({
    protocol,
    ...(link && { monitor: liftedMonitor(protocol, link, layer) }),
    schema: layer.schema,
    fixed: [],
    ...(claims && { claims: layer.claims(claims) }),
    ...(parts.toleratesRetries === true && { toleratesRetries: true }),
    ...(host && {
      host: async () =>
        (await import('./refinement.js')).liftedHost(await host(), await layer.host(), switchover ? layer : undefined),
    }),
    cluster: (constants) =>
      liftedCluster(cluster(constants), {
        ...projection,
        delivered: (before, packet, after) => wasDelivered(layer, before, packet, after),
      }),
    // Migrations are written for the inner state. Files that need a migration fail clearly.
    ...(versions && {
      versions: { current: versions.current, earlier: unchangedVersions(versions), ...(switchover && { switchover }) },
    }),
    ...(service && {
      service: (constants) => {
        const check = service(constants);
        return (outer) => {
          const transition = innerTransition(outer);
          return transition && check(transition);
        };
      },
    }),
    simulation: async (application) =>
      (await import('./simulation.js')).liftedSimulation(await system.simulated(application), layer),
    ...(audit && {
      audit: async () => {
        const { clientMessages, requestsIn } = await audit();
        return { clientMessages: [...new Set(clientMessages.map((tag) => layer.wrap({ tag }, 0).tag))], requestsIn };
      },
    }),
    explorations: (models) => liftedExplorations(system, layer, models),
  }));
};
