/** Long computations as generators. The gateway runs them in slices, and the log runs them at once within a budget. */
import type { Budget as RequestBudget } from '../../key-value/budget.js';
import { overLimit } from '../api/errors.js';
import type { KeyValue } from '../api/messages.js';

/** A computation that yields after each slice of about a millisecond. */
export type Work<A> = Generator<undefined, A, undefined>;

/** Runs `work` to its end. */
export const completed = <A>(work: Work<A>): A => {
  for (;;) {
    const step = work.next();
    if (step.done) return step.value;
  }
};

const keysPerSlice = 512;

/** Handling so many bytes costs about as much as visiting a key. */
const bytesPerKey = 1024;

/** What a visit is charged to the request's budget. The most keys that a command may read fit into that budget. */
const chargePerKey = 512;

/** Counts the work of one command. Its methods throw an `EtcdError` beyond a limit. */
export class Budget {
  readonly #keysMax: number;
  readonly #replyBytesMax: number;
  readonly #request: RequestBudget | undefined;
  #keys = 0;
  #replyBytes = 0;
  #slice = 0;

  /** In the log, `request` is the budget that the command shares with the others of its request. */
  constructor(keysMax = Infinity, replyBytesMax = Infinity, request?: RequestBudget) {
    this.#request = request;
    this.#keysMax = keysMax;
    this.#replyBytesMax = replyBytesMax;
  }

  /** The size of the reply so far. */
  get replyBytes(): number {
    return this.#replyBytes;
  }

  /** Charges work that only the request's budget limits. It also shortens the slice. */
  spend(bytes: number): void {
    this.#slice += Math.floor(bytes / bytesPerKey);
    this.#charge(bytes);
  }

  #charge(bytes: number): void {
    if (this.#request?.spend(bytes) === false)
      throw overLimit('the request would read or delete too much in one step; split it into smaller ones');
  }

  /** Charges the removal of `count` keys, which costs about two visits each. */
  remove(count: number): void {
    this.spend(2 * count * chargePerKey);
  }

  /** Charges the operations of a transaction's branch. Each costs about as much as a removal. */
  spendOnOperations(count: number): void {
    this.remove(count);
  }

  /** Counts a key of which `bytes` were read. Returns whether it is time to yield. */
  visit(bytes = 0): boolean {
    const cost = 1 + Math.floor(bytes / bytesPerKey);
    this.#keys += cost;
    if (this.#keys > this.#keysMax)
      throw overLimit(`a request that writes may read at most ${this.#keysMax} keys; read them in a separate request`);
    this.#charge(cost * chargePerKey);
    this.#slice += cost;
    if (this.#slice < keysPerSlice) return false;
    this.#slice = 0;
    return true;
  }

  /** Counts a version that goes into the reply. Returns whether it is time to yield. */
  reply({ key, value }: KeyValue): boolean {
    return this.replyOf(key.length + value.length);
  }

  /** As `reply`, for a key and value of this total length. */
  replyOf(bytes: number): boolean {
    this.#replyBytes += bytes + 32;
    if (this.#replyBytes > this.#replyBytesMax)
      throw overLimit(`the response would exceed ${this.#replyBytesMax / 2 ** 20} MiB; use a limit or a smaller range`);
    return this.visit(bytes);
  }
}

/** A stable merge sort. The built-in sort cannot pause. */
export function* sorted<A>(
  items: readonly A[],
  compare: (a: A, b: A) => number,
  mustYield: (item: A) => boolean,
): Work<readonly A[]> {
  if (items.length < 2) return items;
  const left = yield* sorted(items.slice(0, items.length >> 1), compare, mustYield);
  const right = yield* sorted(items.slice(items.length >> 1), compare, mustYield);
  const merged: A[] = [];
  let [i, j] = [0, 0];
  while (i < left.length && j < right.length) {
    const next = (compare(left[i] as A, right[j] as A) <= 0 ? left[i++] : right[j++]) as A;
    merged.push(next);
    if (mustYield(next)) yield;
  }
  return merged.concat(left.slice(i), right.slice(j));
}
