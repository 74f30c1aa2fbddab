/** The queues of a replica: of requests to propose, and of reads to answer. */
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import { successor } from '../../../src/spec/nat.js';
import type { Queue } from './state.js';

/** `q` with `item` at its end. */
export const appended = <T>(q: Queue<T>, item: T): Queue<T> => ({
  first: q.first,
  next: successor(q.next),
  items: q.items.put(q.next, item),
});

/** `q` without its first `count` items. */
export const dropped = <T>(q: Queue<T>, count: number): Queue<T> => {
  if (count === 0) return q;
  const first = q.first + count;
  if (first === q.next) return { first, next: q.next, items: PersistentMap.empty() };
  const items = q.items.withMutations((draft) => {
    for (let at = q.first; at < first; at++) draft.delete(at);
  });
  return { first, next: q.next, items };
};
