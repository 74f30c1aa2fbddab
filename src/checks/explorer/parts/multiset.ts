/** Multisets for models, and an unordered network built on them. After TLA+'s Bags and Stateright's networks. */
import { valueOrder } from './order.js';

/** An unordered collection with duplicates. Equal multisets are equal values, whatever the insertion order. */
export interface Multiset<T> {
  readonly multiset: readonly T[];
}

/** The multiset of `items`. */
export const multisetOf = <T>(items: Iterable<T> = []): Multiset<T> => ({ multiset: [...items].sort(valueOrder) });

/** Adds one copy of each of `items`. In a network, this sends them. */
export const withItems = <T>({ multiset }: Multiset<T>, ...items: readonly T[]): Multiset<T> =>
  multisetOf([...multiset, ...items]);

/** Removes one copy of `item`, if present. */
export const withoutItem = <T>(items: Multiset<T>, item: T): Multiset<T> => {
  const at = items.multiset.findIndex((one) => valueOrder(one, item) === 0);
  return at < 0 ? items : { multiset: items.multiset.toSpliced(at, 1) };
};

/** A network's action on a message in flight. `repeat` delivers the message and keeps it in flight. */
export interface NetworkAction<M> {
  readonly tag: 'deliver' | 'lose' | 'repeat';
  readonly message: M;
}

/** The enabled actions of an unordered network with these faults, for each distinct message. */
export const networkActions = <M>(
  { multiset }: Multiset<M>,
  faults: readonly ('lose' | 'repeat')[] = [],
): readonly NetworkAction<M>[] =>
  multiset
    .filter((message, i) => i === 0 || valueOrder(message, multiset[i - 1]) !== 0)
    .flatMap((message) => ['deliver' as const, ...faults].map((tag) => ({ tag, message })));

/** The messages in flight after the action. */
export const networkAfter = <M>(network: Multiset<M>, { tag, message }: NetworkAction<M>): Multiset<M> =>
  tag === 'repeat' ? network : withoutItem(network, message);
