/** Reads a cluster configuration for a user's program, such as one that opens a library. */
import { dirname, resolve } from 'node:path';
import { isModulePath, packageFile } from '../../services/modules/modules.js';
import { E } from '../../spec/prelude.js';
import { type ClusterConfig, parseConfig, readConfig, type SystemShape, systemIn } from './cluster-file.js';
import { readKeyFile } from './key-file.js';

/** For a program without a key, if the file has no `keys.clients`. Otherwise empty. */
export const unlistedClientAdvice = ({ keys }: ClusterConfig): string =>
  keys?.omitsClients === true
    ? `. The file has no keys.clients, so only the keys of nodes and administrators work. List the client's public key there, or write "clients: any" under "keys"`
    : '';

/** `config`, which was read from `path`, with the program's secret key. `Left`: why the two do not fit. */
export const withClientKey = (
  config: ClusterConfig,
  path: string,
  keyFile?: string,
): E.Either<string, ClusterConfig> => {
  const { keys } = config;
  if (keyFile === undefined)
    return keys?.clients === undefined
      ? E.right(config)
      : E.left(
          `the cluster accepts only the client keys listed in ${path}: pass the file of your secret key as keyFile${unlistedClientAdvice(config)}`,
        );
  if (keys === undefined) return E.left(`a key file was given, but ${path} has no node keys: omit the key file`);
  const own = readKeyFile(keyFile);
  return E.isLeft(own) ? own : E.right({ ...config, keys: { ...keys, own: own.right } });
};

/** A program may have imported the system from elsewhere than the nodes do, so any module is taken to be `system`. */
const namesOf = (system: SystemShape, text: string, path: string): readonly string[] => {
  const named = systemIn(text);
  if (named === undefined || named === system.name) return [system.name];
  const isModule = isModulePath(named) || packageFile(dirname(resolve(path)), named.replace(/#.*/, '')) !== undefined;
  return isModule ? [system.name, named] : [system.name];
};

/**
 * The configuration in the YAML file `path`, which must name `system` or a module. `keyFile` holds the program's secret
 * key, for a cluster that accepts only listed clients. `Left`: one line for each mistake.
 */
export const readClusterConfig = (
  path: string,
  system: SystemShape,
  keyFile?: string,
): E.Either<string, ClusterConfig> => {
  const text = readConfig(path);
  const parsed = E.isLeft(text) ? text : parseConfig(text.right, path, [system], namesOf(system, text.right, path));
  if (E.isLeft(parsed)) return E.left(parsed.left.join('\n'));
  return withClientKey(parsed.right, path, keyFile);
};

/** For an admin command that could bind none of the addresses under `administrators`, each for one of `reasons`. */
export const noAdministratorAddress = (reasons: readonly string[]): string =>
  `no address under "administrators" is available on this machine: ${reasons.join('; ')}. Run the command on a listed machine, or list a free address of this one in every copy of the configuration and send SIGHUP to each node`;
