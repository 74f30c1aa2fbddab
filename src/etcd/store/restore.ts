/**
 * The revision of a restored store. No backup knows the revisions that an earlier restore has handed out, but the date
 * bounds them: a cluster makes far fewer than one in each microsecond. The nodes are restored at different times and
 * must get equal states, so the date arrives through the log, before the store executes anything else.
 */
import { int, message } from '../api/protobuf.js';
import { compact } from './compaction.js';
import { type Draft, draftOf, type EtcdState } from './state.js';

/** The request of `date`. */
export const dateRequest = message({ dateMs: [1, int] });

/**
 * The years 2005 and 2112, in microseconds. An earlier date comes from a clock that was never set. A later one is wrong
 * too, and would leave too few revisions that a double can hold.
 */
const datedRevisions = { min: 2 ** 50, max: 2 ** 52 };

/** What a restore skips if the date is wrong: more than a cluster can be expected to have written since its backup. */
const undatedBump = 1_000_000_000;

/** The compaction cancels the watches that resume from the old cluster. */
const raise = (draft: Draft, revision: number, timeMs: number): EtcdState => {
  draft.revision = revision;
  compact(draft, revision, timeMs);
  return draft;
};

/** See `AnyApplication.bumpRevision`. */
export const bumpRevision = (state: EtcdState, bump: number | 'date', timeMs: number): EtcdState =>
  bump === 'date' ? { ...draftOf(state), awaitsDate: true } : raise(draftOf(state), state.revision + bump, timeMs);

/**
 * Executes `date` on a store that awaits it. A usable date is taken even if it skips less than `undatedBump`. Otherwise
 * two restores within minutes of an earlier one would both get ahead of the date, at the same revision.
 */
export const withDate = (state: EtcdState, dateMs: number, timeMs: number): EtcdState => {
  const { awaitsDate: _, ...draft } = draftOf(state);
  const dated = dateMs * 1000;
  const isUsable = dated > Math.max(state.revision, datedRevisions.min) && dated <= datedRevisions.max;
  return raise(draft, isUsable ? dated : state.revision + undatedBump, timeMs);
};
