/** Authorization: which public keys are valid for which addresses and roles. */
import { randomBytes } from 'node:crypto';
import type { EndPoint } from '../../spec/endpoint.js';
import { type KeyPair, keyPairOf } from './noise.js';
import type { KeyNews, TransportKeys } from './sealing.js';

/** A public key as written in the cluster configuration: 32 bytes in base64. */
export type PublicKey = string;

/** All that a limited key may do: read, save backups, or act as the named requests and consumers of a service. */
export type KeyLimit = 'read' | 'backup' | readonly string[];

/** The keys that a client needs to connect to an encrypted cluster. */
export interface ClientKeys {
  /** The public key of each member. */
  readonly members: ReadonlyMap<EndPoint, PublicKey>;
  /** The client's key pair. If omitted, each transport generates one, which works if the cluster allows any client. */
  readonly own?: KeyPair | undefined;
  /** Replaces `own` if that changes while the program runs. `revision` must change with it. */
  readonly ownKeys?: TransportKeys['ownKeys'];
  /** Receives warnings for the operator, for example that a node rejected this client's key. */
  readonly onNews?: ((news: KeyNews) => void) | undefined;
  /** If `members` changes while the client runs: a number that changes with it. Sessions under replaced keys end. */
  readonly revision?: (() => number) | undefined;
}

/** The public keys of a cluster. */
export interface KeyRing extends Pick<ClientKeys, 'members'> {
  /** The endpoints that may send admin commands, and the keys that they must use. */
  readonly administrators: { readonly from: ReadonlySet<EndPoint>; readonly keys: ReadonlySet<PublicKey> };
  /** The authorized client keys; `undefined` allows any client. */
  readonly clients: ReadonlySet<PublicKey> | undefined;
  /** The second key of each member whose key is being changed. It is accepted, but starts no handshake. */
  readonly spareKeys?: ReadonlyMap<EndPoint, PublicKey>;
  /** The limited keys. They are admitted as clients, and never as administrators. */
  readonly limits?: ReadonlyMap<PublicKey, KeyLimit>;
  /** The name under which the configuration lists each key that is not a node's. */
  readonly names?: ReadonlyMap<PublicKey, string>;
  /** Whether `clients` is empty only because the configuration does not mention it. */
  readonly omitsClients?: boolean;
}

/**
 * Why `key` is not authorized at `source`, as the end of a sentence, or `undefined` if it is. Protocols identify peers
 * by endpoint, so every privileged endpoint is bound to a key. A member's key is not valid for another member. From an
 * unprivileged address it counts as a client's, such as that of a gateway in the member's process.
 */
export const objectionTo = (
  { members, administrators, clients, spareKeys, limits }: KeyRing,
  source: EndPoint,
  key: PublicKey,
): string | undefined => {
  const isKeyOf = (member: EndPoint): boolean => members.get(member) === key || spareKeys?.get(member) === key;
  if (members.has(source)) return isKeyOf(source) ? undefined : 'its key is not the key of the node at that address';
  const isAdministrator = administrators.keys.has(key);
  if (administrators.from.has(source)) return isAdministrator ? undefined : "its key is not an administrator's";
  if (clients === undefined || isAdministrator || clients.has(key) || limits?.has(key)) return undefined;
  return members.keys().some(isKeyOf) ? undefined : `the cluster configuration does not list its key, ${key}`;
};

/**
 * How a client's transport uses its keys. A configured key overrides one that the cluster reports, because the cluster
 * remembers the key with which a node was added, even after the operator has replaced it.
 */
export const keysOfClient = ({ members, own, ownKeys, onNews, revision }: ClientKeys): TransportKeys => {
  const learned = new Map<EndPoint, PublicKey>();
  return {
    own: own ?? keyPairOf(randomBytes(32)),
    ownKeys,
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
