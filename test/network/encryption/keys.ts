/** Keys for tests: drawn from a seed, so that a run repeats. */
import { createHash } from 'node:crypto';
import { type KeyPair, keyPairOf } from '../../../src/network/encryption/noise.js';
import type { KeyNews, TransportKeys } from '../../../src/network/encryption/sealing.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';

/** Bytes that look random, the same for each seed. */
export const randomOf = (seed: string): ((bytes: number) => Buffer) => {
  let n = 0;
  return (bytes) => createHash('sha256').update(`${seed} ${n++}`).digest().subarray(0, bytes);
};

export const keyPair = (name: string): KeyPair => keyPairOf(randomOf(`key of ${name}`)(32));

/** The keys of members that know each other, by end point; whoever else asks is heard. */
export const keysOf = (
  members: readonly EndPoint[],
  me: EndPoint,
  { own = keyPair(me), news }: { readonly own?: KeyPair; readonly news?: KeyNews[] } = {},
): TransportKeys => {
  const known = new Map(members.map((member) => [member, keyPair(member).publicKey]));
  return {
    own,
    keyOf: (target) => known.get(target),
    know: (target, key) => known.set(target, Buffer.from(key, 'base64')),
    ...(known.has(me) && {
      objectionTo: (source, key) => (known.get(source)?.equals(key) === false ? 'that is another key' : undefined),
    }),
    random: randomOf(`at ${me}`),
    onNews: (told) => news?.push(told),
  };
};
