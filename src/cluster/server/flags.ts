/** The settings of a served node. `serve()` translates its options into these flags. */
import type { MonitorMode } from '../../node/node-monitor.js';
import type { CheckLevel } from '../../operations/real-node/serve.js';
import { UsageError } from '../../platform/outcome.js';
import type { EtcdFlags } from './etcd-port.js';
import type { GatewayFlags } from './gateway-port.js';
import type { HttpFlags } from './http-port.js';
import type { TrustedPort } from './trust.js';

/** The flags of `ironkeel serve`. */
export interface ServeFlags extends GatewayFlags, EtcdFlags, HttpFlags {
  readonly config: string;
  readonly node: string;
  readonly dataDir?: string;
  readonly inMemory?: boolean;
  readonly forget?: boolean;
  readonly join?: boolean;
  readonly autoJoin?: boolean;
  readonly acceptCopy?: boolean;
  readonly acceptReadableKey?: boolean;
  readonly acceptUnlocked?: boolean;
  readonly check: string;
  readonly monitor?: string;
  readonly traceDir: string;
  readonly metrics?: string;
  readonly journal?: string;
  readonly run?: string;
  readonly onViolation: string;
  readonly key?: string;
  readonly trustNetwork?: boolean | readonly TrustedPort[];
  readonly holdVersion?: number;
  readonly acceptChangedCode?: boolean;
  readonly acceptUnsafeNetwork?: boolean;
  readonly switchWithMajority?: boolean;
  readonly repair?: boolean;
  readonly maxMemory?: number;
  readonly logLevel: string;
}

/** The default of `--resp-timeout`, after which an unanswered Redis command fails. */
export const respTimeoutMsDefault = 30_000;

/**
 * Parses `--monitor`. A monitor follows the protocol steps that the judge derives, so `--check off` turns it off too.
 */
export const monitorModeOf = ({ monitor, check }: Pick<ServeFlags, 'monitor' | 'check'>): MonitorMode => {
  if (monitor === undefined) return check === 'off' ? 'off' : 'stop';
  if (monitor !== 'stop' && monitor !== 'warn' && monitor !== 'off')
    throw new UsageError(`--monitor takes stop, warn or off, not "${monitor}".`);
  if (monitor !== 'off' && check === 'off')
    throw new UsageError(`--monitor ${monitor} cannot be combined with --check off. Remove one of them.`);
  return monitor;
};

/** Parses `--check`. */
export const checkLevelOf = (text: string): CheckLevel => {
  if (text === 'inline' || text === 'off') return text;
  throw new UsageError(`--check takes inline or off, not "${text}".`);
};
