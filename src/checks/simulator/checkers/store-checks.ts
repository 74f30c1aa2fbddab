/**
 * Checks a simulated key-value store against real time, and backs it up and restores it at random moments. It only
 * reads the hosts' states and has random choices of its own. It affects the run through `setExact`: while TTLs are
 * exact, the probe writes further keys.
 */

import type { Beginning, NodeThen, PortableSnapshots, SnapshotParts } from '../../../node/storage/snapshot-parts.js';
import { Random } from '../../../platform/random.js';
import type { SystemDefinition, WrittenCluster } from '../../../refinement/definition.js';
import type { Transition } from '../../../refinement/host/transition.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { type AcknowledgedKeys, type LiveKey, roundingMsMax } from './acknowledged-keys.js';

/** The first protocol version of the stores under which no failover shortens a TTL. */
export const exactTtlVersion = 3;

/** Describes the simulated store to these checks. */
export interface StoreUnderTest {
  readonly acknowledged: AcknowledgedKeys;
  /** How much of a TTL the store may lose in a run of `runMs` with perfect clocks, beyond rounding; by default none. */
  readonly slackMs?: ((runMs: number) => number) | undefined;
  /** The protocol version from which the store ends no TTL early; by default `exactTtlVersion`. */
  readonly exactFromVersion?: number | undefined;
  /** A key's remaining TTL in an exported snapshot; `undefined` if the key is absent. */
  readonly leftMsIn: (exported: unknown, key: string) => number | undefined;
  readonly parameters: WrittenCluster['parameters'];
  /** Whether the keys are partitioned among hosts or groups. On restore, a shard with no snapshot counts as lost. */
  readonly isSharded: boolean;
  /** Absent if the hosts are not replicated. */
  readonly groupOf?: (host: EndPoint) => string | undefined;
}

/** The checks' view of a run. */
export interface StoreRun<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly snapshots: SnapshotParts<T['state']> | undefined;
  readonly constants: T['constants'];
  readonly hosts: readonly EndPoint[];
  readonly seed: number;
  /** Returns the host's durable state. */
  readonly stateOf: (host: EndPoint) => T['state'];
  readonly isGone: (host: EndPoint) => boolean;
  readonly nowMs: () => number;
  /** An upper bound of the time that clocks have gained so far through `skew`, `jump` and declared drift. */
  readonly clockGainMs: () => number;
}

interface Backup<S> {
  /** The keys that were acknowledged before the first save. */
  readonly live: readonly LiveKey[];
  /** Protocol steps of the cluster between two saves, at most. At 0, all disks are saved as after a power failure. */
  readonly stepsApartMax: number;
  readonly unsaved: number[];
  readonly saved: NodeThen<S>[];
}

/** Protocol steps of the cluster between two backups, at most. */
const backupStepsMax = 300;

const isReported = ({ lacks, staleRanges }: Beginning<unknown>, key: string): boolean =>
  lacks !== undefined && (staleRanges?.some(({ lo, hi }) => lo <= key && (hi === null || key < hi)) ?? true);

/** The checks of one run. */
export class StoreChecks<T extends HostTypes> {
  readonly #store: StoreUnderTest;
  readonly #run: StoreRun<T>;
  readonly #random: Random;
  readonly #counts: Record<string, number> = {};
  /** Each host's last clock reading, and the simulated time by which its last step had happened. */
  readonly #lastSteps = new Map<EndPoint, { readonly lastMs: number; readonly atMs: number }>();
  #backup: Backup<T['state']> | undefined;
  #stepsLeft = 0;
  /** The first wrong restore. It is reported at the end, so that it hides no other violation. */
  #restores: Check = holds;

  constructor(store: StoreUnderTest, run: StoreRun<T>) {
    this.#store = store;
    this.#run = run;
    this.#random = new Random(run.seed);
  }

  /** Counts of the checks made, for a campaign's summary. */
  get counts(): Readonly<Record<string, number>> {
    const { comparisons } = this.#store.acknowledged;
    const runMs = this.#run.nowMs();
    // If the tolerance is as long as the run, the comparisons prove nothing about real time, so they are not counted.
    const isReal = (this.#store.slackMs?.(runMs) ?? 0) < runMs;
    return { ...this.#counts, ...(isReal && comparisons > 0 && { 'TTL compared with real time': comparisons }) };
  }

  /** Call it after each protocol step that has reached its host's disk. */
  observe({ host, step }: Transition<T>): void {
    const { hosts, snapshots, nowMs } = this.#run;
    const lastMs = (step as { readonly timeMs?: number }).timeMs ?? this.#lastSteps.get(host)?.lastMs ?? 0;
    this.#lastSteps.set(host, { lastMs, atMs: nowMs() });
    const hasFailovers = !this.#store.isSharded || this.#store.groupOf !== undefined;
    const isExact = !hasFailovers || hosts.every((one) => this.#isExact(one));
    this.#store.acknowledged.setExact(isExact, nowMs());
    if (!isExact) this.#backup = undefined;
    if (!isExact || snapshots?.portable === undefined || this.#stepsLeft-- > 0) return;
    this.#backup ??= this.#newBackup();
    const backup = this.#backup;
    do this.#saveNext(backup);
    while (backup.stepsApartMax === 0 && backup.unsaved.length > 0);
    this.#stepsLeft = this.#random.int(0, backup.unsaved.length > 0 ? backup.stepsApartMax : backupStepsMax);
    if (backup.unsaved.length > 0) return;
    this.#backup = undefined;
    if (E.isRight(this.#restores)) this.#restores = this.#restore(backup, snapshots.portable);
  }

  /** Call it at the end of a run without a violation. A last restore covers what followed the probe's last reply. */
  judge(): Check {
    const { acknowledged } = this.#store;
    const { hosts, snapshots } = this.#run;
    const replies = acknowledged.judge(this.#toleranceMs);
    if (E.isLeft(replies)) return replies;
    if (E.isLeft(this.#restores) || !acknowledged.isExact || snapshots?.portable === undefined) return this.#restores;
    const backup = { live: acknowledged.live, stepsApartMax: 0, unsaved: [...hosts.keys()], saved: [] };
    while (backup.unsaved.length > 0) this.#saveNext(backup);
    return this.#restore(backup, snapshots.portable);
  }

  get #toleranceMs(): number {
    return this.#run.clockGainMs() + roundingMsMax + (this.#store.slackMs?.(this.#run.nowMs()) ?? 0);
  }

  #isExact(host: EndPoint): boolean {
    const { definition, stateOf, isGone } = this.#run;
    const state = stateOf(host);
    const { exactFromVersion = exactTtlVersion } = this.#store;
    if ((definition.versions?.switchover?.active(state) ?? 1) >= exactFromVersion) return true;
    return isGone(host) || definition.returning?.isIn(state) === false;
  }

  #newBackup(): Backup<T['state']> {
    const random = this.#random;
    const all = [...this.#run.hosts.keys()];
    const share = random.pick([1, 0.7, 0.4]);
    const some = all.filter(() => random.chance(share));
    const unsaved = some.length > 0 ? some : all;
    return { live: this.#store.acknowledged.live, stepsApartMax: random.pick([0, 5, 100]), unsaved, saved: [] };
  }

  #saveNext({ unsaved, saved }: Backup<T['state']>): void {
    const { hosts, snapshots, stateOf, nowMs } = this.#run;
    const [index] = unsaved.splice(this.#random.int(0, unsaved.length - 1), 1) as [number];
    const host = hosts[index] as EndPoint;
    const { lastMs = 0, atMs = nowMs() } = this.#lastSteps.get(host) ?? {};
    const state = stateOf(host);
    saved.push({
      index,
      state: snapshots?.rebased?.(state, { lastMs, elapsedMs: Math.floor(nowMs() - atMs) }) ?? state,
    });
  }

  #restore({ live, saved, stepsApartMax }: Backup<T['state']>, { exported }: PortableSnapshots<T['state']>): Check {
    const { definition, constants, hosts, nowMs } = this.#run;
    const { groupOf, parameters, isSharded, leftMsIn } = this.#store;
    const nodes = hosts.map((address) => {
      const group = groupOf?.(address);
      return { id: address, address, ...(group && { group }) };
    });
    const shards = nodes.map(({ id, group }) => group ?? id);
    const lost = isSharded ? shards.filter((shard) => saved.every(({ index }) => shards[index] !== shard)) : [];
    const initial = definition.refinement.protocol.init(constants, hosts[0] as EndPoint);
    const then = saved.toSorted((a, b) => a.index - b.index);
    const made = exported(initial, then, { nodes, application: null, parameters }, lost);
    const from = saved.map(({ index }) => hosts[index]).join(', ');
    if (E.isLeft(made)) {
      this.#count('restore refused');
      if (!isSharded || stepsApartMax > 0 || lost.length > 0) return holds;
      return violated('RESTORE_WRONG', 'snapshots of every shard at one moment can be restored', {
        from,
        why: made.left,
      });
    }
    this.#count(made.right.lacks === undefined ? 'restore checked' : 'restore from survivors checked');
    const toleranceMs = this.#toleranceMs;
    for (const { key, untilMs } of live) {
      const leftMs = leftMsIn(made.right.state, key);
      const dueMs = untilMs - nowMs();
      if ((leftMs ?? 0) >= dueMs - toleranceMs || isReported(made.right, key)) continue;
      const rule = 'a restore keeps every acknowledged key with its TTL, or reports that it may be stale';
      return violated('RESTORE_WRONG', rule, { from, key, leftMs: leftMs ?? 'absent', dueMs, toleranceMs });
    }
    return holds;
  }

  #count(name: string): void {
    this.#counts[name] = (this.#counts[name] ?? 0) + 1;
  }
}
