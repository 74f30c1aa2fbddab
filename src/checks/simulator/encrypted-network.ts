/** Gives every transport of a run a key pair, as in a cluster that has keys and allows any client. */

import { keysOfClient } from '../../network/encryption/key-ring.js';
import { MemberKeys } from '../../network/encryption/member-keys.js';
import { keyPairOf } from '../../network/encryption/noise.js';
import type { TransportKeys } from '../../network/encryption/sealing.js';
import type { Random } from '../../platform/random.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { RunNetwork } from './machine/simulated-network.js';

/** A sender needs up to this long to notice that its peer lost the session keys, and to complete a new handshake. */
export const rekeyMsMax = 3_000;

/** `listeners` have configured keys, and accept handshakes. All secrets come from `random`, so the run replays. */
export const encrypted = (network: RunNetwork, listeners: readonly EndPoint[], random: Random): RunNetwork => {
  const bytes = (length: number): Buffer => Buffer.from(Array.from({ length }, () => random.int(0, 255)));
  const pairs = new Map(listeners.map((address) => [address, keyPairOf(bytes(32))]));
  const members = new Map([...pairs].map(([address, { publicKey }]) => [address, publicKey.toString('base64')]));
  const administrators = { from: new Set<EndPoint>(), keys: new Set<string>() };
  const keysAt = (address: EndPoint | undefined): TransportKeys => {
    const own = address && pairs.get(address);
    if (own === undefined) return keysOfClient({ members, own: keyPairOf(bytes(32)) });
    return new MemberKeys({ members, own, administrators, clients: undefined }).forTransport;
  };
  return {
    open: (options) => {
      const keys = keysAt(typeof options.bind === 'string' ? options.bind : undefined);
      return network.open({ ...options, keys: { ...keys, random: bytes } });
    },
    deliver: (datagram) => network.deliver(datagram),
  };
};
