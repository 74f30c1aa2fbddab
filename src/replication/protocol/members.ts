/** Membership queries. They use the configuration as of the replica's last executed batch. */

import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { type ServiceMessage, versionOf } from '../shared/messages.js';
import { explicitJoinVersion, streamingVersion } from '../shared/streaming.js';
import { indexIn, membershipOf, packetTo, type ServiceReplica } from './state.js';

/** Whether this incarnation of the replica is a voting member of its current configuration. */
export const isMember = (s: ServiceReplica): boolean =>
  membershipOf(s).members.some(({ address, life }) => address === s.constants.me && life === s.life);

// Not simulated: only IronRSM calls this.
/** The known non-members: awaited, removed, or listed in the cluster configuration. They may be ahead or behind. */
export const outsiders = (s: ServiceReplica): readonly EndPoint[] => {
  const { awaited, former } = membershipOf(s);
  const known = [...(awaited === null ? [] : [awaited]), ...former].map(({ address }) => address);
  const all = [...known, ...(s.constants.configuration.joined ?? [])];
  return [...new Set(all)].filter((address) => indexIn(s, address) < 0);
};

/** Whether a replica has yet to join: it is awaited, or is configured but is neither a member nor in `former`. */
export const expectsNewcomer = (s: ServiceReplica): boolean => {
  const { awaited, former } = membershipOf(s);
  const isNew = (address: EndPoint): boolean => indexIn(s, address) < 0 && former.every((f) => f.address !== address);
  return awaited !== null || s.constants.configuration.joined?.some(isNew) === true;
};

// Not simulated: only IronRSM calls this.
/** Whether `address` is a non-member with which this replica exchanges decided batches. */
export const isOutsider = (s: ServiceReplica, address: EndPoint): boolean => outsiders(s).includes(address);

// Not simulated: only IronRSM calls this.
/** The `join` packets that a non-member sends instead of heartbeats. While it `isBehind`, it is not admitted. */
export const askingToJoin = (s: ServiceReplica, isBehind = false): readonly Packet<ServiceMessage>[] => {
  const { configuration, members } = membershipOf(s);
  const all = [...members.map(({ address }) => address), ...outsiders(s)];
  const isStated = versionOf(membershipOf(s)) >= (isBehind ? streamingVersion : explicitJoinVersion);
  return all
    .filter((address) => address !== s.constants.me)
    .map((address) =>
      packetTo(s, address, { tag: 'join', configuration, life: s.life, ...(isStated && { isBehind }) }),
    );
};

/**
 * Whether this incarnation was removed. A later incarnation at the same address may replay the removal while it catches
 * up, and must not apply it to itself.
 */
export const wasRemoved = (s: ServiceReplica): boolean =>
  membershipOf(s).former.some(({ address, life }) => address === s.constants.me && life === s.life);

/**
 * The initial state of a replica that is new or lost its state. The incarnation `life` votes only after the log has
 * made it a member.
 */
export const comingBack = <S extends ServiceReplica>(initial: S, life: number): S => ({ ...initial, life });
