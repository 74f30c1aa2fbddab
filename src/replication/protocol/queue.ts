/** The queues of a replica: of requests to propose, and of reads to answer. */

import type { MapValue } from '../../protocol/maps/map-value.js';
import { SequenceMap } from '../../protocol/maps/sequence-map.js';
import { successor } from '../../spec/nat.js';

/** Items by position; `first` is the oldest, `next` the position that the next one takes. */
export interface Queue<T> {
  readonly first: number;
  readonly next: number;
  readonly items: MapValue<number, T>;
}

/** A queue of these items, from the position `first` on. */
export const queueOf = <T>(first: number, items: readonly T[] = []): Queue<T> => ({
  first,
  next: first + items.length,
  items: SequenceMap.of(first, items),
});

/** The queue's items in a new array, oldest first. */
export const itemsOf = <T>({ first, next, items }: Queue<T>): T[] =>
  Array.from({ length: next - first }, (_, i) => items.get(first + i) as T);

/** Converts the items if necessary: a state that was read from a file has another kind of map. */
const sequenceOf = <T>(q: Queue<T>): SequenceMap<T> =>
  q.items instanceof SequenceMap ? q.items : SequenceMap.of(q.first, itemsOf(q));

/** `q` with `item` at its end. */
export const appended = <T>(q: Queue<T>, item: T): Queue<T> => ({
  first: q.first,
  next: successor(q.next),
  items: sequenceOf(q).appended(item),
});

/** `q` without its first `count` items. */
export const dropped = <T>(q: Queue<T>, count: number): Queue<T> =>
  count === 0 ? q : { first: q.first + count, next: q.next, items: sequenceOf(q).dropped(count) };
