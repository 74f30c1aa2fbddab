/** Restores a new cluster, of any engine, from snapshots of an old one (docs/backup.md). */
import { packedChargesVersion } from '../../key-value/quota.js';
import type {
  Beginning,
  ClockAtSave,
  NodeThen,
  ReplicaSnapshots,
  SnapshotParts,
} from '../../node/storage/snapshot-parts.js';
import type { WrittenCluster } from '../../refinement/definition.js';
import { clockLeapMsMin } from '../../spec/clock-leap.js';
import { natMax } from '../../spec/nat.js';
import { E } from '../../spec/prelude.js';
import type { LogClock } from '../protocol/log-clock.js';
import type { Machine } from '../protocol/machine.js';
import { quorumSize, type ServiceReplica } from '../protocol/state.js';
import { type Configuration, defaultServiceParameters } from '../shared/configuration.js';
import { measuredSince, measuredVersion } from '../shared/measured-time.js';
import { applicationTime, batchGapMsMax, versionOf } from '../shared/messages.js';
import { managedVersion } from '../shared/requests.js';

/** Describes an engine to `serviceSnapshots`. */
export interface EngineSnapshots<S> {
  /**
   * The machine after every batch that may have been committed, from the states of enough members. `ahead` has executed
   * the most, and `c` is the old cluster's configuration. Returns `Left` with the reason on failure.
   */
  readonly recovered: (members: readonly NodeThen<S>[], c: Configuration, ahead: S) => E.Either<string, Machine>;
  /** How many members' snapshots `recovered` needs, given the cluster's size; by default a majority. */
  readonly needed?: (members: number) => number;
  readonly clockOf: (state: S) => LogClock;
  readonly withClock: (state: S, clock: LogClock) => S;
  /**
   * `initial`, with the parts of the engine's state that `recovered` reads of `members`. Without it, a backup copies
   * the data of every replica.
   */
  readonly withLog?: (initial: S, state: S) => S;
  /** Moves the engine's part of a first state past log position 0, which no replica may then propose or supply. */
  readonly afterFirstEntry?: (state: S) => S;
}

/** The state that a restored cluster inherits. It excludes the old sessions, members and log. */
export interface Carried {
  readonly app: unknown;
  readonly time: number;
}

const measuresTime = ({ membership }: Machine): boolean => versionOf(membership) >= measuredVersion;

/** The time between a replica's last executed batch and its last step, as far as the replica knows. */
const idleMs = (machine: Machine, clock: LogClock, lastMs: number): number => {
  if (clock.lastBatch !== undefined)
    return clock.lastBatch.stamp === machine.time ? measuredSince(clock.lastBatch, lastMs).elapsedMs : 0;
  if (measuresTime(machine)) return 0;
  const sinceMs = lastMs - clock.atMs;
  const gapMs = clock.stamp + sinceMs - machine.time;
  const isSkipped = (gapMs > batchGapMsMax || sinceMs >= clockLeapMsMin) && versionOf(machine.membership) >= 2;
  return isSkipped ? 0 : Math.max(0, gapMs);
};

/**
 * The clock to store in a snapshot. Its stamp is the application's time at the save, and its local time is 0 then. The
 * stamp includes the idle time since the last batch, so that a key that expired meanwhile stays expired.
 */
const savedAt = (machine: Machine, clock: LogClock, { lastMs, elapsedMs }: ClockAtSave): LogClock => {
  const { after, elapsedMs: seenMs } = measuredSince(clock.lastBatch, lastMs);
  return {
    stamp: applicationTime(machine) + idleMs(machine, clock, lastMs) + elapsedMs,
    atMs: 0,
    ...(clock.lastBatch && { lastBatch: { stamp: after, atMs: 0 - seenMs - elapsedMs } }),
  };
};

/**
 * The time from the last recovered batch until one replica's snapshot was saved, or 0 if that is unknown. The
 * snapshot's stamp cannot be used directly: a replica that stopped early missed later increases of `pausedMs`, so its
 * application time can be far ahead of the other replicas'.
 */
const savedAfterMs = (recovered: Machine, own: Machine, { stamp, lastBatch }: LogClock): number => {
  const { time } = recovered;
  if (lastBatch?.stamp === time) return -lastBatch.atMs;
  if ((lastBatch !== undefined || measuresTime(recovered)) && own.time !== time) return 0;
  return stamp - applicationTime(own) - (time - own.time);
};

const carriedFrom = <S extends ServiceReplica>(
  { recovered, needed = quorumSize, clockOf }: EngineSnapshots<S>,
  initial: S,
  then: readonly NodeThen<S>[],
  { nodes, parameters }: WrittenCluster,
  lost: readonly string[],
): E.Either<string, Beginning<Carried>> => {
  const enough = needed === quorumSize ? 'a majority of replicas' : 'the remaining replicas';
  if (lost.length > 0)
    return E.left(`--lose does not apply, because the snapshots of ${enough} are enough. Remove ${lost.join(', ')}`);
  const ahead = then.reduce((a, b) => (b.state.executor.opsComplete > a.state.executor.opsComplete ? b : a));
  const was = { ...initial.constants.configuration, parameters: { ...defaultServiceParameters, ...parameters } };
  // Replicas that were removed, or had not caught up yet, do not count towards the quorum.
  const votersOf = ({ membership: { members } }: Machine, saved: readonly NodeThen<S>[]) =>
    saved.filter(({ index, state: { life } }) =>
      members.some((member) => member.address === nodes[index]?.address && member.life === life),
    );
  const executed = ahead.state.executor.machine;
  const voters = votersOf(executed, then);
  const haveQuorum = (of: Machine): boolean => votersOf(of, voters).length >= needed(of.membership.members.length);
  const machine = haveQuorum(executed) ? recovered(voters, was, ahead.state) : E.right(executed);
  if (E.isLeft(machine)) return machine;
  // The recovered batches may change the members, and the new ones may have continued without the saved replicas.
  const isQuorum = haveQuorum(machine.right);
  const { length } = machine.right.membership.members;
  const lacks = `whatever replica ${nodes[ahead.index]?.id} had not yet executed when it was saved. To recover every acknowledged write, pass snapshots of ${needed(length)} of the ${length} replicas${voters.length < then.length ? '. Snapshots of nodes that were not members at the time do not count' : ''}`;
  const elapsed = then.map(({ state }) => savedAfterMs(machine.right, state.executor.machine, clockOf(state)));
  const time = applicationTime(machine.right) + Math.max(0, ...elapsed);
  const revised = time !== Math.max(applicationTime(machine.right), ...then.map(({ state }) => clockOf(state).stamp));
  const app = was.app.restoredService?.(machine.right.app) ?? E.right(machine.right.app);
  if (E.isLeft(app)) return app;
  return E.right({ state: { app: app.right, time }, ...(!isQuorum && { lacks }), ...(revised && { revised }) });
};

/** An application reports its size only once it has a quota, so this sets one on a copy of the state. */
const usedBytes = ({ constants, executor: { machine } }: ServiceReplica): number | undefined => {
  const { app } = constants.configuration;
  const version = app.quota?.isShared ? packedChargesVersion : managedVersion;
  return app.quota?.of(app.quota.set(app.upgraded?.(machine.app, version) ?? machine.app, natMax))?.usedBytes;
};

const replicasOf = <S extends ServiceReplica>(
  { clockOf, withClock, afterFirstEntry }: EngineSnapshots<S>,
  withLog: (initial: S, state: S) => S,
): ReplicaSnapshots<S> => ({
  executedPath: ['executor', 'opsComplete'],
  dataPaths: [
    ['executor', 'machine', 'app'],
    ['executor', 'machine', 'sessions'],
    ['executor', 'log'],
  ],
  withoutData: (initial, state) => {
    const { app, sessions } = initial.executor.machine;
    const { opsComplete, machine } = state.executor;
    return {
      ...withClock(withLog(initial, state), clockOf(state)),
      life: state.life,
      executor: { ...initial.executor, opsComplete, logStart: opsComplete, machine: { ...machine, app, sessions } },
    };
  },
  ...(afterFirstEntry && {
    afterFirstEntry: (s: S): S => ({ ...afterFirstEntry(s), executor: { ...s.executor, opsComplete: 1, logStart: 1 } }),
  }),
});

/** The `snapshots` part of an engine. Its snapshots restore into every other engine too. */
export const serviceSnapshots = <S extends ServiceReplica>(engine: EngineSnapshots<S>): SnapshotParts<S> => {
  const begunFrom = (initial: S, { app, time }: Carried): S => ({
    // The application may store timestamps, so its time must not go back.
    ...engine.withClock(initial, { stamp: time, atMs: 0 }),
    executor: { ...initial.executor, machine: { ...initial.executor.machine, app, time } },
  });
  return {
    holds: ({ executor: { opsComplete } }) => `${opsComplete} ${opsComplete === 1 ? 'batch' : 'batches'} executed`,
    usedBytes,
    ...(engine.withLog && { replicas: replicasOf(engine, engine.withLog) }),
    rebased: (s, clock) => engine.withClock(s, savedAt(s.executor.machine, engine.clockOf(s), clock)),
    restored: (initial, then, was, lost) => {
      const carried = carriedFrom(engine, initial, then, was, lost);
      return E.isLeft(carried)
        ? carried
        : E.right({ ...carried.right, state: begunFrom(initial, carried.right.state) });
    },
    fromPeer: (initial, ofPeer) => ({
      ...engine.withClock(initial, engine.clockOf(ofPeer)),
      executor: { ...initial.executor, machine: ofPeer.executor.machine },
    }),
    bumpRevision: (s, bump) => {
      const { app, time } = s.executor.machine;
      const bumped = s.constants.configuration.app.bumpRevision?.(app, bump, time);
      return bumped === undefined ? undefined : begunFrom(s, { app: bumped, time });
    },
    portable: {
      service: 'replication',
      exported: (initial, then, was, lost) => carriedFrom(engine, initial, then, was, lost),
      imported: (initial, carried) => begunFrom(initial, carried as Carried),
    },
  };
};
