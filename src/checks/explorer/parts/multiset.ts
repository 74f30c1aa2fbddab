/** Multisets as values of a model, and the network that is one: after the Bags of TLA+ and Stateright's networks. */
import { valueOrder } from './order.js';

/** Items without an order, each any number of times. Equal multisets are equal values, however they came to be. */
export interface Multiset<T> {
  readonly multiset: readonly T[];
}

/** The multiset of `items`. */
export const multisetOf = <T>(items: Iterable<T> = []): Multiset<T> => ({ multiset: [...items].sort(valueOrder) });

/** With each of `items` once more: in a network, to send. */
export const withItems = <T>({ multiset }: Multiset<T>, ...items: readonly T[]): Multiset<T> =>
  multisetOf([...multiset, ...items]);

/** With `item` once less; the same where it has none. */
export const withoutItem = <T>(items: Multiset<T>, item: T): Multiset<T> => {
  const at = items.multiset.findIndex((one) => valueOrder(one, item) === 0);
  return at < 0 ? items : { multiset: items.multiset.toSpliced(at, 1) };
};

/** What a network does with a message on its way. `repeat` delivers it, and keeps it to deliver it again. */
export interface NetworkAction<M> {
  readonly tag: 'deliver' | 'lose' | 'repeat';
  readonly message: M;
}

/** All that a network with these faults may do next, in any order: once for each different message. */
export const networkActions = <M>(
  { multiset }: Multiset<M>,
  faults: readonly ('lose' | 'repeat')[] = [],
): readonly NetworkAction<M>[] =>
  multiset
    .filter((message, i) => i === 0 || valueOrder(message, multiset[i - 1]) !== 0)
    .flatMap((message) => ['deliver' as const, ...faults].map((tag) => ({ tag, message })));

/** What is on its way after `action`. */
export const networkAfter = <M>(network: Multiset<M>, { tag, message }: NetworkAction<M>): Multiset<M> =>
  tag === 'repeat' ? network : withoutItem(network, message);
