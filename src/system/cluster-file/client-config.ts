/** Reads a cluster configuration for a user's program, such as one that opens a library. */
import { E } from '../../spec/prelude.js';
import { readKeyFile } from '../key-file.js';
import { type ClusterConfig, parseConfig, readConfig, type SystemShape } from './cluster-file.js';

/**
 * The configuration in the YAML file `path`, which must name `system`. `keyFile` holds the program's secret key, for a
 * cluster that accepts only listed clients. `Left`: one line for each mistake.
 */
export const readClusterConfig = (
  path: string,
  system: SystemShape,
  keyFile?: string,
): E.Either<string, ClusterConfig> => {
  const text = readConfig(path);
  const parsed = E.isLeft(text) ? text : parseConfig(text.right, path, [system]);
  if (E.isLeft(parsed)) return E.left(parsed.left.join('\n'));
  const { keys } = parsed.right;
  if (keyFile === undefined)
    return keys?.clients === undefined
      ? parsed
      : E.left(`the cluster accepts only the client keys listed in ${path}: pass the file of your secret key`);
  if (keys === undefined) return E.left(`a key file was given, but ${path} has no node keys: omit the key file`);
  const own = readKeyFile(keyFile);
  return E.isLeft(own) ? own : E.right({ ...parsed.right, keys: { ...keys, own: own.right } });
};
