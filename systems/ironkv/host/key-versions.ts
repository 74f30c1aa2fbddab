/** The versions of the keys that clients watch (README.md, "Key versions"). */
import { versionWeight } from '../../../src/key-value/versions.js';
import { add } from '../../../src/spec/nat.js';
import { hostsMax } from '../shared/messages.js';
import type { Cluster } from './cluster.js';
import type { StepScope } from './step-scope.js';

/** The versions of one host. */
export class KeyVersions {
  /** By key text, the oldest first. */
  readonly entries = new Map<string, number>();
  issued = 0;
  /** The sum of `versionWeight` over `entries`. */
  #weight = 0;
  /** The keys of `entries`, ascending, so that a move finds those of its range without looking at the others. */
  #keys: string[] = [];
  readonly #cluster: Cluster;
  readonly #scope: StepScope;

  constructor(cluster: Cluster, scope: StepScope) {
    this.#cluster = cluster;
    this.#scope = scope;
  }

  /** Restores saved versions, after a restart or a state transfer. */
  resume(versions: Iterable<readonly [string, number]>, issued: number): void {
    for (const [key, version] of [...versions].sort(([, a], [, b]) => a - b)) this.entries.set(key, version);
    this.#keys = [...this.entries.keys()].sort();
    this.issued = issued;
    this.#weight = this.#keys.reduce((sum, key) => sum + versionWeight(key), 0);
  }

  /** The version of an owned key that has not expired. The key gets one if it has none. */
  of(key: string): number {
    const known = this.entries.get(key);
    if (known !== undefined) return known;
    const version = add(this.issued * hostsMax, this.#cluster.myIndex);
    this.issued++;
    this.#weight += versionWeight(key);
    this.entries.set(key, version);
    this.#keys.splice(this.#positionOf(key), 0, key);
    this.#scope.touch('versionsIssued');
    this.#scope.touchAt('versions', key);
    return version;
  }

  /** Drops the key's version, if it has one. Call this whenever the key is written or removed. */
  changed(key: string): void {
    if (this.entries.size === 0 || !this.entries.delete(key)) return;
    this.#keys.splice(this.#positionOf(key), 1);
    this.#weight -= versionWeight(key);
    this.#scope.touchAt('versions', key);
  }

  /** Drops the versions of a range that moves away. They would be stale if the range came back changed. */
  leave(lo: string, hi: string | null): void {
    const from = this.#positionOf(lo);
    const to = hi === null ? this.#keys.length : this.#positionOf(hi);
    for (const key of this.#keys.splice(from, to - from)) {
      this.entries.delete(key);
      this.#weight -= versionWeight(key);
      this.#scope.touchAt('versions', key);
    }
  }

  /**
   * How many of the oldest versions to drop to get back to `versionsKept`. It is 0 until that limit is exceeded by
   * about 0.1%, so versions are dropped in batches: finding a Map's first entry can be slow after many deletions.
   */
  get excess(): number {
    const { versionsKept } = this.#cluster.sizes;
    let weight = this.#weight - versionsKept;
    if (weight <= versionsKept >> 10) return 0;
    let count = 0;
    for (const key of this.entries.keys()) {
      count++;
      weight -= versionWeight(key);
      if (weight <= 0) break;
    }
    return count;
  }

  /** The `dropVersions` action: drops the oldest versions if there are too many. */
  dropOldest(): void {
    const { excess } = this;
    if (excess === 0) return;
    const oldest: string[] = [];
    for (const key of this.entries.keys()) if (oldest.push(key) === excess) break;
    this.#scope.record({ action: 'dropVersions', witness: oldest });
    for (const key of oldest) this.changed(key);
  }

  /** The position of the first key that is not below `key`. */
  #positionOf(key: string): number {
    let [low, high] = [0, this.#keys.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#keys[middle] as string) < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
