/** The lifting that transformers share: from a system and a layer, every part of the transformed system. */
import { codecOf } from '../network/codec/message-codec.js';
import type { Tagged } from '../refinement/cluster/cluster.js';
import type { ActionTypes } from '../refinement/definition.js';
import type { SystemTypes } from '../refinement/system-types.js';
import type { Packet } from '../spec/packet.js';
import type { ClientParts } from '../system/asked-system.js';
import { clusterModelOf, type SystemParts, systemOf, type TypedSystem } from '../system/define-system.js';
import { liftedCluster } from './cluster.js';
import { liftedExplorations } from './exploration.js';
import { innerTransitions, type Layer, type Lifted } from './layer.js';
import { claimsOf } from './needs.js';
import { innerPacket, liftedProtocol, type Wrapped } from './protocol.js';

type AnyParts = SystemParts<ActionTypes & SystemTypes>;

/**
 * What becomes of each part. The table must be complete, so that a new part cannot reach a transformed system with the
 * inner state or messages in its signature. The dropped parts send unwrapped messages or read stored inner states.
 */
const treatment = {
  parameters: 'same',
  applications: 'same',
  applicationFiles: 'same',
  administrators: 'same',
  joins: 'same',
  roles: 'same',
  constants: 'same',
  constantsFor: 'same',
  agreed: 'same',
  stateVersion: 'same',
  varying: 'same',
  acceptsByteViews: 'same',
  asks: 'same',
  askArguments: 'same',
  simulationOptions: 'same',
  plain: 'same',
  protocol: 'lifted',
  schema: 'lifted',
  fixed: 'lifted',
  host: 'lifted',
  cluster: 'lifted',
  stepInvariants: 'lifted',
  service: 'lifted',
  health: 'lifted',
  toleratesClockLeap: 'lifted',
  answersFirst: 'lifted',
  openerOf: 'lifted',
  versions: 'lifted',
  status: 'lifted',
  clients: 'lifted',
  toleratesRetries: 'lifted',
  claims: 'lifted',
  simulation: 'lifted',
  audit: 'lifted',
  explorations: 'lifted',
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
} as const satisfies Record<keyof AnyParts, 'same' | 'lifted' | 'dropped'>;

type Same = { [Part in keyof AnyParts]-?: (typeof treatment)[Part] extends 'same' ? Part : never }[keyof AnyParts];

const sameParts = <T extends ActionTypes & SystemTypes>(parts: SystemParts<T>): Pick<SystemParts<T>, Same> =>
  Object.fromEntries(Object.entries(parts).filter(([part]) => treatment[part as Same] === 'same')) as never;

const liftedClients = <T extends SystemTypes, OS extends Wrapped<T['state']>, OM extends Tagged, OH>(
  { request, answer, recorded, redirect, stamp, call, ...same }: ClientParts<T['message']>,
  { wrap, unwrap, numberOf }: Layer<T, OS, OM, OH>,
  retryKeepsNumber: boolean,
): ClientParts<OM> => {
  const reading =
    <A>(read: (asked: string, seqno: number, message: T['message']) => A | undefined) =>
    (asked: string, seqno: number, outer: OM): A | undefined => {
      const message = unwrap(outer);
      return message && read(asked, seqno, message);
    };
  return {
    ...same,
    request: (asked, seqno) => wrap(request(asked, seqno), seqno),
    stamp: (outer, transmission) => {
      const message = unwrap(outer) as T['message'];
      const number = retryKeepsNumber && numberOf !== undefined ? numberOf(outer) : transmission;
      return wrap(stamp?.(message, transmission) ?? message, number);
    },
    answer: reading(answer),
    ...(recorded && { recorded: reading(recorded) }),
    ...(redirect && { redirect: reading(redirect) }),
    call: (outer) => {
      const packet = innerPacket(unwrap, outer);
      return packet && call(packet);
    },
  };
};

/** The optional parts that read a node's state, its steps or single messages. */
const nodeParts = <T extends ActionTypes & SystemTypes, OS extends Wrapped<T['state']>, OM extends Tagged, OH>(
  parts: SystemParts<T>,
  layer: Layer<T, OS, OM, OH>,
): Partial<SystemParts<Lifted<T, OS, OM, OH>>> => {
  const { stepInvariants, service, health, toleratesClockLeap, answersFirst, openerOf, versions, status } = parts;
  const { wrap, unwrap } = layer;
  const innerTransition = innerTransitions(layer);
  return {
    // Migrations and the switchover are written for the inner state. The number alone makes old files fail clearly.
    ...(versions && { versions: { current: versions.current } }),
    ...(health && { health: ({ inner }) => health(inner) }),
    ...(toleratesClockLeap && { toleratesClockLeap: ({ inner }) => toleratesClockLeap(inner) }),
    ...(answersFirst && {
      answersFirst: (packets) => answersFirst(packets.flatMap((packet) => innerPacket(unwrap, packet) ?? [])),
    }),
    ...(openerOf && {
      openerOf: (outer) => {
        const message = unwrap(outer);
        return message && openerOf(message);
      },
    }),
    ...(stepInvariants && {
      stepInvariants: stepInvariants.map((invariant) => ({
        ...invariant,
        check: (before, after) => invariant.check(before.inner, after.inner),
      })),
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
    ...(status && {
      status: {
        request: (nonce) => wrap(status.request(nonce), nonce),
        fieldsIn: (outer, nonce) => {
          const message = unwrap(outer);
          return message && status.fieldsIn(message, nonce);
        },
      },
    }),
  };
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
  const { host, clients, audit } = parts;
  const cluster = clusterModelOf(parts);
  const claims = claimsOf(parts);
  const projection = {
    state: ({ inner }: OS): T['state'] => inner,
    project: (packet: Packet<OM>) => innerPacket(layer.unwrap, packet),
    encode: codecOf(parts.schema).encode,
  };
  return systemOf<Lifted<T, OS, OM, OH>>({
    ...sameParts(parts),
    ...nodeParts(parts, layer),
    protocol: liftedProtocol(parts.protocol, layer),
    schema: layer.schema,
    fixed: [],
    ...(claims && { claims: layer.claims(claims) }),
    ...(parts.toleratesRetries === true && { toleratesRetries: true }),
    ...(host && { host: async () => (await import('./refinement.js')).liftedHost(await host(), await layer.host()) }),
    cluster: (constants) =>
      liftedCluster(cluster(constants), {
        ...projection,
        // A layer that declines a packet which it could deliver returns the very state that it had.
        delivered: (before, packet, after) => before !== after && layer.delivers(before, packet),
      }),
    ...(clients && {
      clients: (constants) => liftedClients(clients(constants), layer, layer.retryKeepsNumber?.(claims) === true),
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
  });
};
