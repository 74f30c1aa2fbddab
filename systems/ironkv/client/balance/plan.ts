/**
 * The planner of `rebalance` and of removals. It empties a leaving owner, joins tags, and evens out sizes, then load.
 */

import { keyText } from '../../../../src/define/tools/answer.js';
import { groupNameOf } from '../../../../src/spec/groups.js';
import { byteWords } from '../../../../src/tools/status/byte-words.js';
import { bytesOfKey } from '../../shared/commands.js';
import { partShare } from '../../shared/size-report.js';
import { tagPrefixOf } from '../../shared/tags.js';
import { type Loads, planByLoad } from './by-load.js';
import { planBySize, sizeMovesMax } from './by-size.js';
import { planByTag, type UnjoinedTag } from './by-tag.js';
import { planRemoval } from './for-removal.js';
import { afterMove, bandOf, fillMax, fillOf, freeOf, type Move, type Owner, sumOf } from './owners.js';

/** What to move, and what moving cannot fix. Each text lacks its final period. */
export interface Plan {
  readonly moves: readonly Move[];
  /** Set if the data does not fit below `fillMax`. The moves then only use up the remaining room. */
  readonly shortage?: string | undefined;
  /** The keys and tags that are too large to balance. */
  readonly oversized: readonly string[];
}

const noLoads: Loads = { observations: [], mustBeSteady: false };

const cap = `${100 * fillMax}%`;

const kindOf = ({ address }: Owner): string => (groupNameOf(address) === undefined ? 'host' : 'group');

/** No owner can join while another is leaving. */
const advice = (owner: Owner): string =>
  `${owner.isLeaving ? 'Raise' : `Add a ${kindOf(owner)}, raise`} --max-memory or delete keys`;

/** Names the largest of `parts`, if it is a single key or tag. The factor allows for writes during the report. */
const oversizedIn = (owner: Owner, parts = owner.parts): readonly string[] => {
  const [largest] = parts.toSorted((a, b) => b.bytes - a.bytes);
  if (!owner.isMeasured || largest === undefined || largest.bytes <= 2 * partShare * owner.usedBytes) return [];
  const tag = tagPrefixOf(largest.lo);
  const what = `the ${tag === undefined ? 'key' : 'tag'} "${keyText(bytesOfKey(tag ?? largest.lo))}"`;
  return [`${what} takes ${byteWords(largest.bytes)} on ${owner.name}, and cannot be split`];
};

const shortageOf = (owners: readonly Owner[]): string | undefined => {
  const [used, limit] = [sumOf(owners, (o) => o.usedBytes), sumOf(owners, (o) => o.limitBytes)];
  if (owners[0] === undefined || used <= fillMax * limit) return undefined;
  return `the data does not fit: it takes ${byteWords(used)}, which is over ${cap} of the total quota of ${byteWords(limit)} on ${owners.map(({ name }) => name).join(', ')}. ${advice(owners[0])}`;
};

/** Why `planRemoval` found no plan. */
export const removalShortage = (leaver: Owner, others: readonly Owner[]): string => {
  const room = sumOf(others, freeOf);
  const sizes = `it takes ${byteWords(leaver.usedBytes)}, and the other ${kindOf(leaver)}s have room for ${byteWords(room)}`;
  const [obstacle = 'its ranges cannot be cut finely enough'] = oversizedIn(leaver);
  return `the data of ${leaver.name} does not fit: ${sizes}${leaver.usedBytes > room ? '' : `, but ${obstacle}`}. ${advice(leaver)}`;
};

const unjoinedWords = ({ prefix, owners, bytes }: UnjoinedTag): string =>
  `the tag "${keyText(bytesOfKey(prefix))}" stays split between ${owners.map(({ name }) => name).join(' and ')}, because it takes up to ${byteWords(bytes)} and no owner has room for it below ${cap} of its quota. Raise --max-memory or delete keys`;

/** The warning about a split tag that a watcher leaves alone. */
export const splitTagWords = (prefix: string): string =>
  `the tag "${keyText(bytesOfKey(prefix))}" has several owners, so its transactions can fail. To join it, run ironkeel rebalance --apply`;

const planAmong = (members: readonly Owner[], loads: Loads, joinable: readonly string[] | undefined): Plan => {
  const tags = planByTag(members, joinable);
  const unjoined = tags.unjoined.map(unjoinedWords);
  if (tags.moves.length > 0) return { moves: tags.moves, oversized: unjoined };
  const measured = members.filter(({ isMeasured }) => isMeasured);
  const moves = planBySize(measured);
  const { high } = bandOf(measured);
  const shortage = measured.length === members.length ? shortageOf(members) : undefined;
  const oversized = moves.reduce(afterMove, measured).flatMap((after, i) => {
    // In a shortage, a key or tag is to blame only if it would overfill its owner by itself.
    const parts = after.parts.filter(({ bytes }) => shortage === undefined || bytes > fillMax * after.limitBytes);
    return moves.length < sizeMovesMax && fillOf(after) > high ? oversizedIn(measured[i] as Owner, parts) : [];
  });
  // A move by size takes an unknown load with it, so the load must be measured again afterwards.
  return {
    moves: moves.length > 0 ? moves : planByLoad(members, loads),
    shortage,
    oversized: [...unjoined, ...oversized],
  };
};

/**
 * A pure function of the reports, so two rebalancers that see the same cluster request the same moves. `joinable` has
 * the prefixes of the split tags to join; by default all.
 */
export const planFor = (owners: readonly Owner[], loads: Loads = noLoads, joinable?: readonly string[]): Plan => {
  const members = owners.filter(({ isLeaving }) => !isLeaving);
  const leaver = owners.find(({ isLeaving, parts }) => isLeaving && parts.length > 0);
  if (leaver === undefined) return planAmong(members, loads, joinable);
  const moves = planRemoval(leaver, members);
  if (moves !== undefined) return { moves, oversized: [] };
  return { ...planAmong(members, loads, joinable), shortage: removalShortage(leaver, members) };
};
