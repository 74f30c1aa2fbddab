/** Plans moves by load that keep tags whole, and that no move by size will undo. */
import { textOfKey } from '../../shared/commands.js';
import type { KeyRange } from '../coverage.js';
import {
  averagedRanges,
  type Proposal,
  planAllowedMoves,
  planDefaults,
  type RangeLoad,
  withWholeTags,
} from '../rebalance.js';
import { bandOf, contains, fillOf, type Move, type Owner, overlap, roomOf, type Span, sumOf } from './owners.js';

/** The load on all ranges in one period. */
export type Observation = readonly RangeLoad[];

/** The load to plan by. */
export interface Loads {
  readonly observations: readonly Observation[];
  /** Whether a move needs a similar load on its keys in every observation. */
  readonly mustBeSteady: boolean;
}

/** How far inside the band a move must leave both owners, so that a few writes do not cause a move back. */
const margin = 0.02;
/** The bounds on a steady load in each period, as multiples of its mean. The lower allows for the cuts' coarseness. */
const steady = { min: 0.4, max: 1.5 };
/** The share of the sender's load by which a watcher's move must lower the higher load of the two owners. */
const reliefMin = 0.1;

/** A range's bounds as key texts. */
export const spanOf = ({ lo, hi }: KeyRange): Span => ({ lo: textOfKey(lo), hi: hi && textOfKey(hi) });

/** The requests between those cuts that lie within `span`. With `overlap` as `counts`, it is an upper bound. */
export const requestsIn = (ranges: Observation, span: Span, counts = contains): number =>
  sumOf(ranges, ({ lo, hi, cuts, requests }) => {
    const starts = [{ key: lo, below: 0 }, ...cuts];
    return sumOf([...starts.entries()], ([i, start]) => {
      const end = cuts[i] ?? { key: hi, below: requests };
      return counts(span, spanOf({ lo: start.key, hi: end.key })) ? end.below - start.below : 0;
    });
  });

/** Ascending keys are busy for one period each. Moving them would split the map forever, and relieve no owner. */
const isSteady = (proposal: Proposal, observations: readonly Observation[]): boolean =>
  observations.every((ranges) => {
    const ofSender = ranges.filter(({ host }) => host === proposal.from);
    const ratio = requestsIn(ofSender, spanOf(proposal)) / proposal.requests;
    return ratio >= steady.min && ratio <= steady.max;
  });

/**
 * Whether the move would have helped in every period, by the hosts' own cuts. A tag's load is known only roughly, and
 * an estimate that is too low would merely swap the busy owner and the idle one, again and again.
 */
const relieves = (proposal: Proposal, earlier: readonly Proposal[], observations: readonly Observation[]): boolean =>
  observations.every((ranges) => {
    const loadOf = (owner: number): number =>
      sumOf(ranges, ({ host, requests }) => (host === owner ? requests : 0)) +
      sumOf(earlier, ({ from, to, requests }) => requests * (Number(to === owner) - Number(from === owner)));
    const moved = requestsIn(ranges, spanOf(proposal), overlap);
    return loadOf(proposal.to) + moved <= (1 - reliefMin) * loadOf(proposal.from);
  });

/** The moves, in execution order. */
export const planByLoad = (owners: readonly Owner[], loads: Loads): readonly Move[] => {
  const observations = loads.observations.map((ranges) => ranges.map(withWholeTags));
  const byHost = new Map(owners.map((owner) => [owner.host, owner]));
  const parts = owners.flatMap((owner) => owner.parts);
  const { low, high } = bandOf(owners.filter(({ isMeasured }) => isMeasured));
  const moveOf = (proposal: Proposal): Move => {
    const span = spanOf(proposal);
    const bytes = sumOf(parts, (part) => (overlap(part, span) ? part.bytes : 0));
    const [from, to] = [byHost.get(proposal.from), byHost.get(proposal.to)] as [Owner, Owner];
    return { ...span, bytes, from, to, reason: 'load' };
  };
  const allows = (proposal: Proposal, earlier: readonly Proposal[]): boolean => {
    const move = moveOf(proposal);
    const { from, to } = move;
    const moves = [...earlier.map(moveOf), move];
    const received = sumOf(moves, (m) => (m.to === to ? m.bytes : 0));
    const sent = sumOf(moves, (m) => (m.from === from ? m.bytes : 0));
    if (received > roomOf(to) || (to.isMeasured && fillOf(to, received) > high - margin)) return false;
    if (from.isMeasured && Math.max(0, fillOf(from, -sent)) < low + margin) return false;
    return !loads.mustBeSteady || (isSteady(proposal, observations) && relieves(proposal, earlier, loads.observations));
  };
  return planAllowedMoves(averagedRanges(observations), [...byHost.keys()], planDefaults, allows).map(moveOf);
};
