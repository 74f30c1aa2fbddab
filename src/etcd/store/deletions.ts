/**
 * Deleting many keys in one step would outlast the election timeout. A large delete or revocation therefore takes its
 * revision at once, and the log's ticks remove its keys in bounded steps. No request sees a part of it. A call on
 * those keys gets `errors.deleting` and has no effect, and its gateway repeats it when they are gone.
 */

import { errors } from '../api/errors.js';
import { type KeyRange, type KeyValue, noLease } from '../api/messages.js';
import { endOf, liveIn, Revision } from './history.js';
import { attachment, type Deletion, type Draft, type EtcdState } from './state.js';
import type { Budget } from './work.js';

/** The first protocol version that defers deletions. The log's meaning depends on the numbers below. */
export const deletionsVersion = 5;

/** Whether transactions and expiring leases work around pending deletions. The flag marks protocol version 6. */
export const bypassesDeletions = (state: EtcdState): boolean => state.hasPackedCharges === true;

/** A revision with more changes defers its deletions. It is low because one batch can hold many revisions. */
const immediateChangesMax = 256;

const removedPerTick = 1024;

/** Every piece of a state transfer repeats the pending deletions. */
const [pendingMax, rangeBytesMax] = [64, 2048];

/** The keys of a range or of a lease. */
type Selection = Omit<Deletion, 'revision' | 'index'>;

const ofRange = ({ key, rangeEnd }: KeyRange): Selection => ({ key, rangeEnd, lease: noLease });

const ofLease = (lease: string): Selection => ({ key: '', rangeEnd: '\0', lease });

/** The keys that are attached to a lease, in ascending order. */
export function* keysOf({ attached }: EtcdState, id: string): Generator<string, void> {
  const prefix = attachment(id, '');
  for (const entry of attached.keysFrom(prefix)) {
    if (!entry.startsWith(prefix)) return;
    yield entry.slice(prefix.length);
  }
}

function* versionsOf(state: EtcdState, selection: Selection): Generator<KeyValue, void> {
  if (selection.lease === noLease) yield* liveIn(state, selection);
  else for (const key of keysOf(state, selection.lease)) yield state.live.get(key) as KeyValue;
}

const countOf = ({ live, attached }: EtcdState, selection: Selection): number => {
  const [{ key, rangeEnd, lease }, end] = [selection, endOf(selection)];
  if (end <= key) return 0;
  if (lease !== noLease) return attached.rank(attachment(lease, end)) - attached.rank(attachment(lease, key));
  return rangeEnd === '' ? Number(live.has(key)) : live.rank(end) - live.rank(key);
};

const overlap = (state: EtcdState, a: Selection, b: Selection): boolean => {
  if (a.lease === noLease && b.lease === noLease) return a.key < endOf(b) && b.key < endOf(a);
  if (a.lease !== noLease && b.lease !== noLease) return a.lease === b.lease;
  const [range, { lease }] = a.lease === noLease ? [a, b] : [b, a];
  return countOf(state, { ...range, lease }) > 0;
};

/** The deletions that have keys left, oldest first. */
export const pendingIn = ({ deletions }: EtcdState): readonly Deletion[] => deletions?.pending ?? [];

/** Whether any keys have yet to be removed. */
export const isDeleting = ({ deletions }: EtcdState): boolean => deletions?.pending[0] !== undefined;

/** Whether a range may have keys that are deleted, but not removed yet. */
export const isDeletingIn = (state: EtcdState, range: KeyRange): boolean =>
  isDeleting(state) && pendingIn(state).some((deletion) => overlap(state, deletion, ofRange(range)));

/** The same for the keys of a lease. */
export const isDeletingOf = (state: EtcdState, lease: string): boolean =>
  lease !== noLease && pendingIn(state).some((deletion) => overlap(state, deletion, ofLease(lease)));

/** The keys in `[key, end)`. */
interface Interval {
  readonly key: string;
  readonly end: string;
}

/** Whether a deletion has yet to remove a key of the interval. */
export const hasKeysIn = (state: EtcdState, deletion: Deletion, { key, end }: Interval): boolean => {
  const from = key > deletion.key ? key : deletion.key;
  const to = end < endOf(deletion) ? end : endOf(deletion);
  return from < to && countOf(state, { key: from, rangeEnd: to, lease: deletion.lease }) > 0;
};

/** The last revision up to which the history has all changes of the interval since the revision `from`. */
export const completeRevisionIn = (state: EtcdState, interval: Interval, from = 0): number => {
  for (const deletion of pendingIn(state))
    if (deletion.revision >= from && hasKeysIn(state, deletion, interval)) return deletion.revision - 1;
  return state.revision;
};

/** Whether a revocation of this lease has to wait for pending deletions. */
export const mustRevokeLater = (state: EtcdState, lease: string): boolean =>
  isDeletingOf(state, lease) || pendingIn(state).length >= pendingMax;

const replace = (draft: Draft, deletion: Deletion, rest: readonly Deletion[]): void => {
  const pending = pendingIn(draft).flatMap((other) => (other === deletion ? rest : [other]));
  draft.deletions = { pending };
};

/** Removes at most `countMax` keys of a pending deletion, and returns their number. */
const advance = (draft: Draft, deletion: Deletion, countMax: number, budget?: Budget): number => {
  budget?.remove(Math.min(countMax, countOf(draft, deletion)));
  const revision = new Revision(draft, deletion.revision, deletion.index, budget);
  const rest: Deletion[] = [];
  for (const kv of versionsOf(draft, deletion)) {
    if (revision.changes - deletion.index === countMax) {
      rest.push({ ...deletion, index: revision.changes });
      break;
    }
    revision.delete(kv);
  }
  replace(draft, deletion, rest);
  return revision.changes - deletion.index;
};

/** Removes a bounded number of deleted keys. */
export const removeDeleted = (draft: Draft): void => {
  let left = removedPerTick;
  for (const deletion of pendingIn(draft)) if (left > 0) left -= advance(draft, deletion, left);
};

/** The parts of `range` before and after `hole`, which overlaps it. */
const around = (range: KeyRange, hole: KeyRange): KeyRange[] => [
  ...(range.key < hole.key ? [{ key: range.key, rangeEnd: hole.key }] : []),
  ...(endOf(hole) < endOf(range) ? [{ key: endOf(hole), rangeEnd: range.rangeEnd }] : []),
];

/** Charges a search of the pending deletions. One transaction can add thousands, and search them for each operation. */
export const chargeSearch = (state: EtcdState, budget: Budget | undefined): void =>
  budget?.spend(Math.max(0, pendingIn(state).length - pendingMax) * 64);

/** The revision's own deletions in a range. Throws if an earlier revision has any there. */
const ownDeletionsIn = ({ draft, number, budget }: Revision, range: KeyRange): readonly Deletion[] => {
  chargeSearch(draft, budget);
  const found = pendingIn(draft).filter((deletion) => overlap(draft, deletion, ofRange(range)));
  if (found.some(({ revision }) => revision !== number)) throw errors.deleting;
  return found;
};

/**
 * Call it before an operation reads or deletes a range. A transaction cannot wait for its own deletes, so this returns
 * the parts of the range outside them, in ascending order; `undefined` if there are no such deletes.
 */
export const settleRange = (revision: Revision, range: KeyRange): readonly KeyRange[] | undefined => {
  const { draft } = revision;
  if (!isDeleting(draft)) return undefined;
  let parts: readonly KeyRange[] | undefined;
  for (const hole of ownDeletionsIn(revision, range)) {
    if (bypassesDeletions(draft))
      parts = (parts ?? [range]).flatMap((part) => (overlap(draft, hole, ofRange(part)) ? around(part, hole) : [part]));
    else advance(draft, hole, Infinity);
  }
  return parts;
};

/** Call it before a put. If the same transaction has deleted the key, this removes it and splits the deletion. */
export const settleKey = (revision: Revision, key: string): void => {
  const { draft } = revision;
  if (!isDeleting(draft)) return;
  const only = { key, rangeEnd: '' };
  for (const deletion of ownDeletionsIn(revision, only)) {
    if (!bypassesDeletions(draft) || key.length > rangeBytesMax) {
      advance(draft, deletion, Infinity, revision.budget);
      continue;
    }
    const indexAt = (from: string): number => deletion.index + draft.live.rank(from) - draft.live.rank(deletion.key);
    const parts = around(deletion, only).map((part) => ({ ...deletion, ...part, index: indexAt(part.key) }));
    replace(
      draft,
      deletion,
      parts.filter((part) => countOf(draft, part) > 0),
    );
    const kv = draft.live.get(key);
    if (kv !== undefined) new Revision(draft, deletion.revision, indexAt(key)).delete(kv);
  }
};

const deleteAll = (revision: Revision, selection: Selection, asked: KeyRange = selection): number => {
  const { draft, number, changes } = revision;
  const count = countOf(draft, selection);
  const mayDefer = draft.deletions !== undefined && asked.key.length + asked.rangeEnd.length <= rangeBytesMax;
  if (mayDefer && count > 1 && changes + count > immediateChangesMax) {
    const pending = pendingIn(draft);
    if (pending.length >= pendingMax && pending[0]?.revision !== number) throw errors.deleting;
    draft.deletions = { pending: [...pending, { ...selection, revision: number, index: changes }] };
    revision.reserve(count);
  } else {
    revision.budget?.remove(count);
    for (const kv of [...versionsOf(draft, selection)]) revision.delete(kv);
  }
  return count;
};

/** Deletes the keys in the `parts` of a settled range, and returns their number. */
export const deleteKeys = (revision: Revision, range: KeyRange, parts: readonly KeyRange[]): number =>
  parts.reduce((count, part) => count + deleteAll(revision, ofRange(part), range), 0);

/** Deletes the keys of a lease in one revision. */
export const deleteAttached = (draft: Draft, lease: string, budget?: Budget): void => {
  if (mustRevokeLater(draft, lease)) throw errors.deleting;
  deleteAll(new Revision(draft, draft.revision + 1, 0, budget), ofLease(lease));
};
