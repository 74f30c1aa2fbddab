/** Adds this process's secret key to a loaded cluster configuration. */
import type { ClientKeys } from '../../network/encryption/key-ring.js';
import { nodeKeyFile, readKeyFile, readKeyPairs } from '../../operations/config/key-file.js';
import { UsageError } from '../../platform/outcome.js';
import { E } from '../../spec/prelude.js';
import { type LoadedCluster, nodeIn } from './cluster-config.js';

/** Reads a secret key. Throws a `UsageError`. */
export const keyIn = (file: string): NonNullable<ClientKeys['own']> => {
  const own = readKeyFile(file);
  if (E.isLeft(own)) throw new UsageError(`${own.left}.`);
  return own.right;
};

/** Adds `keys` to the configuration, if the cluster uses keys. */
export const withKeys = (
  loaded: LoadedCluster,
  keys: Pick<ClientKeys, 'own' | 'ownKeys' | 'onNews'>,
): LoadedCluster => {
  const { config } = loaded;
  return config.keys === undefined ? loaded : { ...loaded, config: { ...config, keys: { ...config.keys, ...keys } } };
};

/** The error for a key that was given although the configuration in `file` has none. */
export const noKeys = (file: string): UsageError =>
  new UsageError(`--key was given, but ${file} has no node keys. Remove --key.`);

/** Adds the node's secret key to `loaded`. Throws a `UsageError` if it does not match the configured public key. */
export const asNode = (
  loaded: LoadedCluster,
  { config: file, node: id, key }: { readonly config: string; readonly node: string; readonly key?: string },
  onNews: ClientKeys['onNews'],
): LoadedCluster => {
  const { keys } = loaded.config;
  if (keys === undefined) {
    if (key !== undefined) throw noKeys(file);
    return loaded;
  }
  const keyFile = key ?? nodeKeyFile(file, id);
  const pairs = readKeyPairs(keyFile);
  if (E.isLeft(pairs)) throw new UsageError(`${pairs.left}.`);
  const { address } = nodeIn(loaded.config, file, id);
  const listed = [keys.members.get(address), keys.spareKeys?.get(address)].filter((one) => one !== undefined);
  const own = listed.flatMap((one) => pairs.right.find(({ publicKey }) => publicKey.toString('base64') === one) ?? []);
  if (own.length === listed.length) return withKeys(loaded, { own: own[0], ownKeys: () => own, onNews });
  const advice =
    listed.length > 1 ? ' The node has two keys while they are changed, so copy its new key file too.' : '';
  throw new UsageError(
    `The secret key in ${keyFile} does not match the public key of node "${id}" in ${file}.${advice}`,
  );
};
