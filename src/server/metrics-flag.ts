/** `serve --metrics`: opens the port for health checks and metrics. */
import { type GatewayAddress, gatewayAddressOf } from '../ports/address.js';
import { E } from '../spec/prelude.js';
import { UsageError } from '../system/define/tools/outcome.js';
import type { Log } from '../system/monitoring/events.js';
import { listenAddress } from './host-names.js';
import type { Measured } from './metrics.js';
import type { MetricsPort } from './metrics-port.js';

/** Parses `--metrics`. */
export const metricsAddress = (text: string): GatewayAddress => {
  const address = gatewayAddressOf(text);
  if (address !== undefined) return address;
  throw new UsageError(`--metrics takes PORT, HOST:PORT or [IPV6]:PORT, not "${text}".`);
};

/** Listens at the address `flag`. Throws a `UsageError` if that fails. */
export const openMetricsPort = async (
  flag: string,
  measured: Measured,
  connectionsMax: number,
  log: Log,
): Promise<MetricsPort> => {
  // Loaded on use: these modules are a sixth of what a node loads, and loading dominates the time of a restart.
  const [{ metricsOf }, { MetricsPort }] = await Promise.all([import('./metrics.js'), import('./metrics-port.js')]);
  const pages = { unready: () => measured.observer.unreadyForClients(), metrics: () => metricsOf(measured) };
  const address = await listenAddress(metricsAddress(flag), '--metrics', log);
  const taken = await MetricsPort.take(address, pages, connectionsMax);
  if (E.isLeft(taken)) throw new UsageError(`The metrics server cannot start: ${taken.left}.`);
  log('info', 'metrics', { port: taken.right.port });
  return taken.right;
};
