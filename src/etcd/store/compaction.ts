/** A compaction takes effect at once. The log's ticks then purge the history in bounded steps. */
import { errors } from '../api/errors.js';
import { changeBytes, versionBytes } from './charges.js';
import { alarms, completeRevision, type Draft, type EtcdState, pastPrefix, position } from './state.js';

/**
 * A follower may execute some puts and their compaction in one step. If that step also purged them, its gateway would
 * have to cancel watches that were never slow.
 */
const purgeDelayMs = 1000;

const purgedPerTick = 2048;

/** Whether memory is so short that a purge starts without delay. */
export const isTight = ({ usedBytes, limitBytes, alarm }: EtcdState): boolean =>
  alarm !== alarms.none || (limitBytes >= 0 && usedBytes > 0.75 * limitBytes);

/** Whether the compaction at `revision` has been freed. */
export const isPurged = ({ purged, purgeFrom }: EtcdState, revision: number): boolean =>
  purged >= revision && purgeFrom === '';

const schedule = (draft: Draft, timeMs: number): void => {
  if (draft.purgeNext > draft.purged || draft.compacted <= draft.purged) return;
  draft.purgeNext = draft.compacted;
  draft.purgeAtMs = timeMs + purgeDelayMs;
};

/** Makes the revisions before `revision` unavailable. */
export const compact = (draft: Draft, revision: number, timeMs: number): void => {
  if (revision <= draft.compacted) throw errors.compacted;
  if (revision > draft.revision) throw errors.futureRevision;
  draft.compacted = revision;
  schedule(draft, timeMs);
};

/** Whether `purge` has work to do. It waits for deletions, whose changes would otherwise be recorded behind it. */
export const isPurgeDue = (state: EtcdState, timeMs: number): boolean =>
  state.purgeFrom !== '' ||
  (state.purgeNext > state.purged &&
    state.purgeNext <= completeRevision(state) &&
    (timeMs >= state.purgeAtMs || isTight(state)));

/** Frees a bounded part of the compacted history. */
export const purge = (draft: Draft, timeMs: number): void => {
  if (!isPurgeDue(draft, timeMs)) return;
  if (draft.purgeFrom === '') {
    draft.purged = draft.purgeNext;
    schedule(draft, timeMs);
  }
  const { changes, past, purged, usedBytes } = draft;
  const entries = changes.entriesFrom(draft.purgeFrom || position(0));
  let left = purgedPerTick;
  draft.purgeFrom = '';
  draft.changes = changes.withMutations((keptChanges) => {
    draft.past = past.withMutations((keptPast) => {
      for (const [at, { key, revision, isDelete }] of entries) {
        if (revision > purged) return;
        if (left-- === 0) {
          draft.purgeFrom = at;
          return;
        }
        keptPast.update(pastPrefix(key) + at, (replaced) => {
          if (replaced !== undefined) draft.usedBytes -= versionBytes(draft, replaced);
          return undefined;
        });
        // A watch may still start at the compacted revision itself.
        if (revision === purged) continue;
        keptChanges.delete(at);
        draft.usedBytes -= changeBytes(draft, key, isDelete);
      }
    });
  });
  if (draft.usedBytes < usedBytes && draft.alarm === alarms.refusedWrite) draft.alarm = alarms.none;
};
