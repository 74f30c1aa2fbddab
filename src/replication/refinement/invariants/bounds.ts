/** Bounds on the library's tables. A table that only grows is a bug that no other invariant sees. */

import { type ClusterInvariant, type Evidence, everyHost } from '../../../refinement/cluster/cluster.js';
import type { ServiceReplica } from '../../protocol/state.js';
import { formerMax, type ServiceMessage, wireMax } from '../../shared/messages.js';
import { logAllowance } from '../../shared/streaming.js';
import type { ServiceCluster, ServiceHistory } from '../history/history.js';

type Invariant = ClusterInvariant<ServiceReplica, ServiceMessage, ServiceHistory>;

/** A table, how much it holds, and the most that it may hold. */
export type Bound = readonly [table: string, holds: number, most: number];

const lengthsOf = (parts: Iterable<Uint8Array>): number => {
  let sum = 0;
  for (const { length } of parts) sum += length;
  return sum;
};

/** The bounds of the executor, the sessions and the transfers. */
export const ofExecution = (
  { constants, executor, transfer }: ServiceReplica,
  { hosts, history: { memberships, streamedBytesMax } }: Pick<ServiceCluster, 'history' | 'hosts'>,
): readonly Bound[] => {
  const { logLengthMax, retainOpsMax, retainBytesMax, sessionWindow } = constants.configuration.parameters;
  // Use the highest limit so far, because lowering it does not end live sessions.
  const sessionsMax = Math.max(...memberships.map(({ limits }) => limits.sessionsMax));
  const { sessions, membership } = executor.machine;
  const live = sessions.live.size;
  const extra = logAllowance(streamedBytesMax);
  return [
    ['executor.log', executor.log.size, retainOpsMax + extra.ops],
    ['executor.logBytes', executor.logBytes, retainBytesMax + extra.bytes],
    ['transfer.supplied', transfer.supplied.size, logLengthMax],
    ['transfer.outbound', transfer.outbound.size, hosts.size],
    ['transfer.outboundApps', transfer.outboundApps.size, transfer.outbound.size],
    ['transfer.inbound.sessions', lengthsOf(transfer.inbound?.sessions.values() ?? []), wireMax.sessionsBytes],
    ['sessions.live', live, sessionsMax],
    ['sessions.tokens', sessions.tokens.size, live],
    ['sessions.openers', sessions.openers.size, live],
    ['sessions.ended', sessions.ended.items.size, sessionsMax],
    ['sessions.highs', sessions.highs.size, sessions.ended.items.size],
    ['sessions.done', sessions.done.size, live * sessionWindow],
    ['membership.former', membership.former.length, formerMax],
  ];
};

/** The first bound that is exceeded. */
export const excessIn = (bounds: readonly Bound[]): Evidence => {
  for (const [table, holds, most] of bounds) if (holds > most) return { table, holds, most };
  return undefined;
};

export const executionIsBounded: Invariant = everyHost(
  'the executor, the sessions and the transfers hold no more than the parameters allow',
  'docs/nodes.md',
  (s, _host, cluster: ServiceCluster) => excessIn(ofExecution(s, cluster)),
);
