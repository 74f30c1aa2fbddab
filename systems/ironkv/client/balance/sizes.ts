/** Fetches the hosts' size reports (README.md, "Size reports"). */
import { randomInt } from 'node:crypto';
import type { Transport } from '../../../../src/network/transport.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import { textOfKey } from '../../shared/commands.js';
import { type Cut, type KvMessage, type Message, wireMax } from '../../shared/messages.js';
import { sizeNonces } from '../../shared/size-report.js';
import { askPage } from '../status.js';
import { spanOf } from './by-load.js';
import type { Part, Span } from './owners.js';

type Page = Message<'status'>;

/** Requests one page from each target. A host without size reports replies with an ordinary status. */
export const askSizes = async (
  transport: Transport<KvMessage>,
  targets: readonly EndPoint[],
  timeoutMs: number,
  from: Uint8Array = new Uint8Array(),
): Promise<ReadonlyMap<EndPoint, Page>> =>
  targets.length === 0
    ? new Map()
    : askPage(transport, targets, from, timeoutMs, sizeNonces.first + randomInt(sizeNonces.count));

/** Where the following page starts, or null after the last page. */
export const nextPageAt = ({ ranges, next }: Page): Uint8Array | null => {
  const cuts = ranges.flatMap(({ load }) => load?.cuts ?? []);
  return cuts[wireMax.cuts - 1]?.key ?? next;
};

/** Joins the pages of one report. Writes between two pages make the part at their border inexact. */
export const partsIn = (pages: readonly Page[]): readonly Part[] => {
  const ranges = new Map<string, Span & { readonly bytes: number; readonly cuts: readonly Cut[] }>();
  for (const { load, ...range } of pages.flatMap((page) => page.ranges)) {
    if (load === null) continue;
    const span = spanOf(range);
    ranges.set(span.lo, { ...span, bytes: load.requests, cuts: [...(ranges.get(span.lo)?.cuts ?? []), ...load.cuts] });
  }
  return [...ranges.values()].flatMap(({ lo, hi, bytes, cuts }) => {
    const starts = [{ key: lo, below: 0 }, ...cuts.map(({ key, below }) => ({ key: textOfKey(key), below }))];
    return starts.map((start, i) => {
      const end = starts[i + 1] ?? { key: hi, below: bytes };
      return { lo: start.key, hi: end.key, bytes: Math.max(0, end.below - start.below) };
    });
  });
};
