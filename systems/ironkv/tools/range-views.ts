/** Every range of keys with its owner, also while that owner is silent or the range moves. Pure. */

import { keyText } from '../../../src/define/tools/answer.js';
import type { RangeView, ShardsView } from '../../../src/define/tools/shards-view.js';
import { coverageOf, movesUnderWay, movingSpans, silentHosts } from '../client/coverage.js';
import type { HostStatus } from '../client/status.js';
import { bytesOfKey, textOfKey } from '../shared/commands.js';
import { boundText } from './ranges.js';

/** Bounds are key texts, which sort like the keys. The texts for people do not. */
interface Span {
  readonly lo: string;
  readonly hi: string | null;
}

type Range = RangeView & Span;

const spanOf = ({ lo, hi }: { readonly lo: Uint8Array; readonly hi: Uint8Array | null }): Span => ({
  lo: textOfKey(lo),
  hi: hi && textOfKey(hi),
});

const has = ({ lo, hi }: Span, key: string): boolean => lo <= key && (hi === null || key < hi);

/** The parts of the key space that none of `owned`, which is ascending, covers. */
const gapsIn = (owned: readonly Span[]): readonly Span[] => {
  const gaps: Span[] = [];
  let covered: string | null = '';
  for (const { lo, hi } of owned) {
    if (covered !== null && covered < lo) gaps.push({ lo: covered, hi: lo });
    // Hosts answer at different moments, so two of them may list a range that has just moved.
    if (covered !== null && (hi === null || hi > covered)) covered = hi;
  }
  return covered === null ? gaps : [...gaps, { lo: covered, hi: null }];
};

/** `gap` in as few ranges as have different descriptions. `bounds` are the keys at which a description may change. */
const described = (
  gap: Span,
  bounds: readonly string[],
  describe: (key: string) => Partial<Range>,
): readonly Range[] => {
  const starts = [gap.lo, ...new Set(bounds.filter((key) => key > gap.lo && has(gap, key)).sort())]
    .map((lo) => ({ lo, facts: describe(lo) }))
    .filter(({ facts }, i, all) => JSON.stringify(facts) !== JSON.stringify(all[i - 1]?.facts));
  const blank = { owner: null, requests: 0, keys: 0, bytes: 0 };
  return starts.map(({ lo, facts }, i) => ({ ...blank, lo, hi: starts[i + 1]?.lo ?? gap.hi, ...facts }));
};

const byStart = (a: Span, b: Span): number => Number(a.lo > b.lo) - Number(a.lo < b.lo);

/** Remembers the owners from one poll to the next. */
export class RangeViews {
  #before: readonly Range[] = [];

  /** `looks` are the rounds of one poll. `nameOf` names a host by its index in the last of them. */
  after(looks: readonly (readonly HostStatus[])[], nameOf: (host: number) => string): ShardsView {
    const statuses = looks.at(-1) ?? [];
    const { unserved, contested } = coverageOf(looks);
    const moving = movingSpans(statuses);
    const moveAt = (key: string): RangeView['move'] => {
      const move = moving.find((span) => has(span, key));
      return move && { from: nameOf(move.from), to: nameOf(move.recipient) };
    };
    const entries = statuses.flatMap(({ answer }, by) =>
      (answer?.ranges ?? []).map((range) => ({ ...spanOf(range), by, host: range.host, load: range.load })),
    );
    const owned = entries.flatMap(({ lo, hi, by, load }): readonly Range[] => {
      if (load === null) return [];
      const span = moving.find((one) => one.from === by && (has(one, lo) || has({ lo, hi }, one.lo)));
      const move = span && { from: nameOf(by), to: nameOf(span.recipient) };
      return [
        {
          lo,
          hi,
          owner: nameOf(by),
          requests: load.requests,
          keys: load.keys,
          bytes: load.bytes,
          ...(move && { move }),
        },
      ];
    });
    const silent = silentHosts(statuses).map(nameOf);
    const lost = unserved.map(spanOf);
    const describe = (key: string): Partial<Range> => {
      const { owner, lastOwner } = this.#before.find((range) => has(range, key)) ?? {};
      // The maps of the other hosts lead to the owner, but perhaps through an earlier one.
      const mapped = entries.filter((entry) => has(entry, key)).map(({ host }) => nameOf(host));
      const candidates = [moveAt(key)?.to, owner ?? lastOwner, ...mapped].filter((name) => name !== undefined);
      if (lost.some((span) => has(span, key))) return { lastOwner: candidates.find((name) => silent.includes(name)) };
      // Without a move, the keys have changed hands between the answers of the two hosts.
      return moveAt(key) === undefined ? { owner: candidates[0] ?? null } : { move: moveAt(key) };
    };
    const bounds = [...entries, ...this.#before, ...moving, ...lost].flatMap(({ lo, hi }) => [lo, hi ?? lo]);
    const gaps = gapsIn(owned.toSorted(byStart)).flatMap((gap) => described(gap, bounds, describe));
    this.#before = [...owned, ...gaps].sort(byStart);
    const shown = (key: string): string => keyText(bytesOfKey(key));
    return {
      ranges: this.#before.map((range) => ({ ...range, lo: shown(range.lo), hi: range.hi && shown(range.hi) })),
      moves: movesUnderWay(statuses).map(({ from, recipient, next, hi }) => ({
        from: nameOf(from),
        to: nameOf(recipient),
        next: boundText(next),
        hi: boundText(hi),
      })),
      rivals: [...new Set(contested.flatMap(({ hosts }) => hosts))].map(nameOf),
    };
  }
}
