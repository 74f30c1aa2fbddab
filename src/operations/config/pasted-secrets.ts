/** Finds secret keys that were pasted into a cluster configuration in place of public ones. Both are 32 bytes. */
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Path, parseYaml } from '../../platform/text/yaml.js';
import { E } from '../../spec/prelude.js';
import { readKeyFile } from './key-file.js';

/** The field and the subgroup order of Curve25519, and its constant (A - 2) / 4 (RFC 7748, section 4.1). */
const prime = 2n ** 255n - 19n;
const order = 2n ** 252n + 0x14def9dea2f79cd65812631a5cf5d3edn;
const a24 = 121_665n;

/** A point's u-coordinate as a fraction. A denominator of zero is the point at infinity. */
type Point = readonly [x: bigint, z: bigint];

const doubled = ([x, z]: Point): Point => {
  const [sum, difference] = [(x + z) ** 2n % prime, (x - z) ** 2n % prime];
  return [(sum * difference) % prime, ((sum - difference) * (sum + a24 * (sum - difference))) % prime];
};

/** The sum of two points whose difference has the coordinate `u`. */
const added = ([x1, z1]: Point, [x2, z2]: Point, u: bigint): Point => [
  (x1 * x2 - z1 * z2) ** 2n % prime,
  (u * (x1 * z2 - z1 * x2) ** 2n) % prime,
];

/**
 * Whether `key` can be an X25519 public key, which is a point of the prime-order subgroup. Only one in 32 random byte
 * strings is. The keys are public, so the Montgomery ladder need not run in constant time.
 */
export const mayBePublicKey = (key: string): boolean => {
  const u = BigInt(`0x${Buffer.from(key, 'base64').reverse().toString('hex')}`);
  if (u === 0n || u >= prime) return false;
  let low: Point = [1n, 0n];
  let high: Point = [u, 1n];
  for (const bit of order.toString(2))
    [low, high] = bit === '1' ? [added(low, high, u), doubled(high)] : [doubled(low), added(low, high, u)];
  return low[1] === 0n;
};

/** The secret keys in the `*.key` files of a directory, with their files and public keys. */
const secretsIn = (directory: string): ReadonlyMap<string, { readonly file: string; readonly publicKey: string }> => {
  const listed = E.tryCatch(() => readdirSync(directory, { withFileTypes: true }), String);
  const entries = E.isRight(listed) ? listed.right : [];
  return new Map(
    entries.flatMap((entry) => {
      const file = join(directory, entry.name);
      const pair = entry.name.endsWith('.key') && !entry.isFIFO() ? readKeyFile(file) : undefined;
      if (pair === undefined || E.isLeft(pair)) return [];
      return [[pair.right.secretKey.toString('base64'), { file, publicKey: pair.right.publicKey.toString('base64') }]];
    }),
  );
};

/** The keys in an entry, which is one key, a list of them, or a map with either under `key`. */
const keysIn = (entry: unknown, place: Path): readonly (readonly [Path, string])[] => {
  if (typeof entry === 'string') return [[place, entry]];
  if (Array.isArray(entry)) return entry.flatMap((key, i) => keysIn(key, [...place, i]));
  return entry instanceof Object && 'key' in entry ? keysIn(entry.key, [...place, 'key']) : [];
};

/** One sentence for each key in a valid configuration that is not a public key. No sentence repeats the key. */
export const pastedSecrets = (text: string, path: string): readonly string[] => {
  const { value, lineOf } = parseYaml(text);
  const { nodes, keys } = value as {
    readonly nodes: readonly object[];
    readonly keys?: Readonly<Record<string, object | 'any' | null>> | null;
  };
  const written = [
    ...nodes.flatMap((node, i) => keysIn(node, ['nodes', i])),
    ...Object.entries(keys ?? {}).flatMap(([group, holders]) =>
      Object.entries(holders === 'any' ? {} : (holders ?? {})).flatMap(([name, entry]) =>
        keysIn(entry, ['keys', group, name]),
      ),
    ),
  ];
  const secrets = secretsIn(dirname(path));
  return written.flatMap(([place, key]) => {
    const where = `${path}:${lineOf(place)}`;
    const advice = 'If others have seen this file, generate a new key';
    const secret = secrets.get(key);
    if (secret !== undefined)
      return [
        `${where}: found the secret key of ${secret.file}; expected its public key, ${secret.publicKey}. ${advice}`,
      ];
    if (mayBePublicKey(key)) return [];
    const expected = 'expected the public key that ironkeel keys new printed';
    return [`${where}: found a key that is not a public key, perhaps a secret one; ${expected}. ${advice}`];
  });
};
