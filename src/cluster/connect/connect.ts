/** `connect`: one client for every system (docs/client-library.md). */
import { fileURLToPath } from 'node:url';
import type { AnyService, ServiceCalls } from '../../services/api.js';
import type { Connection, ConnectOptions, Opener, ServiceMethods } from './connection.js';

/**
 * Opens a client of the cluster that the configuration file describes. It does not wait for a reply, so the
 * nodes need not be running yet. Throws if the configuration, the system's module or the key cannot be used.
 */
export const connect = async <Calls extends ServiceCalls = Record<never, never>>(
  configFile: string | URL,
  options: ConnectOptions & { readonly api?: (AnyService & { readonly calls?: Calls }) | null | undefined } = {},
): Promise<Connection & ServiceMethods<Calls>> => {
  const path = configFile instanceof URL ? fileURLToPath(configFile) : configFile;
  if (typeof path !== 'string')
    throw new TypeError("connect takes the path of a cluster configuration, as in connect('cluster.yaml')");
  // That module reaches the built-in systems, which import the entry point that exports `connect`. The cast hides this
  // cycle from the import rules, and compiles to a literal, which bundlers follow.
  const { open } = (await import('./open.js' as string)) as Opener;
  return (await open(path, options)) as Connection & ServiceMethods<Calls>;
};
