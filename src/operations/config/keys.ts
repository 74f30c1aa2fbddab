/** Validates the public keys in a cluster configuration against each other. */
import { createPublicKey, diffieHellman, generateKeyPairSync } from 'node:crypto';
import type { KeyLimit, KeyRing, PublicKey } from '../../network/encryption/key-ring.js';
import type { Path } from '../../platform/text/yaml.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { WrittenCredential } from './schema.js';

type Holders = Readonly<Record<string, WrittenCredential<KeyLimit>>>;

/** The parts of a configuration that concern keys. */
export interface WrittenKeys {
  readonly nodes: readonly {
    readonly id: string;
    readonly address: EndPoint;
    readonly key?: readonly PublicKey[] | undefined;
  }[];
  readonly keys?:
    | { readonly administrators?: Holders | undefined; readonly clients?: Holders | 'any' | undefined }
    | undefined;
  readonly administrators?: readonly EndPoint[] | undefined;
}

const unlimitedIn = (holders: Holders = {}): ReadonlySet<PublicKey> =>
  new Set(Object.values(holders).flatMap(({ values, only }) => (only === undefined ? values : [])));

/** The limited keys. Such a key may have only one entry, or it would be unclear which of them holds. */
const limitsIn = (
  { nodes, keys }: WrittenKeys,
  where: (path: Path) => string,
): E.Either<string, ReadonlyMap<PublicKey, KeyLimit>> => {
  const entries = (['administrators', 'clients'] as const).flatMap((group) => {
    const holders = keys?.[group];
    return Object.entries(holders === 'any' ? {} : (holders ?? {})).map(([name, entry]) => ({
      path: ['keys', group, name],
      ...entry,
    }));
  });
  const all = [...entries.map(({ values }) => values), ...nodes.map(({ key = [] }) => key)].flat();
  const limits = new Map<PublicKey, KeyLimit>();
  for (const { path, values, only } of entries) {
    if (only === undefined) continue;
    if (values.some((key) => all.indexOf(key) !== all.lastIndexOf(key)))
      return E.left(`${where(path)}${path.join('.')} is limited, but its key is listed twice; give it its own`);
    for (const key of values) limits.set(key, only);
  }
  return E.right(limits);
};

/** A node's key gets no name, even if it is also listed as a client's: its gateways name their own callers. */
const namesIn = ({ nodes, keys }: WrittenKeys): ReadonlyMap<PublicKey, string> => {
  const holders = [keys?.clients === 'any' ? {} : keys?.clients, keys?.administrators];
  const entries = holders.flatMap((group) => Object.entries(group ?? {}));
  const names = new Map(entries.flatMap(([name, { values }]) => values.map((key) => [key, name] as const)));
  for (const key of nodes.flatMap((node) => node.key ?? [])) names.delete(key);
  return names;
};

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
  const members = new Map(nodes.map(({ address, key }) => [address, key?.[0] as PublicKey]));
  for (const [i, { key = [] }] of nodes.entries()) {
    if (key.some(isOfLowOrder))
      return E.left(
        `${where(['nodes', i, 'key'])}nodes[${i}].key is not a valid public key: generate one with ironkeel keys new`,
      );
    const first = nodes.findIndex((node) => node.key?.some((other) => key.includes(other)));
    if (first === i) continue;
    const whose = `nodes[${i}].key is also used by nodes[${first}]`;
    return E.left(`${where(['nodes', i, 'key'])}${whose}; give each node its own`);
  }
  const ordering = unlimitedIn(keys?.administrators);
  if (administrators.length > 0 && ordering.size === 0) {
    const mend = "add an administrator's public key under keys.administrators";
    return E.left(
      `${where(['administrators'])}"administrators" lists addresses, but no key may send admin commands: ${mend}`,
    );
  }
  const limits = limitsIn({ nodes, keys }, where);
  if (E.isLeft(limits)) return limits;
  const spareKeys = new Map(nodes.flatMap(({ address, key }) => (key?.[1] === undefined ? [] : [[address, key[1]]])));
  const names = namesIn({ nodes, keys });
  return E.right({
    members,
    administrators: { from: new Set(administrators), keys: ordering },
    clients: keys?.clients === 'any' ? undefined : unlimitedIn(keys?.clients),
    ...(spareKeys.size > 0 && { spareKeys }),
    ...(names.size > 0 && { names }),
    ...(limits.right.size > 0 && { limits: limits.right }),
    ...(keys?.clients === undefined && { omitsClients: true }),
  });
};
