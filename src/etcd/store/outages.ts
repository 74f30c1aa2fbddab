/**
 * Clients cannot renew their leases during an outage, so they get a grace period after it. While leases exist the log
 * has a tick every second, and a longer gap between two ticks is an outage (docs/etcd.md, "Leases and outages").
 */
import { managedVersion, tickPeriodMs } from '../../replication/shared/requests.js';
import { type Draft, draftOf, type EtcdState, type Lease } from './state.js';

/** A lease of the shortest TTL, renewed every third of it, survives a gap of this length without help. */
const gapMsMax = 1300;

/** The longest time that a gRPC client waits before it reconnects. */
const graceMsMax = 120_000;

/** A gateway needs up to this long to notice that its quorum is back. */
const reconnectMs = 2000;

/** Without a limit, repeated elections would keep an abandoned lease forever. */
const extensionsMax = 3;

/** See `AnyApplication.upgraded`. Under earlier versions, outages extend no lease. */
export const withOutages = (state: EtcdState, protocolVersion: number): EtcdState =>
  protocolVersion < managedVersion || state.outages !== undefined
    ? state
    : { ...draftOf(state), outages: { tickMs: 0, pausedMs: -1, resumedMs: 0, graceEndsMs: 0 } };

/** See `Expiry.nextTickMs`. */
export const nextTickMs = ({ outages, leases }: EtcdState): number =>
  outages === undefined || leases.size === 0 ? Infinity : outages.tickMs + tickPeriodMs;

/** Call it before a grant. The log has no ticks while there are no leases, and that gap is no outage. */
export const expectTicks = (draft: Draft, timeMs: number): void => {
  if (draft.outages !== undefined && draft.leases.size === 0)
    draft.outages = { ...draft.outages, tickMs: timeMs, pausedMs: -1 };
};

/** Records a tick. The gap includes pauses of the application's clock, which would hide a reboot of all machines. */
export const recordTick = (draft: Draft, timeMs: number, pausedMs: number): void => {
  const { outages, leases } = draft;
  if (outages === undefined || leases.size === 0) return;
  const gapMs = timeMs - outages.tickMs + (outages.pausedMs < 0 ? 0 : Math.max(0, pausedMs - outages.pausedMs));
  // A client that backs off exponentially stays away for about as long as it has been failing.
  const graceEndsMs = Math.max(outages.graceEndsMs, timeMs + Math.min(2 * gapMs, graceMsMax));
  draft.outages = { ...outages, tickMs: timeMs, pausedMs, ...(gapMs > gapMsMax && { resumedMs: timeMs, graceEndsMs }) };
};

/** When a lease ends, counting the grace period of an outage since its last renewal. */
export const endWithGrace = ({ outages }: EtcdState, { ttl, endsAtMs, extensions = 0 }: Lease): number => {
  if (outages === undefined || extensions >= extensionsMax) return endsAtMs;
  const isRenewedSince = extensions === 0 && endsAtMs - ttl * 1000 > outages.resumedMs;
  if (isRenewedSince) return endsAtMs;
  return Math.max(endsAtMs, Math.min(outages.graceEndsMs, outages.resumedMs + ttl * 1000 + reconnectMs));
};
