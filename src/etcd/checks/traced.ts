/** The application as simulated replicas run it. It notes which command or tick led to each state. */
import type { AnyApplication } from '../../replication/shared/application.js';
import { putRequest } from '../api/messages.js';
import { etcd } from '../store/application.js';
import { commandOf } from '../store/commands.js';
import type { EtcdState } from '../store/state.js';

/** The application's clock runs so much faster, so that the shortest leases end while a run still has faults. */
export const speedUp = 10;

/** How a state came about. */
export interface Origin {
  readonly before: EtcdState;
  /** Absent for a tick, and for a change of the quota or the protocol version. */
  readonly executed?: { readonly command: Uint8Array; readonly reply: Uint8Array };
  /** Takes the same step from another state. */
  readonly repeat: (from: EtcdState) => { readonly state: EtcdState; readonly reply?: Uint8Array };
  readonly timeMs: number;
  /** Only for a tick: how long the application's clock has paused so far. */
  readonly pausedMs?: number;
}

/** The origin of each state that a replica has computed. */
export const origins = new WeakMap<EtcdState, Origin>();

const traced = (after: EtcdState, origin: Origin): EtcdState => {
  if (after !== origin.before) origins.set(after, origin);
  return after;
};

const stepped = (step: (from: EtcdState) => EtcdState, origin: Omit<Origin, 'repeat'>): EtcdState =>
  traced(step(origin.before), { ...origin, repeat: (from) => ({ state: step(from) }) });

/** The application. Its `requests` are for the engine's own simulated clients, which use no gateway. */
export const tracedEtcd: AnyApplication = {
  ...etcd,
  requests: [commandOf('barrier'), commandOf('clock'), commandOf('put', putRequest.encode({ key: 'd' }))],
  apply: (before: EtcdState, command, logMs, budget) => {
    const timeMs = logMs * speedUp;
    const repeat = (from: EtcdState) => etcd.apply(from, command, timeMs);
    const applied = etcd.apply(before, command, timeMs, budget);
    traced(applied.state, { before, repeat, executed: { command, reply: applied.reply }, timeMs });
    return applied;
  },
  upgraded: (before: EtcdState, version) => stepped((from) => etcd.upgraded(from, version), { before, timeMs: 0 }),
  expiry: {
    isPending: etcd.expiry.isPending,
    hasBacklog: (state: EtcdState, logMs) => etcd.expiry.hasBacklog(state, logMs * speedUp),
    nextTickMs: (state: EtcdState) => Math.ceil(etcd.expiry.nextTickMs(state) / speedUp),
    sweep: (before: EtcdState, logMs, logPausedMs = 0) => {
      const timeMs = logMs * speedUp;
      const pausedMs = logPausedMs * speedUp;
      return stepped((from) => etcd.expiry.sweep(from, timeMs, pausedMs), { before, timeMs, pausedMs });
    },
  },
  quota: {
    ...etcd.quota,
    set: (before: EtcdState, limitBytes) => stepped((from) => etcd.quota.set(from, limitBytes), { before, timeMs: 0 }),
  },
};
