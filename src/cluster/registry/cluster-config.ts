/** Loads and validates a cluster configuration, and the system that it names. */
import { dirname, join } from 'node:path';
import type { System } from '../../define/define-system.js';
import {
  type ClusterConfig,
  isSpecPath,
  locateMistake,
  parseConfig,
  readConfig,
  systemIn,
} from '../../operations/config/cluster-file.js';
import { UsageError } from '../../platform/outcome.js';
import { E } from '../../spec/prelude.js';
import { deployedSystemOf } from './deployed.js';
import { loadSystem, moduleOf, systemNames } from './systems.js';

/** A cluster, and the system that it runs. */
export interface LoadedCluster {
  readonly config: ClusterConfig;
  readonly system: System;
}

/** The text of the configuration at `path`. Throws a `UsageError`. */
export const configText = (path: string): string => {
  const text = readConfig(path);
  if (E.isLeft(text)) throw new UsageError(...text.left);
  return text.right;
};

/** Reads and validates the configuration at `path`. Throws a `UsageError` that lists its errors. */
export const loadCluster = async (path: string): Promise<LoadedCluster> => clusterFrom(configText(path), path);

/** Like `loadCluster`, for a file that has been read. */
export const clusterFrom = async (text: string, path: string): Promise<LoadedCluster> => {
  // If the file names no system, validate it against the first one, so that its other errors are reported too.
  const names = systemNames();
  const name = systemIn(text, names) ?? (names[0] as string);
  const system = await (isSpecPath(name) ? deployedSystemOf(path, text) : loadSystem(name, dirname(path)));
  const known = moduleOf(name, dirname(path)) === undefined ? names : [...names, name];
  const read = parseConfig(text, path, system === undefined ? [] : [system], known);
  if (E.isLeft(read)) throw new UsageError(...read.left);
  if (system === undefined) throw new Error(`a configuration named the unknown system ${read.right.system}`);
  const checked = system.check(read.right);
  if (E.isLeft(checked))
    throw new UsageError(...checked.left.map((mistake) => locateMistake(mistake, text, path, system)));
  return { config: read.right, system };
};

/** Finds the node `id`, or throws a `UsageError`. `path` is the configuration file, for the message. */
export const nodeIn = ({ nodes }: ClusterConfig, path: string, id: string): ClusterConfig['nodes'][number] => {
  const node = nodes.find((n) => n.id === id);
  if (node !== undefined) return node;
  throw new UsageError(`The node "${id}" is not in ${path}: its nodes are ${nodes.map((n) => n.id).join(', ')}.`);
};

/** The value of `--data-dir`, or the node's default data directory. */
export const dataDirOf = (
  { dataDir, node }: { readonly dataDir?: string; readonly node: string },
  cluster: string,
): string => dataDir ?? join('ironkeel-data', `${cluster}-${node}`);
