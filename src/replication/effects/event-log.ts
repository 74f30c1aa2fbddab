/**
 * A service's events and its consumers' cursors. An event is *held* until every consumer has passed it, and counts
 * toward the quota until then. After that it is *spare*, and gives way to any write.
 */
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { bytesOfValue } from '../../protocol/values/footprint.js';
import type { EmittedEvent } from '../../services/events.js';
import { jsonOf } from '../../services/language.js';
import { sortable } from '../service/timers.js';

/** `endBytes` is the size of all events up to this one, so that the size of any range costs one subtraction. */
type Entry = readonly [atMs: number, endBytes: number, name: string, json: string];

export interface Consumer {
  /** The ID of the last event that it has passed. */
  readonly cursor: number;
  /** The worker that is active until `untilMs`. */
  readonly worker: string | null;
  readonly untilMs: number;
}

export interface EventLog {
  /** By ID. */
  readonly entries: OrderedMap<Entry>;
  readonly consumers: PersistentMap<string, Consumer>;
  /** The IDs of the last event that was emitted, and of the last that was dropped. They are 0 without one. */
  readonly lastId: number;
  readonly droppedId: number;
  /** The sizes of all events that were ever emitted, passed by every consumer, and dropped. */
  readonly emittedBytes: number;
  readonly passedBytes: number;
  readonly droppedBytes: number;
  /** When the spare events were passed, rounded up so that the list stays short. Oldest first. */
  readonly passes: readonly (readonly [endBytes: number, atMs: number])[];
  /** Another cluster may have continued this log, so the next ID must be above all that it can have used. */
  readonly mustJump: boolean;
}

export const noEvents: EventLog = {
  entries: OrderedMap.empty(),
  consumers: PersistentMap.empty(),
  lastId: 0,
  droppedId: 0,
  emittedBytes: 0,
  passedBytes: 0,
  droppedBytes: 0,
  passes: [],
  mustJump: false,
};

/** What a map's entry and its key add to the footprint of its value. */
const entryBytes = 75;

/** The jump of a leader whose clock shows no usable date. */
const undatedJump = 1_000_000_000;

/** The year 2200 in microseconds, which leaves room for 10^15 further IDs below 2^53. */
const datedIdMax = 7_258_118_400_000_000;

const passesPerRetention = 24;

export const heldBytes = ({ emittedBytes, passedBytes }: EventLog): number => emittedBytes - passedBytes;

export const spareBytes = ({ passedBytes, droppedBytes }: EventLog): number => passedBytes - droppedBytes;

/** Whether a reader can continue after `id` without a gap. An ID that a restore has discarded is not in the log. */
export const continuesAfter = ({ entries, droppedId }: EventLog, id: number): boolean =>
  id === droppedId || entries.has(sortable(id));

export function* eventsAfter({ entries }: EventLog, id: number): Generator<readonly [id: number, entry: Entry]> {
  for (const [key, entry] of entries.entriesFrom(sortable(id + 1))) yield [Number.parseInt(key, 36), entry];
}

/** The events after a cursor: their number and size, and when the oldest was emitted. */
export const backlogOf = (log: EventLog, cursor: number): { count: number; bytes: number; sinceMs?: number } => {
  const [first] = eventsAfter(log, cursor);
  if (first === undefined) return { count: 0, bytes: 0 };
  const count = log.entries.size - log.entries.rank(sortable(cursor + 1));
  return { count, bytes: log.emittedBytes - endBytesOf(log, cursor), sinceMs: first[1][0] };
};

const endBytesOf = (log: EventLog, id: number): number => log.entries.get(sortable(id))?.[1] ?? log.droppedBytes;

/** The consumer that is furthest behind. */
export const slowestOf = ({ consumers }: EventLog): readonly [name: string, consumer: Consumer] | undefined => {
  let slowest: readonly [string, Consumer] | undefined;
  for (const one of consumers) if (one[1].cursor < (slowest?.[1].cursor ?? Infinity)) slowest = one;
  return slowest;
};

/** Turns the events that every consumer has passed into spare ones. */
export const settled = (log: EventLog, nowMs: number, retentionMs: number): EventLog => {
  const passedBytes = endBytesOf(log, slowestOf(log)?.[1].cursor ?? log.lastId);
  if (passedBytes === log.passedBytes) return log;
  const grainMs = Math.ceil(retentionMs / passesPerRetention);
  const atMs = Math.ceil(nowMs / grainMs) * grainMs;
  return { ...log, passedBytes, passes: [...log.passes.filter((pass) => pass[1] < atMs), [passedBytes, atMs]] };
};

/** Two clusters that were restored from one backup cannot know of each other, but they start at different dates. */
const idAfterRestore = (lastId: number, dateMs: number): number => {
  const dated = Math.floor(dateMs) * 1000;
  return dated > lastId && dated < datedIdMax ? dated : lastId + undatedJump;
};

export const appended = (
  log: EventLog,
  events: readonly EmittedEvent[],
  nowMs: number,
  dateMs: () => number,
): EventLog => {
  let { entries, emittedBytes } = log;
  let id = log.mustJump ? idAfterRestore(log.lastId, dateMs()) : log.lastId + 1;
  for (const { name, value } of events) {
    const json = jsonOf(value);
    emittedBytes += entryBytes + bytesOfValue([0, 0, name, json]);
    entries = entries.set(sortable(id++), [nowMs, emittedBytes, name, json]);
  }
  return { ...log, entries, lastId: id - 1, emittedBytes, mustJump: false };
};

/** The size of the spare events that were passed before `timeMs`. */
export const bytesPassedBefore = ({ passes, droppedBytes }: EventLog, timeMs: number): number =>
  (passes.findLast(([, atMs]) => atMs < timeMs)?.[0] ?? droppedBytes) - droppedBytes;

/** Drops the oldest spare events until `bytes` are free, but no more than `countMax`. */
export const dropped = (log: EventLog, bytes: number, countMax: number): EventLog => {
  const endBytes = Math.min(log.passedBytes, log.droppedBytes + bytes);
  let { entries, droppedId, droppedBytes } = log;
  if (droppedBytes >= endBytes) return log;
  for (const [id, entry] of eventsAfter(log, droppedId).take(countMax)) {
    entries = entries.delete(sortable(id));
    droppedId = id;
    droppedBytes = entry[1];
    if (droppedBytes >= endBytes) break;
  }
  const passes =
    (log.passes[0]?.[0] ?? 0) > droppedBytes ? log.passes : log.passes.filter(([end]) => end > droppedBytes);
  return { ...log, entries, droppedId, droppedBytes, passes };
};

/**
 * Adds the consumers in `names` that the log lacks. They start after the last event: spare events may fill the quota,
 * so a consumer that held them again would block every write.
 */
export const withConsumers = (log: EventLog, names: readonly string[], dropsOthers: boolean): EventLog => {
  let { consumers } = log;
  if (dropsOthers) for (const name of consumers.keys()) if (!names.includes(name)) consumers = consumers.delete(name);
  for (const name of names)
    if (!consumers.has(name)) consumers = consumers.set(name, { cursor: log.lastId, worker: null, untilMs: 0 });
  return consumers === log.consumers ? log : { ...log, consumers };
};
