/** `serve --metrics`: opens the port for health checks and metrics. */

import { type GatewayAddress, gatewayAddressOf } from '../../network/ports/address.js';
import { UsageError } from '../../platform/outcome.js';
import { osProblem, usageErrorOf } from '../../platform/problem.js';
import { onSignal } from '../../platform/signals.js';
import { joinAddress } from '../../spec/endpoint.js';
import type { Log } from '../../tools/status/events.js';
import { expiredCertificate } from './certificate-ends.js';
import { listenAddress } from './host-names.js';
import type { Measured } from './metrics.js';
import type { OpenPort } from './metrics-port.js';
import { logSettings } from './process-log.js';
import { SignalCounts } from './signal-counts.js';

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
): Promise<OpenPort> => {
  const address = await listenAddress(metricsAddress(flag), '--metrics', log);
  // Loaded on use: these modules are a sixth of what a node loads, and loading dominates the time of a restart.
  const [{ answerOf, MetricsPort }, { takeOnThread }] = await Promise.all([
    import('./metrics-port.js'),
    import('./metrics-thread/thread.js'),
  ]);
  const { observer, dataDir } = measured;
  const signals = new SignalCounts(() => observer.times.host.isRunning);
  const unready = (): string | undefined => observer.unreadyForClients() ?? expiredCertificate();
  const metrics = async () => (await import('./metrics.js')).metricsOf(measured, signals);
  const answerTo = (path: string) => answerOf({ unready, metrics }, path);
  const takeHere = () => MetricsPort.take(address, answerTo, connectionsMax);
  const warn = ({ name, message, code }: NodeJS.ErrnoException): void =>
    log('warn', 'runtimeWarning', { message: `the thread of the metrics port failed: ${message}`, name, code });
  const settings = { address, connectionsMax, diskCalls: observer.times.diskCalls, log: logSettings() };
  // A program that embeds the node may forbid threads, or its bundle may lack the thread's file.
  const fallBack = (error: Error) => {
    warn(error);
    return takeHere();
  };
  const [taken] = await Promise.all([
    dataDir === undefined ? takeHere() : takeOnThread(settings, answerTo, warn).catch(fallBack),
    import('./metrics.js'),
  ]);
  if (typeof taken === 'string')
    throw usageErrorOf(
      osProblem(
        { code: taken },
        `The metrics server cannot start: cannot listen on ${joinAddress(address.host, address.port)} (${taken}).`,
      ),
    );
  log('info', 'metrics', { port: taken.port });
  const stopCounting = onSignal((signal) => signals.receive(signal));
  const close = (): Promise<void> => {
    stopCounting();
    return taken.close();
  };
  return { port: taken.port, close };
};
