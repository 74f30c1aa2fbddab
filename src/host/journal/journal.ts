/**
 * A node's ghost journal: the bytes that its latest steps received and sent (IronFleet, SOSP 2015, section 3.4). It
 * never influences a step. Its records feed the judge and violation traces.
 */
import type { StepRecord } from '../step/step-io.js';

/** The total size of a step's messages, as an estimate of its memory cost. A broadcast counts once per target. */
export const bytesOfStep = ({ events }: StepRecord<unknown>): number => {
  let bytes = 0;
  for (const event of events) if ('bytes' in event) bytes += event.bytes.length;
  return bytes;
};

/** A sliding window with one item per step, bounded by count and by bytes. */
export class StepWindow<T> {
  // Parallel arrays avoid a wrapper object per item. The first wrappers would survive, so V8 would allocate all later
  // ones in the old generation. Each dropped wrapper would then keep its item alive until the next full garbage
  // collection.
  readonly #items: T[] = [];
  readonly #bytesOfItems: number[] = [];
  readonly #stepsMax: number;
  readonly #bytesMax: number;
  #bytes = 0;

  /** Keeps the last `stepsMax` items, or fewer if they exceed `bytesMax` bytes. Always keeps the newest item. */
  constructor(stepsMax: number, bytesMax = Infinity) {
    if (!Number.isSafeInteger(stepsMax) || stepsMax < 1)
      throw new RangeError('a journal window must keep at least one step');
    this.#stepsMax = stepsMax;
    this.#bytesMax = bytesMax;
  }

  get size(): number {
    return this.#items.length;
  }

  /** Adds `item`, whose step has `bytes` bytes, and evicts the oldest items if the window is full. */
  append(item: T, bytes: number): void {
    this.#items.push(item);
    this.#bytesOfItems.push(0);
    this.enlargeNewest(bytes);
  }

  /** Counts `bytes` more for the newest item, and evicts the oldest items if the window is full. */
  enlargeNewest(bytes: number): void {
    this.#bytesOfItems.push((this.#bytesOfItems.pop() ?? 0) + bytes);
    this.#bytes += bytes;
    while (this.#items.length > this.#stepsMax || (this.#bytes > this.#bytesMax && this.#items.length > 1)) {
      this.#items.shift();
      this.#bytes -= this.#bytesOfItems.shift() ?? 0;
    }
  }

  /** The item at position `count` from the end. The newest is 1. */
  last(count: number): T | undefined {
    return this.#items.at(-count);
  }

  /** A new array of the retained items, oldest first. */
  all(): readonly T[] {
    return this.#items.slice();
  }
}

/** The last steps of a node. */
export class Journal<W> {
  readonly #steps: StepWindow<StepRecord<W>>;
  #appended = 0;

  /** Keeps the last `stepsMax` steps, or fewer if they exceed `bytesMax` bytes. */
  constructor(stepsMax: number, bytesMax?: number) {
    this.#steps = new StepWindow(stepsMax, bytesMax);
  }

  /** The number of steps appended since the node started, including evicted ones. */
  get appended(): number {
    return this.#appended;
  }

  /** Adds `record`, which must not change afterwards, and evicts the oldest steps if the window is full. */
  append(record: StepRecord<W>): void {
    this.#steps.append(record, bytesOfStep(record));
    this.#appended++;
  }

  /** The kept steps, oldest first: a copy of the window, sharing the records. */
  window(): readonly StepRecord<W>[] {
    return this.#steps.all();
  }
}
