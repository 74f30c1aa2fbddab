/** A server's registers and trim watermarks. Both implementations keep them in the same form. */
import { keysPerSegment, ownerKeyOf, segmentOfKey, spaceOf } from '../shared/addresses.js';
import { watchersMax } from '../shared/configuration.js';
import type { Asker } from '../shared/messages.js';
import type { Cell, Store } from './state.js';

export const emptyCell: Cell = { promised: 0, voted: 0, value: null, watchers: [] };

export const isTrimmed = (watermarks: readonly number[], segment: number): boolean =>
  watermarks.some((watermark) => segment <= watermark && spaceOf(segment) === spaceOf(watermark));

/** The watermarks after a trim through `segment`. */
export const raised = (watermarks: readonly number[], segment: number): readonly number[] =>
  isTrimmed(watermarks, segment)
    ? watermarks
    : [...watermarks.filter((watermark) => spaceOf(watermark) !== spaceOf(segment)), segment].sort((a, b) => a - b);

export const cellAt = (store: Store, key: number): Cell => store.cells.get(key) ?? emptyCell;

export const withCell = ({ cells, segments, watermarks }: Store, key: number, cell: Cell): Store => {
  const segment = segmentOfKey(key);
  return {
    cells: cells.set(key, cell),
    segments: segments.has(segment) ? segments : segments.set(segment, 0),
    watermarks,
  };
};

/** The store in which `asker` waits for a register. */
export const watched = (store: Store, key: number, asker: Asker): Store => {
  const cell = cellAt(store, key);
  if (cell.watchers.some(({ library, nonce }) => library === asker.library && nonce === asker.nonce)) return store;
  return withCell(store, key, { ...cell, watchers: [...cell.watchers, asker].slice(-watchersMax) });
};

/** The store without `segment` and the lower segments of its space. */
export const trimmedThrough = (store: Store, segment: number): Store => {
  const watermarks = raised(store.watermarks, segment);
  if (watermarks === store.watermarks) return store;
  const dropped = [...store.segments.keys()].filter((other) => isTrimmed(watermarks, other));
  const cells = store.cells.withMutations((draft) => {
    for (const other of dropped) for (let i = 0; i < keysPerSegment; i++) draft.delete(ownerKeyOf(other) + i);
  });
  return { cells, segments: dropped.reduce((left, other) => left.delete(other), store.segments), watermarks };
};
