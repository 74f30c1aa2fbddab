/** `serve`: runs a node inside the caller's process (docs/client-library.md). */

import { fileURLToPath } from 'node:url';
import { isBundled } from '../../../spec/bundled.js';
import type { EmbeddedNode, EmbeddedOptions, Starter } from './embedded-node.js';

/** Not a literal specifier, because that module reaches all built-in systems, which import this one. */
const starterModule = './start.js';

/**
 * Starts a node of the cluster that the configuration file describes, and resolves once it has read its data directory.
 * Throws if it cannot start. It installs no signal handlers, and never exits the process.
 */
export const serve = async (configFile: string | URL, options: EmbeddedOptions): Promise<EmbeddedNode> => {
  const path = configFile instanceof URL ? fileURLToPath(configFile) : configFile;
  if (typeof path !== 'string' || typeof options?.node !== 'string')
    throw new TypeError(
      "serve takes a cluster configuration and a node's ID, as in serve('cluster.yaml', { node: 'a' })",
    );
  if (isBundled)
    throw new Error(
      'serve cannot run from a bundle, because a node loads modules by their paths: mark the package ironkeel as external',
    );
  return ((await import(starterModule)) as Starter).start(path, options);
};
