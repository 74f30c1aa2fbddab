/** A server's registers. */
import type { EndPoint } from '../../../src/host/index.js';
import { ownerKeyOf, segmentOfKey } from '../shared/addresses.js';
import { watchersMax } from '../shared/configuration.js';
import type { Asker } from '../shared/messages.js';
import type { Context } from './context.js';
import { Watermarks } from './watermarks.js';

export interface HostCell {
  promised: number;
  voted: number;
  value: Uint8Array | null;
  watchers: readonly Asker[];
}

/** Most registers never have a listener, so they share this list. */
export const noWatchers: readonly Asker[] = [];

export class RegisterStore {
  readonly cells = new Map<number, HostCell>();
  /** Each segment in use, and the ballot promised for its data registers. */
  readonly segments = new Map<number, number>();
  readonly watermarks = new Watermarks();
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  /** The cell of `key`, created if need be, and declared as changed. */
  edit(key: number): HostCell {
    this.#context.io.touch('cells', key);
    let cell = this.cells.get(key);
    if (cell === undefined) {
      cell = { promised: 0, voted: 0, value: null, watchers: noWatchers };
      this.cells.set(key, cell);
      if (!this.segments.has(segmentOfKey(key))) this.promiseSegment(segmentOfKey(key), 0);
    }
    return cell;
  }

  promiseSegment(segment: number, ballot: number): void {
    this.segments.set(segment, ballot);
    this.#context.io.touch('segments', segment);
  }

  watch(key: number, library: EndPoint, nonce: number): void {
    const cell = this.edit(key);
    if (cell.watchers.some((watcher) => watcher.nonce === nonce && watcher.library === library)) return;
    const kept = cell.watchers.length < watchersMax ? cell.watchers : cell.watchers.slice(1);
    cell.watchers = [...kept, { library, nonce }];
  }

  /** Frees `through` and the lower segments of its space. */
  trim(through: number): void {
    if (!this.watermarks.raise(through)) return;
    const { io } = this.#context;
    io.touch('watermarks');
    for (const segment of this.segments.keys()) {
      if (!this.watermarks.covers(segment)) continue;
      this.segments.delete(segment);
      io.touch('segments', segment);
      const end = ownerKeyOf(segment + 1);
      for (let key = ownerKeyOf(segment); key < end; key++) if (this.cells.delete(key)) io.touch('cells', key);
    }
  }
}
