/** Whose key may speak from where: the roles of a cluster with keys. */
import { randomBytes } from 'node:crypto';
import type { EndPoint } from '../../spec/endpoint.js';
import { type KeyPair, keyPairOf } from './noise.js';
import type { KeyNews, TransportKeys } from './sealing.js';

/** A public key as it stands in a cluster's file: base64 of 32 bytes. */
export type PublicKey = string;

/** What a program needs to speak to a cluster that has keys. */
export interface ClientKeys {
  /** The public key of each member. */
  readonly members: ReadonlyMap<EndPoint, PublicKey>;
  /** The program's own; drawn for each socket where it is left out, for clusters that hear everybody. */
  readonly own?: KeyPair | undefined;
  /** What people should know: that the cluster does not take the key, or that somebody is not heard. */
  readonly onNews?: ((news: KeyNews) => void) | undefined;
  /** If `members` changes while the client runs: a number that changes with it. Sessions under replaced keys end. */
  readonly revision?: (() => number) | undefined;
}

/** The public keys of a cluster. */
export interface KeyRing extends Pick<ClientKeys, 'members'> {
  /** The end points from which orders may come, and whose orders are heard. */
  readonly administrators: { readonly from: ReadonlySet<EndPoint>; readonly keys: ReadonlySet<PublicKey> };
  /** Who may ask; `undefined`: everybody. */
  readonly clients: ReadonlySet<PublicKey> | undefined;
}

/**
 * Why who has the secret half of `key` is not heard from `source`, as the end of a sentence; `undefined` where it is.
 * What a node believes rests on end points, so each that has a right of its own goes with a key. A member's key speaks
 * for no other member; elsewhere it is a client, as a gateway in its process is.
 */
export const objectionTo = (
  { members, administrators, clients }: KeyRing,
  source: EndPoint,
  key: PublicKey,
): string | undefined => {
  const ofMember = members.get(source);
  if (ofMember !== undefined)
    return ofMember === key ? undefined : 'its key is not the key of the node at that address';
  const isAdministrator = administrators.keys.has(key);
  if (administrators.from.has(source)) return isAdministrator ? undefined : "its key is not an administrator's";
  if (clients === undefined || isAdministrator || clients.has(key)) return undefined;
  return [...members.values()].includes(key) ? undefined : `the cluster configuration does not list its key, ${key}`;
};

/**
 * How a client's transport uses its keys. A configured key overrides one that the cluster reports, because the cluster
 * remembers the key with which a node was added, even after the operator has replaced it.
 */
export const keysOfClient = ({ members, own, onNews, revision }: ClientKeys): TransportKeys => {
  const learned = new Map<EndPoint, PublicKey>();
  return {
    own: own ?? keyPairOf(randomBytes(32)),
    keyOf: (target) => {
      const key = members.get(target) ?? learned.get(target);
      return key === undefined ? undefined : Buffer.from(key, 'base64');
    },
    know: (target, key) => learned.set(target, key),
    random: randomBytes,
    onNews,
    revision,
  };
};
