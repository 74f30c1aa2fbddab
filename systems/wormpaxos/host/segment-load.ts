/**
 * Counts the bytes of batches in a segment, so that a replica can end a large one early (README.md, "Padding"). It is
 * not protocol state: the protocol lets a replica pad at any time.
 */
import { type Parameters, type Slot, segmentAt } from '../shared.js';

export class SegmentLoad {
  readonly #parameters: Parameters;
  /** The segment of the last batch that this process has executed, and its count of that segment. */
  #segment = -1;
  #batches = 0;
  #bytes = 0;
  /** It only grows within a segment, so that padding does not dilute it. */
  #estimatedBytes = 0;

  constructor(parameters: Parameters) {
    this.#parameters = parameters;
  }

  executed(opn: number, batch: Uint8Array): void {
    const segment = segmentAt(opn, this.#parameters);
    if (segment !== this.#segment) {
      this.#segment = segment;
      this.#batches = 0;
      this.#bytes = 0;
      this.#estimatedBytes = 0;
    }
    this.#batches++;
    this.#bytes += batch.length;
    // A restart or a state transfer hides earlier batches. As empty ones, they would let a segment grow without bound.
    const positions = (opn % this.#parameters.segmentBatches) + 1;
    this.#estimatedBytes = Math.max(this.#estimatedBytes, (this.#bytes / this.#batches) * positions);
  }

  /** Whether the segment of `opn` has reached `segmentBytesMax`. `slots` are the positions that are not executed. */
  isFull(opn: number, slots: ReadonlyMap<number, Slot>): boolean {
    const segment = segmentAt(opn, this.#parameters);
    let bytes = segment === this.#segment ? this.#estimatedBytes : 0;
    for (const [at, { batch }] of slots) if (segmentAt(at, this.#parameters) === segment) bytes += batch.length;
    return bytes >= this.#parameters.segmentBytesMax;
  }
}
