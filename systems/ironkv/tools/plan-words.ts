/** Formats the rebalancer's measurements and plans, as text and as JSON. */

import { keyText } from '../../../src/define/tools/answer.js';
import { table } from '../../../src/define/tools/table.js';
import { byteWords, quotaWords } from '../../../src/tools/status/byte-words.js';
import { type Observation, requestsIn, spanOf } from '../client/balance/by-load.js';
import { contains, type Move, type Owner, type Span, sumOf } from '../client/balance/owners.js';
import type { Survey } from '../client/balance/surveyor.js';
import { bytesOfKey } from '../shared/commands.js';
import { shownBounds } from './ranges.js';

const shownSpan = ({ lo, hi }: Span): Span => ({ lo: keyText(bytesOfKey(lo)), hi: hi && keyText(bytesOfKey(hi)) });

/** An entry of the JSON field `hosts`. */
export const shownOwner = ({ host, name, isMeasured, usedBytes, limitBytes }: Owner, load: Observation) => {
  const own = load.filter((range) => range.host === host);
  const [requests, keys] = [Math.round(sumOf(own, (r) => r.requests)), sumOf(own, (r) => r.keys)];
  return { id: name, ranges: own.length, requests, keys, quota: isMeasured ? { usedBytes, limitBytes } : undefined };
};

/** An entry of the JSON field `proposals`. */
export const shownMove = (move: Move, load: Observation) => ({
  ...shownSpan(move),
  from: move.from.name,
  to: move.to.name,
  requests: Math.round(requestsIn(load, move)),
  isPart: !load.some((range) => contains(move, spanOf(range))),
  bytes: move.bytes,
  reason: move.reason,
});

export const ownerTable = (owners: readonly ReturnType<typeof shownOwner>[]): string =>
  table(
    ['host', 'ranges', 'requests', 'keys', 'quota'],
    owners.map(({ id, ranges, requests, keys, quota }) => [
      id,
      ...[ranges, requests, keys].map(String),
      quota ? quotaWords(quota) : '',
    ]),
  );

export const moveTable = (moves: readonly ReturnType<typeof shownMove>[]): string =>
  table(
    ['from key', 'to key', 'from host', 'to host', 'requests', 'size', 'reason'],
    moves.map((m) => [...shownBounds(m.lo, m.hi), m.from, m.to, String(m.requests), byteWords(m.bytes), m.reason]),
  );

/** A completed move, for the log of `--watch`. */
export const movedLine = (move: Move): string => {
  const { lo, hi } = shownSpan(move);
  return `Moved ${byteWords(move.bytes)} from ${move.from.name} to ${move.to.name} for ${move.reason}: ${shownBounds(lo, hi).join(' to ')}`;
};

/** What a plan cannot take into account. Each text lacks its final period. */
export const gapsIn = ({ owners, silent }: Survey): readonly string[] => {
  const unreported = owners.filter(({ reportsSizes }) => !reportsSizes).map(({ name }) => name);
  return [
    ...(silent.length === 0 ? [] : [`the plan leaves out ${silent.join(', ')}, which did not answer`]),
    ...(unreported.length === 0
      ? []
      : [`only load is balanced on ${unreported.join(', ')}, because only the host code reports sizes`]),
  ];
};
