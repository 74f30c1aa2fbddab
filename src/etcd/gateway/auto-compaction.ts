/** etcd's `--auto-compaction-mode` and `--auto-compaction-retention`. */
import { compactRequest } from '../api/messages.js';
import type { EtcdState } from '../store/state.js';
import type { Replica } from './replica.js';

/** The history to keep: that of a period, or a number of revisions. */
export type Retention = { readonly ms: number } | { readonly revisions: number };

/** etcd's period for a number of revisions. With a shorter one, a busy store's paged lists and watches would fail. */
const periodMsMax = 300_000;

/** The period for a number of revisions once the store has used half of its quota, because history takes memory. */
const crowdedPeriodMs = 5000;

const periodOf = (retention: Retention, { usedBytes, limitBytes }: EtcdState): number => {
  if ('ms' in retention) return Math.min(retention.ms / 10, periodMsMax);
  return limitBytes >= 0 && usedBytes > limitBytes / 2 ? crowdedPeriodMs : periodMsMax;
};

/** Compacts through one gateway. Followers do so too, because the leader may have no gateway. */
export class AutoCompaction {
  readonly #replica: Replica;
  readonly #retention: Retention;
  /** The revisions within the retained period, oldest first. */
  readonly #samples: { readonly atMs: number; readonly revision: number }[] = [];
  #sampledAtMs: number | undefined;
  /** The oldest revision to keep. */
  #revision = 0;
  #isInFlight = false;

  constructor(replica: Replica, retention: Retention) {
    this.#replica = replica;
    this.#retention = retention;
  }

  /** Call it about once a second. It also retries a compaction that has failed. */
  tick(nowMs: number): void {
    const { state, hasLeader } = this.#replica;
    // A node's clients resume their watches when it has restarted, so it does not begin with a compaction.
    this.#sampledAtMs ??= 'ms' in this.#retention ? -Infinity : nowMs;
    if (nowMs - this.#sampledAtMs >= periodOf(this.#retention, state)) this.#sample(state.revision, nowMs);
    if (this.#isInFlight || !hasLeader || this.#revision <= Math.max(1, state.compacted)) return;
    this.#isInFlight = true;
    this.#replica.command('compact', compactRequest.encode({ revision: this.#revision }), () => {
      this.#isInFlight = false;
    });
  }

  #sample(revision: number, nowMs: number): void {
    const retention = this.#retention;
    const samples = this.#samples;
    this.#sampledAtMs = nowMs;
    if ('revisions' in retention) {
      this.#revision = revision - retention.revisions;
      return;
    }
    samples.push({ atMs: nowMs, revision });
    for (; samples[0] !== undefined && samples[0].atMs <= nowMs - retention.ms; samples.shift())
      this.#revision = samples[0].revision;
  }
}
