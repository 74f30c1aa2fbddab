/** Plans the moves that empty a leaving owner. */
import { fillOf, freeOf, type Move, type Owner, type Part, roomOf, sumOf } from './owners.js';

/** How far a recipient may exceed the overall fill in order to keep a range in one piece. */
const slack = 0.03;

/** Picks a part's recipient among those with room. `previous` received the adjacent part below, if there is one. */
type Choice = (part: Part, fitting: readonly Owner[], previous: Owner | undefined) => Owner | undefined;

const assigned = (
  from: Owner,
  parts: readonly Part[],
  others: readonly Owner[],
  choose: Choice,
  room: typeof roomOf,
): Move[] | undefined => {
  const current = new Map(others.map((owner) => [owner.host, owner]));
  const moves: Move[] = [];
  for (const part of parts) {
    const fitting = [...current.values()].filter((owner) => part.bytes <= room(owner));
    const last = moves.at(-1);
    const previous = last?.hi === part.lo ? fitting.find(({ host }) => host === last.to.host) : undefined;
    const to = choose(part, fitting, previous);
    if (to === undefined) return undefined;
    current.set(to.host, { ...to, usedBytes: to.usedBytes + part.bytes });
    moves.push({ ...part, from, to, reason: 'removal' });
  }
  return moves;
};

/** Joins adjacent parts that have the same recipient. */
const joined = (moves: readonly Move[]): readonly Move[] => {
  const runs: Move[] = [];
  for (const move of moves.toSorted((a, b) => (a.lo < b.lo ? -1 : 1))) {
    const last = runs.at(-1);
    if (last?.hi !== move.lo || last.to.host !== move.to.host) runs.push(move);
    else runs[runs.length - 1] = { ...last, hi: move.hi, bytes: last.bytes + move.bytes };
  }
  return runs;
};

/**
 * Spreads the leaver's ranges evenly and in few pieces. If that leaves no room for a large part, packs the parts by
 * best fit, largest first. Only if both fail do recipients exceed `fillMax`, so that a full owner can be replaced.
 * Returns `undefined` if the quotas leave no room either.
 */
export const planRemoval = (leaver: Owner, others: readonly Owner[]): readonly Move[] | undefined => {
  const level = sumOf([leaver, ...others], (o) => o.usedBytes) / sumOf(others, (o) => o.limitBytes);
  const evenly: Choice = ({ bytes }, fitting, previous) =>
    previous !== undefined && (bytes === 0 || fillOf(previous, bytes) <= level + slack)
      ? previous
      : fitting.toSorted((a, b) => fillOf(a, bytes) - fillOf(b, bytes) || a.usedBytes - b.usedBytes)[0];
  const largestFirst = leaver.parts.toSorted((a, b) => b.bytes - a.bytes);
  const within = (room: typeof roomOf): readonly Move[] | undefined => {
    const tightest: Choice = (_, fitting) => fitting.toSorted((a, b) => room(a) - room(b))[0];
    return (
      assigned(leaver, leaver.parts, others, evenly, room) ?? assigned(leaver, largestFirst, others, tightest, room)
    );
  };
  const moves = within(roomOf) ?? within(freeOf);
  return moves && joined(moves);
};
