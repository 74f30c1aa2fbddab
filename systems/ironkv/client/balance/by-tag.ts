/** Plans the moves that join the tags which several owners share, as after a cancelled move. */
import { boundAfter, splitTagsOf } from '../../shared/tags.js';
import { freeOf, type Move, type Owner, overlap, type Part, roomOf, sumOf } from './owners.js';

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

/** Each tag goes to the owner with room that needs the fewest bytes. A tag with a silent owner has to wait. */
export const planByTag = (
  owners: readonly Owner[],
): { readonly moves: readonly Move[]; readonly unjoined: readonly UnjoinedTag[] } => {
  const starts = owners.flatMap(({ host, parts }) => parts.map(({ lo }) => ({ lo, host })));
  const moves: Move[] = [];
  const unjoined: UnjoinedTag[] = [];
  for (const prefix of splitTagsOf(starts.sort((a, b) => (a.lo < b.lo ? -1 : 1)))) {
    const fragments = fragmentsOf(owners, prefix);
    const hasGap = fragments.some(({ lo }, i) => lo !== (fragments[i - 1]?.hi ?? prefix));
    if (hasGap || fragments.at(-1)?.hi !== boundAfter(prefix)) continue;
    const neededBy = (to: Owner): number => sumOf(fragments, ({ from, bytes }) => (from === to ? 0 : bytes));
    const plannedFor = (to: Owner): number => sumOf(moves, (move) => (move.to === to ? move.bytes : 0));
    const candidates = owners.toSorted((a, b) => neededBy(a) - neededBy(b));
    const within = (room: typeof roomOf): Owner | undefined =>
      candidates.find((owner) => plannedFor(owner) + neededBy(owner) <= room(owner));
    const to = within(roomOf) ?? within(freeOf);
    if (to !== undefined)
      moves.push(...fragments.filter(({ from }) => from !== to).map((one): Move => ({ ...one, to, reason: 'tag' })));
    else {
      const holders = [...new Set(fragments.map(({ from }) => from))];
      unjoined.push({ prefix, owners: holders, bytes: sumOf(fragments, ({ bytes }) => bytes) });
    }
  }
  return { moves, unjoined };
};
