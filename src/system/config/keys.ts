/** Validates the public keys in a cluster configuration against each other. */
import { createPublicKey, diffieHellman, generateKeyPairSync } from 'node:crypto';
import type { KeyRing, PublicKey } from '../../network/encryption/key-ring.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { Path } from '../../text/yaml.js';

/** The parts of a configuration that concern keys. */
export interface WrittenKeys {
  readonly nodes: readonly { readonly id: string; readonly address: EndPoint; readonly key?: PublicKey | undefined }[];
  readonly keys?:
    | {
        readonly administrators?: Readonly<Record<string, PublicKey>> | undefined;
        readonly clients?: Readonly<Record<string, PublicKey>> | 'any' | undefined;
      }
    | undefined;
  readonly administrators?: readonly EndPoint[] | undefined;
}

const setOf = (named: Readonly<Record<string, PublicKey>> = {}): ReadonlySet<PublicKey> =>
  new Set(Object.values(named));

/** Whether `key` is a low-order point, such as all zeros, which no secret key yields (RFC 7748, section 6.1). */
const isOfLowOrder = (key: PublicKey): boolean => {
  const x = Buffer.from(key, 'base64').toString('base64url');
  const publicKey = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'X25519', x } });
  return E.isLeft(
    E.tryCatch(() => diffieHellman({ publicKey, privateKey: generateKeyPairSync('x25519').privateKey }), String),
  );
};

/** Builds the key ring, or returns `undefined` if no node has a key. `where` formats the location of an error. */
export const keyRingOf = (
  { nodes, keys, administrators = [] }: WrittenKeys,
  where: (path: Path) => string,
): E.Either<string, KeyRing | undefined> => {
  const lacks = nodes.findIndex(({ key }) => key === undefined);
  const has = nodes.findIndex(({ key }) => key !== undefined);
  if (has === -1) {
    if (keys?.administrators === undefined && keys?.clients === undefined) return E.right(undefined);
    return E.left(`${where(['keys'])}"keys" requires a "key" for every node: generate them with ironkeel keys new`);
  }
  if (lacks !== -1) {
    const whose = `nodes[${lacks}] has no "key", but nodes[${has}] has one`;
    return E.left(
      `${where(['nodes', lacks])}${whose}: give a key to every node or to none, and generate keys with ironkeel keys new`,
    );
  }
  const members = new Map(nodes.map(({ address, key }) => [address, key as PublicKey]));
  for (const [i, { key }] of nodes.entries()) {
    if (isOfLowOrder(key as PublicKey))
      return E.left(
        `${where(['nodes', i, 'key'])}nodes[${i}].key is not a valid public key: generate one with ironkeel keys new`,
      );
    const first = nodes.findIndex((node) => node.key === key);
    if (first === i) continue;
    const whose = `nodes[${i}].key is also used by nodes[${first}]`;
    return E.left(`${where(['nodes', i, 'key'])}${whose}; give each node its own`);
  }
  const ordering = setOf(keys?.administrators);
  if (administrators.length > 0 && ordering.size === 0) {
    const mend = "add an administrator's public key under keys.administrators";
    return E.left(
      `${where(['administrators'])}"administrators" lists addresses, but no key may send admin commands: ${mend}`,
    );
  }
  return E.right({
    members,
    administrators: { from: new Set(administrators), keys: ordering },
    clients: keys?.clients === 'any' ? undefined : setOf(keys?.clients),
    ...(keys?.clients === undefined && { omitsClients: true }),
  });
};
