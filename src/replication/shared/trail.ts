/**
 * A replica's last confirmed state, and the batches that it has executed since (README.md, "Failed positions"). Like
 * the application, host and protocol each have their own value, and share the functions.
 */
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { HistoryAt, ResultHistory } from '../../spec/result-history.js';
import type { AnyApplication } from './application.js';
import type { VerdictInput } from './verdicts.js';

/** One executed batch that has run a user's code. */
export interface TrailEntry {
  readonly batch: Uint8Array;
  /** The application's time, and `pausedMs`. */
  readonly timeMs: number;
  readonly pausedMs: number;
  /** For each request of a session that took effect: its index in the batch, and then the session's earlier `high`. */
  readonly executed: readonly number[];
  /** The places that this replica could not compute. */
  readonly skipped: readonly number[];
  /** The history after the batch. */
  readonly history: ResultHistory;
}

/** The application's state after `position` batches, and the later entries by the position after them. */
export interface Stage {
  readonly position: number;
  readonly app: unknown;
  readonly entries: PersistentMap<number, TrailEntry>;
  readonly bytes: number;
}

/** Not replicated: each replica shortens its own, when its node learns of a confirmation. */
export interface Trail {
  /** No rollback will reach this position or an earlier one. */
  readonly decided: number;
  /** The position that the last rollback has failed, and the one after that rollback. Both are 0 before the first. */
  readonly failedAt: number;
  readonly rolledBackAt: number;
  /** The replica has promised to report no result at or after any of these positions. */
  readonly abstentions: readonly number[];
  /** At most two, so that a service which copies its state in each request keeps few copies alive. */
  readonly stages: readonly Stage[];
}

export const emptyTrail: Trail = { decided: 0, failedAt: 0, rolledBackAt: 0, abstentions: [], stages: [] };

/** A replica that catches up learns of confirmations late. Beyond this size, it gives up its older stage. */
const stageBytesMax = 32 * 2 ** 20;

/** The heap size of an entry without its batch. */
const entryBytes = 256;

const stageAt = (position: number, app: unknown): Stage => ({
  position,
  app,
  entries: PersistentMap.empty(),
  bytes: 0,
});

/** A copied state continues no stage, but the replica's promises still bind it. */
export const withoutStages = (trail: Trail): Trail => (trail.stages.length === 0 ? trail : { ...trail, stages: [] });

/** Appends the batch that was executed in the state `app`, after `position` batches. */
export const extendedTrail = (trail: Trail, position: number, app: unknown, entry: TrailEntry): Trail => {
  const { decided, failedAt, rolledBackAt, abstentions } = trail;
  const newest = trail.stages.at(-1);
  const hasRoom = newest !== undefined && newest.bytes < stageBytesMax;
  const earlier = hasRoom ? trail.stages.slice(0, -1) : trail.stages.slice(-1);
  const last = hasRoom ? newest : stageAt(position, app);
  const entries = last.entries.set(position + 1, entry);
  const bytes = last.bytes + entry.batch.length + entryBytes;
  earlier.push({ position: last.position, app: last.app, entries, bytes });
  return { decided, failedAt, rolledBackAt, abstentions, stages: earlier };
};

const released = (trail: Trail, decided: number, position: number, app: unknown): Trail => {
  const needed = trail.stages.filter(({ entries }) => [...entries.keys()].some((after) => after > decided));
  // Under load the newest entry is never confirmed. A second stage lets a later release drop the first.
  const stages = needed.length === 1 ? [...needed, stageAt(position, app)] : needed;
  return { ...trail, decided, abstentions: trail.abstentions.filter((from) => from > decided), stages };
};

/** The trail after an input of the replica's own node. The replica has the state `app`, after `position` batches. */
export const informedTrail = (trail: Trail, input: VerdictInput, position: number, app: unknown): Trail => {
  const named = input.position;
  if (input.verdict === 'release')
    return named > trail.decided && named <= position ? released(trail, named, position, app) : trail;
  // A replica that has executed the position may have reported its result, which it cannot take back.
  if (named <= position || trail.abstentions.includes(named)) return trail;
  return { ...trail, abstentions: [...trail.abstentions, named] };
};

/** The entries of some stages, by ascending position. */
export const entriesOf = (stages: readonly Stage[]): readonly (readonly [number, TrailEntry])[] =>
  stages.flatMap(({ entries }) => [...entries]).sort(([a], [b]) => a - b);

/** The histories that the trail covers, starting with that of its oldest state. */
export const historiesIn = ({ stages }: Trail, application: AnyApplication): readonly HistoryAt[] => {
  const [first] = stages;
  if (first === undefined) return [];
  const later = entriesOf(stages).map(([position, { history }]) => ({ position, history }));
  return [{ position: first.position, history: application.historyOf?.(first.app) }, ...later];
};

/** What the judge compares. It compares the kept states when a rollback makes one of them the application's. */
export const outlineOf = (trail: Trail | undefined, position: number): unknown => {
  if (trail === undefined) return null;
  const stages = trail.stages.map((stage) => {
    const entry = stage.entries.get(position);
    return [stage.position, stage.bytes, entry ? [entry.timeMs, entry.pausedMs, entry.executed, entry.skipped] : null];
  });
  return [trail.decided, trail.failedAt, trail.rolledBackAt, trail.abstentions, stages];
};
