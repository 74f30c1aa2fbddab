/**
 * The states that wait to be explored, first in, first out. When the heap fills, new blocks of states leave it. They go
 * to disk if the model has a codec. Otherwise they are dropped and computed again, because a generic copy would lose
 * classes and object identities on which the model's steps may depend.
 */
import { ModelFault, thrownWords } from '../fault.js';
import { heapShare } from '../heap.js';
import type { ActionValue, StateModel } from '../model.js';
import type { StateTable } from '../state-table.js';
import { Rebuilder } from './rebuilder.js';
import { type Extent, SpillFile } from './spill-file.js';

const blockStates = 256;

/**
 * The fractions of heap usage above which new blocks are written to disk (`spill`) or discarded (`drop`). The first is
 * lower, because reading a state back is cheaper than recomputing it.
 */
export const heapShares = { spill: 0.25, drop: 0.45 } as const;

/**
 * A batch of queued states, held in the heap (`states`) or on disk (`extent`). If both are absent, the states must be
 * recomputed from their IDs.
 */
interface Block<S> {
  readonly ids: ArrayLike<number>;
  readonly states?: readonly S[];
  readonly extent?: Extent;
}

/** The options of a search that concern its queue. */
export interface QueueOptions {
  readonly symmetry?: boolean;
  readonly queuedInHeapMax?: number | undefined;
  /** The fraction of its heap that this thread may count on, because all threads share the machine; 1 by default. */
  readonly heapScale?: number | undefined;
}

const byCodec = <T>(convert: () => T): T => {
  try {
    return convert();
  } catch (error) {
    throw new ModelFault('threw', `the model's codec threw ${thrownWords(error)}`);
  }
};

/** `trim` and `shift` throw a `SpillFailure` or a `ModelFault`. Call them only between the model's steps. */
export class StateQueue<S, A extends ActionValue> {
  length = 0;
  readonly #codec: StateModel<S, A>['codec'];
  readonly #table: StateTable;
  readonly #rebuilder: Rebuilder<S, A>;
  readonly #inHeapMax: number;
  readonly #heapScale: number;
  readonly #file = new SpillFile();
  /** The block that is being read, and the position in it. */
  #head: Block<S> = { ids: [] };
  #at = 0;
  readonly #blocks: Block<S>[] = [];
  /** The number of states that `#blocks` hold in the heap. */
  #inHeap = 0;
  #tail: { readonly ids: number[]; readonly states: S[] } = { ids: [], states: [] };

  constructor(model: StateModel<S, A>, table: StateTable, options: QueueOptions) {
    const { symmetry = false, queuedInHeapMax, heapScale = 1 } = options;
    this.#heapScale = heapScale;
    this.#codec = model.codec;
    this.#table = table;
    this.#rebuilder = new Rebuilder(model, table, symmetry);
    this.#inHeapMax = queuedInHeapMax ?? Number.POSITIVE_INFINITY;
  }

  push(id: number, state: S): void {
    this.#tail.ids.push(id);
    this.#tail.states.push(state);
    this.length++;
  }

  /** Adds states by their IDs. Each is computed again when its turn comes, which may be before that of older states. */
  pushIds(ids: Int32Array): void {
    this.length += ids.length;
    if (ids.length > 0) this.#blocks.push({ ids });
  }

  /** Fills an empty queue with the table's states from `from` up to `to` that are within the bounds. */
  restore(from: number, to: number): void {
    const ids = new Int32Array(to - from);
    let count = 0;
    for (let id = from; id < to; id++) if (this.#table.isInner(id)) ids[count++] = id;
    this.pushIds(ids.subarray(0, count));
  }

  /** Moves the newest states out of the heap, if there are enough of them and the heap is filling. */
  trim(): void {
    const { states } = this.#tail;
    if (states.length < blockStates && states.length <= this.#inHeapMax) return;
    const ids = Int32Array.from(this.#takeTail().ids);
    const codec = this.#codec;
    const shareMax = codec === undefined ? heapShares.drop : heapShares.spill;
    if (this.#inHeap + ids.length <= this.#inHeapMax && heapShare() < this.#heapScale * shareMax) {
      this.#inHeap += ids.length;
      this.#blocks.push({ ids, states });
    } else if (codec === undefined) this.#blocks.push({ ids });
    else this.#blocks.push({ ids, extent: this.#file.write(byCodec(() => codec.encode(states))) });
  }

  /** Removes the oldest state. The queue must not be empty. */
  shift(): { readonly id: number; readonly state: S } {
    const id = this.shiftId();
    const { states } = this.#head;
    return { id, state: states === undefined ? this.#rebuilder.stateOf(id) : (states[this.#at - 1] as S) };
  }

  /** Like `shift`, but it does not compute a state that has left the heap. */
  shiftId(): number {
    if (this.#at === this.#head.ids.length) {
      this.#head = this.#nextBlock();
      this.#at = 0;
    }
    this.length--;
    return this.#head.ids[this.#at++] as number;
  }

  /** Frees memory and disk space. The queue cannot be used afterwards. */
  close(): void {
    this.#blocks.length = 0;
    this.#file.close();
  }

  #takeTail(): Block<S> {
    const tail = this.#tail;
    this.#tail = { ids: [], states: [] };
    return tail;
  }

  #nextBlock(): Block<S> {
    const block = this.#blocks.shift();
    if (block === undefined) return this.#takeTail();
    this.#inHeap -= block.states?.length ?? 0;
    const codec = this.#codec;
    if (block.extent === undefined || codec === undefined) return block;
    const bytes = this.#file.take(block.extent);
    return { ids: block.ids, states: byCodec(() => codec.decode(bytes)) };
  }
}
