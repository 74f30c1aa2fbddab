/** Measures a host's ranges for one page of a size report (README.md, "Size reports"). */
import { bytesOfKey } from '../shared/commands.js';
import { type Cut, type Load, wireMax } from '../shared/messages.js';
import { partShare } from '../shared/size-report.js';
import { boundAfter, boundBefore } from '../shared/tags.js';
import type { OrderedTable } from './ordered-table.js';

// Not simulated in this file: only tools request size reports.

/** Where the part that begins at `start` ends, or `undefined` if it has all remaining keys. */
const endOfPart = (table: OrderedTable, start: string): string | undefined => {
  const key = table.keyBeyond(start, table.usedBytes * partShare);
  if (key === undefined) return undefined;
  if (boundBefore(key) > start) return boundBefore(key);
  // The first key or tag alone exceeds a part.
  const next = table.keyBeyond(boundAfter(key), 0);
  return next === undefined ? undefined : boundBefore(next);
};

/** Returns a function that measures the page's ranges, in ascending order. They share the first cuts above `from`. */
export const sizePage = (table: OrderedTable, from: string): ((lo: string, hi: string | null) => Load) => {
  let cutsLeft: number = wireMax.cuts;
  return (lo, hi) => {
    const cuts: Cut[] = [];
    let start = from > lo ? from : lo;
    for (let below = table.usedBytesIn(lo, start); cutsLeft > 0; cutsLeft--) {
      const end = endOfPart(table, start);
      if (end === undefined || (hi !== null && end >= hi)) break;
      below += table.usedBytesIn(start, end);
      cuts.push({ key: bytesOfKey(end), below });
      start = end;
    }
    return { requests: table.usedBytesIn(lo, hi), ...table.weigh(lo, hi), cuts };
  };
};
