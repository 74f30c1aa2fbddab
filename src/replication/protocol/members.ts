/** A replica's place in the configuration that it has executed up to. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { ServiceMessage } from '../shared/messages.js';
import { indexIn, membershipOf, packetTo, type ServiceReplica } from './state.js';

/** Whether this replica, in the life that it has, belongs to the configuration that it has come to. */
export const isMember = (s: ServiceReplica): boolean =>
  membershipOf(s).members.some(({ address, life }) => address === s.constants.me && life === s.life);

/** Those that are no members, and may be ahead or behind: awaited, removed, or named by the cluster's file. */
export const outsiders = (s: ServiceReplica): readonly EndPoint[] => {
  const { awaited, former } = membershipOf(s);
  const known = [...(awaited === null ? [] : [awaited]), ...former].map(({ address }) => address);
  const all = [...known, ...(s.constants.configuration.joined ?? [])];
  return [...new Set(all)].filter((address) => indexIn(s, address) < 0);
};

/** Whether somebody is still to become a member: it is awaited, or in the cluster's file and was never removed. */
export const expectsNewcomer = (s: ServiceReplica): boolean => {
  const { awaited, former } = membershipOf(s);
  const isNew = (address: EndPoint): boolean => indexIn(s, address) < 0 && former.every((f) => f.address !== address);
  return awaited !== null || s.constants.configuration.joined?.some(isNew) === true;
};

/** Whether what was decided is told to `address`, and believed when it tells it. */
export const isOutsider = (s: ServiceReplica, address: EndPoint): boolean => outsiders(s).includes(address);

/** What a replica that does not belong to the cluster says instead of heartbeats. */
export const askingToJoin = (s: ServiceReplica): readonly Packet<ServiceMessage>[] => {
  const { configuration, members } = membershipOf(s);
  const all = [...members.map(({ address }) => address), ...outsiders(s)];
  return all
    .filter((address) => address !== s.constants.me)
    .map((address) => packetTo(s, address, { tag: 'join', configuration, life: s.life }));
};

/** Whether this incarnation was removed. A later one at the same address executes that removal too, and stays. */
export const wasRemoved = (s: ServiceReplica): boolean =>
  membershipOf(s).former.some(({ address, life }) => address === s.constants.me && life === s.life);

/**
 * The first state of a replica whose process ended without leaving what it promised, or that is new: in this life it
 * belongs to the cluster once the log says so.
 */
export const comingBack = <S extends ServiceReplica>(initial: S, life: number): S => ({ ...initial, life });
