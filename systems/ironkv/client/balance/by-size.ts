/** Plans the moves that bring each owner's fill into the band around the cluster's (README.md, "What clients add"). */
import { afterMove, type Band, bandOf, fillOf, type Move, type Owner, type Part, roomOf } from './owners.js';

/** The length of a plan, after which the cluster is measured again. */
export const sizeMovesMax = 64;
/** The smallest difference in fill that justifies a move. */
const shiftMin = 0.01;
/** The share of its quota that a recipient is offered even if it is almost at the target. */
const offerMin = 0.03;
/** The cost of each bound that a move adds to the map, as a fraction of the bytes to shift. */
const cutPenalty = 0.2;

/** Grows with an owner's distance from the band. Every plan lowers the sum over the owners, so rebalancing ends. */
const strainOf = (owner: Owner, { low, high }: Band, addedBytes = 0): number => {
  const fill = fillOf(owner, addedBytes);
  return owner.limitBytes * Math.max(0, fill - high, low - fill) ** 2;
};

/** Every sequence of adjacent parts of `from`, with the number of bounds that its move to `to` adds to the map. */
function* runsOf({ parts }: Owner, to: Owner): Generator<Part & { readonly boundsAdded: number }> {
  const neighbors = new Set(to.parts.flatMap(({ lo, hi }) => [lo, hi]));
  const added = (bound: string | null, isCut: boolean): number => Number(isCut) - Number(neighbors.has(bound));
  for (const [first, { lo }] of parts.entries()) {
    for (let last = first, bytes = 0, continues = true; continues; last++) {
      const { hi, bytes: more } = parts[last] as Part;
      bytes += more;
      continues = parts[last + 1]?.lo === hi;
      yield { lo, hi, bytes, boundsAdded: added(lo, parts[first - 1]?.hi === lo) + added(hi, continues) };
    }
  }
}

const moveBetween = (from: Owner, to: Owner, band: Band): Move | undefined => {
  const offered = Math.max(band.target - fillOf(to), offerMin) * to.limitBytes;
  const wanted = Math.min(from.usedBytes - band.target * from.limitBytes, offered, roomOf(to));
  if (wanted < shiftMin * Math.min(from.limitBytes, to.limitBytes)) return undefined;
  const strain = strainOf(from, band) + strainOf(to, band);
  const helps = (bytes: number): boolean => {
    // Without the margin, a few writes could send a large tag back and forth between two owners.
    if (bytes === 0 || bytes > roomOf(to) || fillOf(to, bytes) > fillOf(from) - shiftMin) return false;
    const after = strainOf(from, band, -bytes) + strainOf(to, band, bytes);
    return after < strain || after === 0;
  };
  let best: { readonly run: Part; readonly cost: number } | undefined;
  for (const { boundsAdded, ...run } of runsOf(from, to)) {
    // A sender that ends far below the target is refilled by the next move, which costs more than the saved bounds.
    const refill = fillOf(from, -run.bytes) < band.target - offerMin ? wanted : 0;
    const cost = Math.abs(run.bytes - wanted) + refill + boundsAdded * cutPenalty * Math.min(run.bytes, wanted);
    if (cost < (best?.cost ?? Infinity) && helps(run.bytes)) best = { run, cost };
  }
  return best && { ...best.run, from, to, reason: 'size' };
};

const nextMove = (owners: readonly Owner[], band: Band, outliers: ReadonlySet<number>): Move | undefined => {
  const ascending = owners.toSorted((a, b) => fillOf(a) - fillOf(b));
  const isOff = (owner: Owner): boolean =>
    strainOf(owner, band) > 0 || (outliers.has(owner.host) && Math.abs(fillOf(owner) - band.target) > offerMin);
  for (const from of ascending.toReversed()) {
    for (const to of ascending) {
      const move = fillOf(to) < fillOf(from) && (isOff(from) || isOff(to)) ? moveBetween(from, to, band) : undefined;
      if (move !== undefined) return move;
    }
  }
  return undefined;
};

/** The moves among measured owners, in execution order. */
export const planBySize = (owners: readonly Owner[]): readonly Move[] => {
  const band = bandOf(owners);
  // These go on to the target. At the edge of the band, the next few writes would cause another move.
  const outliers = new Set(owners.filter((owner) => strainOf(owner, band) > 0).map(({ host }) => host));
  const moves: Move[] = [];
  for (let current = owners; moves.length < sizeMovesMax;) {
    const move = nextMove(current, band, outliers);
    if (move === undefined) break;
    moves.push(move);
    current = afterMove(current, move);
  }
  return moves;
};
