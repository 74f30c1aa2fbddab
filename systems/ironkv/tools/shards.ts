/** IronKV's ranges, their owners and the moves between hosts, for the dashboard. */
import { E } from '../../../src/spec/prelude.js';
import { UsageError } from '../../../src/system/define/tools/outcome.js';
import type { ShardsTool } from '../../../src/system/define/tools/shards.js';
import type { RangeView } from '../../../src/system/define/tools/shards-view.js';
import { openClientTransport } from '../client/port.js';
import { statusOver } from '../client/status.js';
import { clientOptionsFor } from './client-options.js';
import { kvRanges, type ShownRange, withHosts } from './ranges.js';

const unowned = (lo: string, hi: string | null): RangeView => ({ lo, hi, owner: null, requests: 0, keys: 0, bytes: 0 });

/** The owned ranges, and a range without an owner in each gap between them. */
const withGaps = (owned: readonly ShownRange[]): readonly RangeView[] => {
  const ranges: RangeView[] = [];
  let covered: string | null = '';
  for (const { lo, hi, host, requests, keys, bytes } of owned) {
    if (covered !== null && covered < lo) ranges.push(unowned(covered, lo));
    ranges.push({ lo, hi, owner: host, requests, keys, bytes });
    // Hosts answer at different moments, so two of them may list a range that has just moved.
    if (covered !== null && (hi === null || hi > covered)) covered = hi;
  }
  return covered === null ? ranges : [...ranges, unowned(covered, null)];
};

/** Polls the ranges and moves. It keeps one socket open, so that an encrypted cluster needs no handshake per poll. */
export const shards: ShardsTool = async ({ config }) => {
  const options = clientOptionsFor(config);
  const opened = await openClientTransport(options);
  if (E.isLeft(opened)) throw new UsageError(`Cannot open a client socket: ${opened.left}.`);
  return {
    read: async (timeoutMs) => {
      const statuses = await statusOver(opened.right, options.hosts, timeoutMs);
      const { ranges, moves } = kvRanges(withHosts(config, statuses), statuses);
      return { ranges: withGaps(ranges), moves: moves.map(({ from, to, next, hi }) => ({ from, to, next, hi })) };
    },
    close: () => opened.right.close(),
  };
};
