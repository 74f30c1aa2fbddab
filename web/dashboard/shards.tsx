/** The key ranges of a sharded system, with their owners, their load and the moves in progress. */
import type { VNode } from 'preact';
import type { RangeView, ShardsView } from '../../src/define/tools/shards-view.js';
import { bytes, count } from './format.js';

const colors = 6;

/** A range keeps its owner's name while that owner is silent. */
const nameOf = ({ owner, lastOwner, move }: RangeView): string | undefined => owner ?? lastOwner ?? move?.to;

const ownerWords = (range: RangeView): string => {
  const { move, isUnavailable } = range;
  const words = move === undefined ? nameOf(range) : `Moving from ${move.from} to ${move.to}`;
  if (isUnavailable) return words === undefined ? 'unavailable' : `${words} (unavailable)`;
  return words ?? 'Moving';
};

export const Shards = ({
  shards: { ranges, moves },
  owners,
}: {
  readonly shards: ShardsView;
  /** All nodes or groups, in a fixed order, so that each keeps its color. */
  readonly owners: readonly string[];
}): VNode => {
  const requests = ranges.reduce((sum, range) => sum + range.requests, 0);
  const colorOf = (range: RangeView): string =>
    range.isUnavailable ? 'unowned' : `owner-${Math.max(0, owners.indexOf(nameOf(range) ?? '')) % colors}`;
  return (
    <section class="card shards" aria-label="Key ranges">
      <h2>Key ranges</h2>
      <div class="key-space" aria-hidden="true">
        {ranges.map((range, i) => (
          <span key={i} class={colorOf(range)} style={{ flexGrow: range.keys + 1 }}>
            {nameOf(range) ?? '?'}
          </span>
        ))}
      </div>
      {moves.map(({ from, to, next, hi }, i) => (
        <p key={i} class="banner info">
          {from} is moving keys to {to}.{' '}
          {next === null ? 'All are sent.' : `Those from "${next}" to ${hi === null ? 'the end' : `"${hi}"`} remain.`}
        </p>
      ))}
      <table>
        <thead>
          <tr>
            {['Range', 'Owner', 'Load', 'Keys', 'Size'].map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {ranges.map((range, i) => (
            <tr key={i}>
              <td>
                {range.lo === '' ? 'start' : <code>{range.lo}</code>} →{' '}
                {range.hi === null ? 'end' : <code>{range.hi}</code>}
              </td>
              <td class={range.isUnavailable && 'failed'}>{ownerWords(range)}</td>
              <td>
                {requests === 0 || range.owner === null ? '–' : `${Math.round((100 * range.requests) / requests)} %`}
              </td>
              <td>{count(range.owner === null ? undefined : range.keys)}</td>
              <td>{bytes(range.owner === null ? undefined : range.bytes)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
};
