/** Shares the memory quota between a service's state, its events and its idempotency keys, and ends their retention. */
import type { IdempotencyKeysStatus } from '../../refinement/service-control.js';
import type { Refusal } from '../../services/api.js';
import type { Definition, Executed } from '../../services/definition.js';
import { refusal } from '../../services/language.js';
import { outOfMemory, reserveShare, withEffects } from '../service/quota.js';
import { refusalStarts } from '../shared/service-operations.js';
import type { Contents, Draft } from './contents.js';
import {
  appended,
  backlogOf,
  bytesPassedBefore,
  dropped,
  type EventLog,
  heldBytes,
  noEvents,
  settled,
  slowestOf,
  spareBytes,
} from './event-log.js';
import { hasReplyBefore, type KeptReplies, noReplies, withoutRepliesBefore } from './kept-replies.js';

const dayMs = 86_400_000;

export interface Retention {
  readonly eventsMs: number;
  readonly keysMs: number;
}

export const retentionOf = ({ retention }: Pick<Definition, 'retention'>): Retention => ({
  eventsMs: retention?.eventsMs ?? dayMs,
  keysMs: retention?.keysMs ?? dayMs,
});

const keysShare = 1 / 4;

/** Held events beyond this share of the quota mean that a consumer is behind. */
const backlogShare = reserveShare / 2;

/** These bound the work of one write and of one sweep. A later sweep does the rest. */
const droppedMax = { write: 8192, sweep: 1024 } as const;

/** A sweep waits this long, so that steady traffic causes one entry each second, and not one for each key. */
const sweepDelayMs = 1000;

const limitOf = ({ limitBytes }: Pick<Draft, 'limitBytes'>): number => limitBytes ?? Infinity;

const excessBytes = (draft: Contents & Pick<Draft, 'limitBytes'>): number =>
  Math.min(
    spareBytes(draft.events ?? noEvents),
    draft.usedBytes + spareBytes(draft.events ?? noEvents) - limitOf(draft),
  );

/** `draft` without the spare events for which the quota has no room. */
const trimmed = (draft: Draft): Draft => {
  const events = draft.events && dropped(draft.events, excessBytes(draft), droppedMax.write);
  return events === draft.events ? draft : { ...draft, events };
};

/** Replaces the log, whatever the quota. */
export const withLog = (draft: Draft, log: EventLog, { eventsMs }: Retention): Draft => {
  const before = draft.events ?? noEvents;
  if (log === before) return draft;
  const events = settled(log, draft.nowMs, eventsMs);
  return { ...draft, events, usedBytes: draft.usedBytes + heldBytes(events) - heldBytes(before) };
};

const withKeys = (draft: Draft, keys: KeptReplies): Draft =>
  keys === draft.keys ? draft : { ...draft, keys, usedBytes: draft.usedBytes + keys.bytes - (draft.keys?.bytes ?? 0) };

const ifFits = (before: Draft, after: Draft, usesReserve: boolean): Draft | undefined =>
  after.usedBytes > Math.max(before.usedBytes, limitOf(before) * (usesReserve ? 1 + reserveShare : 1))
    ? undefined
    : trimmed(after);

export interface Charging {
  readonly retention: Retention;
  readonly dateMs: () => number;
}

/**
 * Applies all that a call has done; `undefined` if the quota refuses it. Events may use the reserve while the consumers
 * keep up. Otherwise a full store could refuse the very requests that remove its data, because they emit.
 */
export const afterCall = (
  draft: Draft,
  effects: Omit<Executed, 'reply'>,
  { retention, dateMs }: Charging,
  usesReserve = false,
): Draft | undefined => {
  const next = withEffects(draft, effects, draft.nowMs, usesReserve);
  if (next === undefined || effects.events === undefined) return next === draft ? draft : next && trimmed(next);
  const log = draft.events ?? noEvents;
  const emitted = withLog(next, appended(log, effects.events, draft.nowMs, dateMs), retention);
  return ifFits(draft, emitted, usesReserve || heldBytes(log) <= backlogShare * limitOf(draft));
};

/** The refusal of a write for which `draft` has no room. */
export const quotaRefusal = (draft: Draft): Refusal => {
  const log = draft.events ?? noEvents;
  const slowest = slowestOf(log);
  if (slowest === undefined || heldBytes(log) <= backlogShare * limitOf(draft)) return outOfMemory;
  const { count, bytes } = backlogOf(log, slowest[1].cursor);
  return refusal(
    `${refusalStarts.QuotaFull}the memory quota, so nothing was changed. The consumer "${slowest[0]}" has not passed ${count} events (${bytes} bytes): run it, drop it or raise the quota`,
  );
};

export const keysStatusOf = ({ replies, bytes }: KeptReplies, limitBytes: number | null): IdempotencyKeysStatus => ({
  count: replies.size,
  bytes,
  bytesMax: limitBytes === null ? undefined : Math.floor(keysShare * limitBytes),
});

const keysRefusal = refusal(
  `${refusalStarts.QuotaFull}the quarter of the memory quota that idempotency keys may use, so nothing was changed; retry when older keys have expired, shorten the service's retention.keysMs, or raise the quota`,
);

/** Adds `keys` to the result of a write on `before`. They may use the reserve, so that a full store can shrink. */
export const withKeptReply = (before: Draft, after: Draft, keys: KeptReplies): Draft | Refusal => {
  if (keys.bytes > keysShare * limitOf(before)) return keysRefusal;
  return ifFits(before, withKeys(after, keys), true) ?? quotaRefusal(before);
};

export const isSweepDue = (
  contents: Contents,
  limitBytes: number | null,
  nowMs: number,
  { eventsMs, keysMs }: Retention,
): boolean =>
  hasReplyBefore(contents.keys ?? noReplies, nowMs - keysMs - sweepDelayMs) ||
  (contents.events !== undefined &&
    (bytesPassedBefore(contents.events, nowMs - eventsMs) > 0 || excessBytes({ ...contents, limitBytes }) > 0));

/** Drops some of the keys and events whose retention has ended. */
export const swept = (before: Draft, { eventsMs, keysMs }: Retention): Draft => {
  const { keys, events, nowMs } = before;
  const draft = keys ? withKeys(before, withoutRepliesBefore(keys, nowMs - keysMs, droppedMax.sweep)) : before;
  if (events === undefined) return draft;
  const bytes = Math.max(bytesPassedBefore(events, nowMs - eventsMs), excessBytes(draft));
  return { ...draft, events: dropped(events, bytes, droppedMax.sweep) };
};
