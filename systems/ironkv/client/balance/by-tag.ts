/** Plans the moves that join the tags which several owners share, as after a cancelled move. */
import { boundAfter, splitTagsOf, tagAround } from '../../shared/tags.js';
import { type Move, type Owner, overlap, type Part, roomOf, type Span, sumOf } from './owners.js';

/** A tag for which no owner has room. `bytes` is an upper bound. */
export interface UnjoinedTag {
  readonly prefix: string;
  readonly owners: readonly Owner[];
  readonly bytes: number;
}

type Fragment = Part & { readonly from: Owner };

/** The tag's keys by owner, ascending. A part may also hold other keys, so each size is an upper bound. */
const fragmentsOf = (owners: readonly Owner[], prefix: string): readonly Fragment[] => {
  const end = boundAfter(prefix);
  return owners
    .flatMap((from) =>
      from.parts
        .filter((part) => overlap(part, { lo: prefix, hi: end }))
        .map(({ lo, hi, bytes }) => ({
          from,
          bytes,
          lo: lo > prefix ? lo : prefix,
          hi: hi !== null && hi < end ? hi : end,
        })),
    )
    .sort((a, b) => (a.lo < b.lo ? -1 : 1));
};

const startsOf = (owners: readonly Owner[]): readonly { readonly lo: string; readonly host: number }[] =>
  owners.flatMap(({ host, parts }) => parts.map(({ lo }) => ({ lo, host }))).sort((a, b) => (a.lo < b.lo ? -1 : 1));

/**
 * Tells a watcher which split tags its own failed moves have cut. The hosts do not record who made a bound, so any
 * other one may be an operator's, which an unattended process must not undo.
 */
export class OwnCuts {
  #failed: readonly Span[] = [];

  /** Notes a move that was ordered, but did not complete. */
  add({ lo, hi }: Span): void {
    if (!this.#failed.some((span) => span.lo === lo && span.hi === hi)) this.#failed = [...this.#failed, { lo, hi }];
  }

  /** The split tags, by prefix. If `isComplete`, no owner is missing, so the moves that left no cut are dropped. */
  splitTagsAmong(owners: readonly Owner[], isComplete: boolean): Record<'own' | 'foreign', readonly string[]> {
    const starts = startsOf(owners);
    const bounds = starts.filter(({ host }, i) => host !== starts[i - 1]?.host).map(({ lo }) => lo);
    const cutBy = ({ lo, hi }: Span): readonly string[] =>
      bounds.flatMap((bound) => (lo < bound && (hi === null || bound < hi) ? (tagAround(bound) ?? []) : []));
    if (isComplete) this.#failed = this.#failed.filter((span) => cutBy(span).length > 0);
    const own = new Set(this.#failed.flatMap(cutBy));
    return { own: [...own], foreign: isComplete ? splitTagsOf(starts).filter((prefix) => !own.has(prefix)) : [] };
  }
}

/** Each tag goes to the owner with room that needs the fewest bytes. A tag with a silent owner has to wait. */
export const planByTag = (
  owners: readonly Owner[],
  prefixes: readonly string[] = splitTagsOf(startsOf(owners)),
): { readonly moves: readonly Move[]; readonly unjoined: readonly UnjoinedTag[] } => {
  const moves: Move[] = [];
  const unjoined: UnjoinedTag[] = [];
  for (const prefix of prefixes) {
    const fragments = fragmentsOf(owners, prefix);
    const hasGap = fragments.some(({ lo }, i) => lo !== (fragments[i - 1]?.hi ?? prefix));
    if (hasGap || fragments.at(-1)?.hi !== boundAfter(prefix)) continue;
    const neededBy = (to: Owner): number => sumOf(fragments, ({ from, bytes }) => (from === to ? 0 : bytes));
    const plannedFor = (to: Owner): number => sumOf(moves, (move) => (move.to === to ? move.bytes : 0));
    const candidates = owners.toSorted((a, b) => neededBy(a) - neededBy(b));
    const to = candidates.find((owner) => plannedFor(owner) + neededBy(owner) <= roomOf(owner));
    if (to !== undefined)
      moves.push(...fragments.filter(({ from }) => from !== to).map((one): Move => ({ ...one, to, reason: 'tag' })));
    else {
      const holders = [...new Set(fragments.map(({ from }) => from))];
      unjoined.push({ prefix, owners: holders, bytes: sumOf(fragments, ({ bytes }) => bytes) });
    }
  }
  return { moves, unjoined };
};
