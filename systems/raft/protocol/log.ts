/** A server's log, as a persistent value. */
import { type MapValue, SequenceMap } from '../../../src/protocol/index.js';
import type { Entry } from '../shared/messages.js';

/** The entries from `base + 1` to `last`. Those up to `base` are committed, and were compacted. */
export interface Log {
  readonly base: number;
  readonly baseTerm: number;
  readonly last: number;
  /** The total size of the entries' data. */
  readonly bytes: number;
  readonly entries: MapValue<number, Entry>;
}

/** The term of the entry at `index`; `undefined` below `base` and above `last`. */
export const termAt = (log: Log, index: number): number | undefined =>
  index === log.base ? log.baseTerm : log.entries.get(index)?.term;

export const lastTermOf = (log: Log): number => termAt(log, log.last) as number;

/** The `count` entries from `from` on, which the log must have. */
export const entriesFrom = (log: Log, from: number, count: number): Entry[] => {
  const entries: Entry[] = [];
  for (let index = from; index < from + count; index++) entries.push(log.entries.get(index) as Entry);
  return entries;
};

/** The size of the data from `from` to `to`, both included. */
export const bytesBetween = (log: Log, from: number, to: number): number => {
  let bytes = 0;
  for (let index = from; index <= to; index++) bytes += log.entries.get(index)?.data.length ?? 0;
  return bytes;
};

/** A log that was read from a checkpoint has another kind of map. */
const sequenceOf = (log: Log): SequenceMap<Entry> =>
  log.entries instanceof SequenceMap
    ? log.entries
    : SequenceMap.of(log.base + 1, entriesFrom(log, log.base + 1, log.last - log.base));

export const withEntry = (log: Log, entry: Entry): Log => ({
  base: log.base,
  baseTerm: log.baseTerm,
  last: log.last + 1,
  bytes: log.bytes + entry.data.length,
  entries: sequenceOf(log).appended(entry),
});

/** The log without the entries after `last`. */
export const truncatedAfter = (log: Log, last: number): Log => ({
  base: log.base,
  baseTerm: log.baseTerm,
  last,
  bytes: log.bytes - bytesBetween(log, last + 1, log.last),
  entries: SequenceMap.of(log.base + 1, entriesFrom(log, log.base + 1, last - log.base)),
});

/** The log without the entries up to `base`. */
export const compactedTo = (log: Log, base: number): Log => ({
  base,
  baseTerm: termAt(log, base) as number,
  last: log.last,
  bytes: log.bytes - bytesBetween(log, log.base + 1, base),
  entries: sequenceOf(log).dropped(base - log.base),
});

/** The log that follows a snapshot. */
export const emptyLogAt = (base: number, baseTerm: number): Log => ({
  base,
  baseTerm,
  last: base,
  bytes: 0,
  entries: SequenceMap.of(base + 1),
});
