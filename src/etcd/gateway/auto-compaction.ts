/** etcd's `--auto-compaction-mode` and `--auto-compaction-retention`. */
import { compactRequest } from '../api/messages.js';
import type { Replica } from './replica.js';

/** The history to keep: that of a period, or a number of revisions. */
export type Retention = { readonly ms: number } | { readonly revisions: number };

/** More frequent than in etcd, because the history takes memory here. */
const periodOf = (retention: Retention): number => ('ms' in retention ? Math.min(retention.ms / 10, 300_000) : 5000);

/** Compacts through one gateway. Followers do so too, because the leader may have no gateway. */
export class AutoCompaction {
  readonly #replica: Replica;
  readonly #retention: Retention;
  /** The revisions within the retained period, oldest first. */
  readonly #samples: { readonly atMs: number; readonly revision: number }[] = [];
  #dueMs = 0;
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
    if (nowMs >= this.#dueMs) this.#sample(state.revision, nowMs);
    if (this.#isInFlight || !hasLeader || this.#revision <= Math.max(1, state.compacted)) return;
    this.#isInFlight = true;
    this.#replica.command('compact', compactRequest.encode({ revision: this.#revision }), () => {
      this.#isInFlight = false;
    });
  }

  #sample(revision: number, nowMs: number): void {
    const retention = this.#retention;
    const samples = this.#samples;
    this.#dueMs = nowMs + periodOf(retention);
    if ('revisions' in retention) {
      this.#revision = revision - retention.revisions;
      return;
    }
    samples.push({ atMs: nowMs, revision });
    for (; samples[0] !== undefined && samples[0].atMs <= nowMs - retention.ms; samples.shift())
      this.#revision = samples[0].revision;
  }
}
