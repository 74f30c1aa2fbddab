/**
 * Plans moves that balance the hosts' load (README.md, "What clients add"). The plan is a pure function of the load
 * reports, and safety does not depend on it. Each move goes from an overloaded host to the idlest one, and leaves the
 * recipient less busy than the sender was. The sum of squared loads thus falls, so rebalancing ends under a steady
 * load.
 */
import { bytesOfKey, textOfKey } from '../shared/commands.js';
import type { Cut } from '../shared/messages.js';
import { boundBefore } from '../shared/tags.js';
import type { HostStatus } from './status.js';

/** An owned range, with its average number of requests per period. */
export interface RangeLoad {
  readonly lo: Uint8Array;
  /** Null means unbounded. */
  readonly hi: Uint8Array | null;
  /** The index of its owner. */
  readonly host: number;
  readonly requests: number;
  readonly keys: number;
  /** Ascending split points above `lo`, each with the number of requests below it. */
  readonly cuts: readonly Cut[];
}

/** A proposed move. */
export interface Proposal {
  readonly lo: Uint8Array;
  readonly hi: Uint8Array | null;
  /** Indices of hosts. */
  readonly from: number;
  readonly to: number;
  /** The estimated load that it moves, in requests per period. */
  readonly requests: number;
  /** Whether it splits a range instead of moving all of it. */
  readonly isPart: boolean;
}

/** The thresholds and limits of a plan. */
export interface PlanOptions {
  /** A host is overloaded if its load exceeds the mean times this factor. */
  readonly imbalanceMax: number;
  readonly movesMax: number;
  /** Nothing is moved if the hosts' total requests per period are below this. */
  readonly requestsMin: number;
}

/** The defaults of `ironkeel rebalance`. */
export const planDefaults: PlanOptions = { imbalanceMax: 1.2, movesMax: 8, requestsMin: 100 };

/** The cost of each bound that a move adds to the map, as a fraction of the load to shift. */
const cutPenalty = 0.1;
/** The smallest worthwhile move, as a fraction of the mean load. */
const shiftMin = 0.02;
/** How far a move may exceed the load to shift, as a fraction of the mean load. */
const slack = 0.05;
/**
 * A move that exceeds `slack` is allowed only if the recipient's new load stays below the sender's old load by at least
 * this fraction of the mean.
 */
const margin = 0.1;
/** A load within this many standard deviations of the mean, assuming random arrivals, may be noise. */
const noiseDeviations = 4;

interface Candidate {
  readonly range: RangeLoad;
  readonly moved: RangeLoad;
  readonly kept: readonly RangeLoad[];
}

const sameBound = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  a === null || b === null ? a === b : Buffer.compare(a, b) === 0;

/** The range, with each cut that is inside a tag moved to the tag's start. */
export const withWholeTags = <R extends Pick<RangeLoad, 'lo' | 'cuts'>>(range: R): R => {
  const cuts: Cut[] = [];
  for (const { key, below } of range.cuts) {
    const bound = key.subarray(0, bytesOfKey(boundBefore(textOfKey(key))).length);
    if (Buffer.compare(bound, cuts.at(-1)?.key ?? range.lo) > 0) cuts.push({ key: bound, below });
  }
  return { ...range, cuts };
};

/** The part of a range between two of its bounds. Bound 0 is `lo`, the cuts follow, and the last is `hi`. */
const partOf = (range: RangeLoad, from: number, to: number): RangeLoad => {
  const { cuts } = range;
  const below = from === 0 ? 0 : (cuts[from - 1]?.below ?? 0);
  const end = cuts[to - 1];
  return {
    lo: cuts[from - 1]?.key ?? range.lo,
    hi: end === undefined ? range.hi : end.key,
    host: range.host,
    requests: (end === undefined ? range.requests : end.below) - below,
    // Hosts report no key counts for parts.
    keys: 0,
    cuts: cuts.slice(from, to - 1).map((cut) => ({ key: cut.key, below: cut.below - below })),
  };
};

/** The whole range, and every contiguous sequence of its parts. */
const candidatesOf = (range: RangeLoad, to: number): readonly Candidate[] => {
  const end = range.cuts.length + 1;
  const candidates: Candidate[] = [{ range, moved: { ...range, host: to }, kept: [] }];
  for (let i = 0; i < end; i++) {
    for (let j = i + 1; j <= end; j++) {
      if (i === 0 && j === end) continue;
      const kept = [...(i === 0 ? [] : [partOf(range, 0, i)]), ...(j === end ? [] : [partOf(range, j, end)])];
      candidates.push({ range, moved: { ...partOf(range, i, j), host: to }, kept });
    }
  }
  return candidates;
};

/** How many bounds the move adds to the map. Giving one end of a range to the neighbor's owner only shifts a bound. */
const boundsAdded = ({ range, moved, kept }: Candidate, ranges: readonly RangeLoad[]): number => {
  if (kept.length !== 1) return kept.length;
  const lower = sameBound(moved.lo, range.lo);
  const neighbour = ranges.find((r) => (lower ? sameBound(r.hi, range.lo) : sameBound(range.hi, r.lo)));
  return neighbour?.host === moved.host ? 0 : 1;
};

const totalsOf = (ranges: readonly RangeLoad[], hosts: readonly number[]): ReadonlyMap<number, number> => {
  const totals = new Map(hosts.map((host) => [host, 0]));
  for (const { host, requests } of ranges) totals.set(host, (totals.get(host) ?? 0) + requests);
  return totals;
};

/** The loads of the busiest and the idlest host, and the mean load. */
interface Gap {
  readonly most: number;
  readonly least: number;
  readonly mean: number;
}

/**
 * Picks the best acceptable candidate. The ideal move brings the sender or the recipient to the mean load. If every
 * candidate moves more than that, as with hot keys, it picks the smallest, provided that is at most half of the
 * sender's load. A key whose load exceeds that half by more than `slack` therefore stays, and the keys around it move.
 */
const bestOf = (
  candidates: readonly Candidate[],
  ranges: readonly RangeLoad[],
  { most, least, mean }: Gap,
  allows: (candidate: Candidate) => boolean,
): Candidate | undefined => {
  const wanted = Math.min(most - mean, mean - least);
  const costOf = (candidate: Candidate): number => {
    const { requests } = candidate.moved;
    if (requests < mean * shiftMin) return Number.POSITIVE_INFINITY;
    if (requests <= wanted + slack * mean) {
      return Math.abs(requests - wanted) + boundsAdded(candidate, ranges) * cutPenalty * wanted;
    }
    const relieves = requests <= most / 2 && least + requests <= most - margin * mean;
    // This cost ranks it behind every candidate that fits.
    return relieves ? most + requests : Number.POSITIVE_INFINITY;
  };
  let best: { readonly candidate: Candidate; readonly cost: number } | undefined;
  for (const candidate of candidates) {
    const cost = costOf(candidate);
    if (cost < (best?.cost ?? Number.POSITIVE_INFINITY) && allows(candidate)) best = { candidate, cost };
  }
  return best?.candidate;
};

/** The next worthwhile move, if any. */
const nextMove = (
  ranges: readonly RangeLoad[],
  hosts: readonly number[],
  options: PlanOptions,
  allows: (candidate: Candidate) => boolean,
): Candidate | undefined => {
  let others = [...totalsOf(ranges, hosts)].sort(([, a], [, b]) => b - a);
  while (others.length > 1) {
    const all = others.reduce((sum, [, total]) => sum + total, 0);
    const mean = all / others.length;
    const [from, most] = others[0] as [number, number];
    const uneven = Math.max((options.imbalanceMax - 1) * mean, noiseDeviations * Math.sqrt(mean));
    if (all < options.requestsMin || most <= mean + uneven) return undefined;
    // The idlest host may have no room.
    for (const [to, least] of others.filter(([, total]) => total < mean).reverse()) {
      const candidates = ranges.filter(({ host }) => host === from).flatMap((range) => candidatesOf(range, to));
      const best = bestOf(candidates, ranges, { most, least, mean }, allows);
      if (best !== undefined) return best;
    }
    // No move helps the busiest host, so balance the others among themselves.
    others = others.slice(1);
  }
  return undefined;
};

/**
 * Proposes moves, in execution order, that balance the load of `hosts` (by index). Other hosts' ranges stay in place.
 * An empty plan means that the load is below `requestsMin`, or that no host exceeds the mean by more than
 * `imbalanceMax` or noise allows. Hosts that no move can help, because of hot keys, are excluded from that mean and
 * limit.
 */
export const planMoves = (
  ranges: readonly RangeLoad[],
  hosts: readonly number[],
  options: PlanOptions = planDefaults,
): readonly Proposal[] => planAllowedMoves(ranges.map(withWholeTags), hosts, options, () => true);

const proposalOf = ({ range, moved: { lo, hi, host: to, requests }, kept }: Candidate): Proposal => ({
  lo,
  hi,
  from: range.host,
  to,
  requests: Math.round(requests),
  isPart: kept.length > 0,
});

/** Like `planMoves`, but proposes only moves that `allows` accepts after the earlier ones. */
export const planAllowedMoves = (
  ranges: readonly RangeLoad[],
  hosts: readonly number[],
  options: PlanOptions,
  allows: (proposal: Proposal, earlier: readonly Proposal[]) => boolean,
): readonly Proposal[] => {
  const proposals: Proposal[] = [];
  let current = ranges.filter(({ host }) => hosts.includes(host));
  while (proposals.length < options.movesMax) {
    const next = nextMove(current, hosts, options, (candidate) => allows(proposalOf(candidate), proposals));
    if (next === undefined) break;
    const { range, moved, kept } = next;
    proposals.push(proposalOf(next));
    current = current.flatMap((r) => (r === range ? [...kept, moved] : [r]));
  }
  return proposals;
};

/** The ranges that hosts claim to own, ascending. */
export const ownedRanges = (statuses: readonly HostStatus[]): readonly RangeLoad[] =>
  statuses
    .flatMap(({ answer }, host) =>
      (answer?.ranges ?? []).flatMap(({ lo, hi, load }): readonly RangeLoad[] =>
        load === null ? [] : [{ lo, hi, host, requests: load.requests, keys: load.keys, cuts: load.cuts }],
      ),
    )
    .sort((a, b) => Buffer.compare(a.lo, b.lo));

const nameOf = ({ lo, hi, host }: RangeLoad): string =>
  `${host} ${textOfKey(lo).length} ${textOfKey(lo)}${hi === null ? '' : `-${textOfKey(hi)}`}`;

/**
 * The ranges of the last observation. Each has its mean load over the observations with the same bounds and owner, and
 * the cuts from the busiest of those.
 */
export const averagedRanges = (observations: readonly (readonly RangeLoad[])[]): readonly RangeLoad[] => {
  const seen = new Map<string, { count: number; requests: number; busiest: RangeLoad }>();
  for (const range of observations.flat()) {
    const { count, requests, busiest } = seen.get(nameOf(range)) ?? { count: 0, requests: 0, busiest: range };
    const next = range.requests > busiest.requests ? range : busiest;
    seen.set(nameOf(range), { count: count + 1, requests: requests + range.requests, busiest: next });
  }
  return (observations.at(-1) ?? []).map((range) => {
    const { count, requests, busiest } = seen.get(nameOf(range)) ?? { count: 1, requests: 0, busiest: range };
    const mean = requests / count;
    const scale = busiest.requests === 0 ? 0 : mean / busiest.requests;
    return { ...range, requests: mean, cuts: busiest.cuts.map(({ key, below }) => ({ key, below: below * scale })) };
  });
};

/** The cut that comes closest to halving a range's load, or `undefined` if there are no cuts. */
export const middleCut = (requests: number, cuts: readonly Cut[]): Cut | undefined =>
  cuts.reduce<Cut | undefined>((best, cut) => {
    const off = ({ below }: Cut): number => Math.abs(below - requests / 2);
    return best === undefined || off(cut) < off(best) ? cut : best;
  }, undefined);
