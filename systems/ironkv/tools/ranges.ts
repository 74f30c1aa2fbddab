/** Formats a cluster's ranges and their load, as tables and as JSON. */

import { keyText } from '../../../src/define/tools/answer.js';
import { table } from '../../../src/define/tools/table.js';
import type { ClusterConfig } from '../../../src/operations/config/cluster-file.js';
import { groupNameOf } from '../../../src/spec/groups.js';
import * as kv from '../client/client.js';
import { withWholeTags } from '../client/rebalance.js';

/** A range, with the id of its host. */
export interface ShownRange {
  readonly lo: string;
  /** Null means unbounded. */
  readonly hi: string | null;
  readonly host: string;
  /** The requests in the last full period. */
  readonly requests: number;
  readonly keys: number;
  readonly bytes: number;
  /** The cut that comes closest to halving the load. */
  readonly split: string | null;
  /** Possible split points, each with the number of requests below it. */
  readonly cuts: readonly { readonly key: string; readonly below: number }[];
}

/** A move in progress. */
export interface ShownMove {
  readonly from: string;
  readonly to: string;
  /** The lowest key not yet sent, or null once all are sent. */
  readonly next: string | null;
  readonly hi: string | null;
  /** If false, the pieces already sent to the recipient are unavailable. */
  readonly recipientAnswers: boolean;
}

/** The ranges and moves that the hosts report. */
export interface ShownRanges {
  readonly ranges: readonly ShownRange[];
  readonly moves: readonly ShownMove[];
}

/** A bound as text; null means unbounded. */
export const boundText = (key: Uint8Array | null): string | null => (key === null ? null : keyText(key));

/** The id of the host with this index. */
export const hostId = ({ nodes }: ClusterConfig, host: number): string => nodes[host]?.id ?? String(host);

/** The configuration with one node per status, in order. It adds joined hosts that the file does not list. */
export const withHosts = (config: ClusterConfig, statuses: readonly kv.HostStatus[]): ClusterConfig => ({
  ...config,
  nodes: statuses.map(
    ({ address }) =>
      config.nodes.find((node) => node.address === address) ?? { id: groupNameOf(address) ?? address, address },
  ),
});

/** The ranges of the hosts that answered, ascending, and their moves. */
export const kvRanges = (config: ClusterConfig, statuses: readonly kv.HostStatus[]): ShownRanges => {
  const owned = statuses.flatMap(({ answer }, host) =>
    (answer?.ranges ?? []).flatMap(({ lo, hi, load }) =>
      load === null ? [] : [{ lo, hi, host, load: { ...load, cuts: withWholeTags({ lo, cuts: load.cuts }).cuts } }],
    ),
  );
  owned.sort((a, b) => Buffer.compare(a.lo, b.lo));
  return {
    ranges: owned.map(({ lo, hi, host, load: { cuts, ...counts } }) => ({
      lo: keyText(lo),
      hi: boundText(hi),
      host: hostId(config, host),
      ...counts,
      split: boundText(kv.middleCut(counts.requests, cuts)?.key ?? null),
      cuts: cuts.map(({ key, below }) => ({ key: keyText(key), below })),
    })),
    moves: kv.movesUnderWay(statuses).map(({ from, recipient, next, hi, recipientAnswers }) => ({
      ...{ from: hostId(config, from), to: hostId(config, recipient) },
      ...{ next: boundText(next), hi: boundText(hi), recipientAnswers },
    })),
  };
};

/** Bounds as tables show them. */
export const shownBounds = (lo: string, hi: string | null): readonly [string, string] => [
  lo === '' ? '(first)' : lo,
  hi === null ? '(end)' : hi,
];

/** Formats the ranges and moves as tables. */
export const shownKvRanges = ({ ranges, moves }: ShownRanges): string => {
  const rows = ranges.map(({ lo, hi, host, requests, keys, bytes, split, cuts }) => [
    ...shownBounds(lo, hi),
    ...[host, String(requests), String(keys), String(bytes), split ?? ''],
    split === null ? '' : String(cuts.find(({ key }) => key === split)?.below),
  ]);
  const first = table(['from', 'to', 'owner', 'requests', 'keys', 'bytes', 'split', 'below split'], rows);
  if (moves.length === 0) return first;
  const under = moves.map(({ from, to, next, hi, recipientAnswers }) => {
    const left = next === null ? ['all keys sent', ''] : shownBounds(next, hi);
    return [from, to, ...left, recipientAnswers ? '' : `${to} does not answer: the keys sent to it are unavailable`];
  });
  return `${first}\n${table(['moving from', 'to', 'remaining from key', 'to key', ''], under)}`;
};
