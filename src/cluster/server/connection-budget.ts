/**
 * Divides a node's file descriptors between its ports and its storage. Without a reserve, idle clients could take the
 * last descriptor, and the node would stop when it fails to open its next WAL file.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { connectionsMaxDefault } from '../../redis/connection-limit.js';

/** Descriptors kept for the WAL, checkpoints, journals, UDP sockets and the modules that load during startup. */
const reserveMax = 128;

const metricsConnectionsMax = 64;

/** Connections that each port may have open. */
export interface ConnectionBudget {
  readonly gateway: number;
  readonly metrics: number;
}

/** The process's limit on open files, and how many it has open. */
export interface Descriptors {
  /** `Infinity` if there is no limit, or if it is unknown. */
  readonly limit: number;
  readonly open: number;
}

const softLimit = (): unknown => {
  try {
    return /^Max open files\s+(\S+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1];
  } catch {
    // A diagnostic report is slow, but works without /proc.
    const report: { userLimits?: { open_files?: { soft?: unknown } } } = process.report.getReport();
    return report.userLimits?.open_files?.soft;
  }
};

const openCount = (): number => {
  try {
    return readdirSync('/dev/fd').length;
  } catch {
    return 0;
  }
};

/** Reads the descriptors of this process. Node.js has already raised the soft limit to the hard one. */
export const processDescriptors = (): Descriptors => ({
  limit: Number(softLimit()) || Number.POSITIVE_INFINITY,
  open: openCount(),
});

/** Under a very low limit, the reserve is half of the free descriptors. Each port gets at least one connection. */
export const connectionBudget = ({ limit, open }: Descriptors): ConnectionBudget => {
  const free = limit - open;
  const forPorts = free - Math.min(reserveMax, Math.ceil(free / 2));
  const metrics = Math.max(1, Math.min(metricsConnectionsMax, Math.floor(forPorts / 8)));
  return { gateway: Math.max(1, Math.min(connectionsMaxDefault, forPorts - metrics)), metrics };
};

/** The warning for a limit that lowers the gateway's maximum; `undefined` if it does not. */
export const lowLimitWarning = (descriptors: Descriptors): string | undefined => {
  const { gateway } = connectionBudget(descriptors);
  if (gateway === connectionsMaxDefault) return undefined;
  const needed = connectionsMaxDefault + metricsConnectionsMax + reserveMax + descriptors.open;
  return `the limit of ${descriptors.limit} open files allows ${gateway} Redis connections instead of ${connectionsMaxDefault}: raise it to at least ${needed} (ulimit -n, or LimitNOFILE in systemd)`;
};
