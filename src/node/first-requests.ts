/**
 * A new cluster starts at protocol version 1, and switches a moment later. A client that was already waiting would have
 * its request executed under the old rules, so the node drops it until the switch, and the client retries.
 */
import type { Switchover } from '../refinement/definition.js';
import type { HostTypes } from '../refinement/system-types.js';
import { baseVersion } from '../refinement/versions.js';
import { versionSource } from '../spec/version-source.js';
import type { Environment } from './environment.js';
import type { NodeVersions } from './node-versions.js';

/** Five seconds on a real node. A member of version 1 never says so, and must not keep the cluster from serving. */
const askPeriodsMax = 50;

/** Call it before the first step of a node that has executed no request. */
export const delayFirstRequests = <T extends HostTypes>(
  wait: NonNullable<Switchover<T['state'], T['message']>['firstRequests']>,
  environment: Environment<T>,
  versions: NodeVersions<T>,
): void => {
  if (versions.reachable < wait.until) return;
  const { transport, timers, askPeriodMs } = environment;
  const endMs = timers.nowMs() + askPeriodsMax * askPeriodMs;
  let isWaiting = true;
  transport.inbox.filter((message, source) => {
    if (!isWaiting || source === versionSource || !wait.isRequest(message)) return true;
    const { agreed, active = baseVersion } = versions.status;
    const mayCome = agreed === baseVersion || agreed >= wait.until;
    isWaiting = mayCome && active < wait.until && timers.nowMs() < endMs;
    return !isWaiting;
  });
  transport.inbox.filterQueued();
};
