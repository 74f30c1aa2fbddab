/** What clients and the planner conclude about tags and key counts. */
import { expect, test } from 'vitest';
import { OwnCuts } from '../../systems/ironkv/client/balance/by-tag.js';
import type { Owner } from '../../systems/ironkv/client/balance/owners.js';
import { planFor } from '../../systems/ironkv/client/balance/plan.js';
import { keysAmong } from '../../systems/ironkv/client/key-count.js';
import { staysSplit } from '../../systems/ironkv/client/moving-tags.js';
import type { HostStatus } from '../../systems/ironkv/client/status.js';
import { bytes, hostAt } from './host-cluster.js';

const keys = ['a', '{t}1', '{t}2', '{t}3', '{t}4', '~'];
const countIn = async (lo: string, hi: string | null): Promise<number> =>
  keys.filter((key) => key >= lo && (hi === null || key < hi)).length;

/** A host that owns one range, and may have a move with keys left from `next` on. */
const owning = async (lo: string, hi: string | null, next?: string): Promise<HostStatus> => {
  const load = { keys: await countIn(lo, hi) };
  const ranges = [{ lo: bytes(lo), hi: hi && bytes(hi), load }];
  const moves = next === undefined ? [] : [{ next: bytes(next), hi: null, recipient: 0 }];
  return { standing: 'member', answer: { ranges, moves, ...load } } as unknown as HostStatus;
};

test.each([
  ['at rest', '{t}3', '{t}3', undefined, true],
  ['beside a move of other keys', '{t}3', '{t}3', '~', true],
  ['between two pieces', '{t}3', '{t}3', '{t}3', false],
  ['while a piece is in transit', '{t}2', '{t}4', '~', false],
  ['if a piece moved between the answers', '{t}4', '{t}2', undefined, false],
  ['after the move', '{t~', '{t~', undefined, false],
])('%s, the keys are counted once, and the tag is known to be split or not', async (_, hi, lo, next, isSplit) => {
  const statuses = [await owning('', hi), await owning(lo, null, next)];
  expect(await keysAmong(statuses, countIn)).toBe(keys.length);
  expect(staysSplit(statuses, '{t}')).toBe(isSplit);
});

const owner = (host: number, lo: string, hi: string | null, usedBytes: number): Owner => ({
  host,
  address: hostAt(host),
  name: `h${host}`,
  isLeaving: false,
  reportsSizes: true,
  isMeasured: true,
  usedBytes,
  limitBytes: 1000,
  parts: [{ lo, hi, bytes: usedBytes }],
});

const movesOf = (...owners: readonly Owner[]): readonly string[] =>
  planFor(owners).moves.map(({ lo, hi, to, reason }) => `${reason} ${lo} ${hi} ${to.name}`);

test('a split tag goes to the owner with room that needs the fewest bytes', () => {
  expect(movesOf(owner(0, '', '{t}3', 100), owner(1, '{t}3', null, 300))).toEqual(['tag {t} {t}3 h1']);
  expect(movesOf(owner(0, '', '{t}3', 400), owner(1, '{t}3', null, 300))).toEqual(['tag {t}3 {t~ h0']);
});

test('a watcher joins only the tags that its own moves have cut', () => {
  const owners = [owner(0, '', '{t}3', 100), owner(1, '{t}3', null, 100)];
  const cuts = new OwnCuts();
  cuts.add({ lo: '{t}3', hi: null });
  expect(cuts.splitTagsAmong(owners, true)).toEqual({ own: [], foreign: ['{t}'] });
  expect(planFor(owners, undefined, []).moves).toEqual([]);
  cuts.add({ lo: '{t}', hi: null });
  cuts.splitTagsAmong(owners.slice(1), false);
  expect(cuts.splitTagsAmong(owners, true)).toEqual({ own: ['{t}'], foreign: [] });
  cuts.splitTagsAmong([owner(0, '', null, 200)], true);
  expect(cuts.splitTagsAmong(owners, true).own).toEqual([]);
});

test('a tag that fits no owner below 80% is named, and one with a silent owner waits', () => {
  const { moves, oversized } = planFor([owner(0, '', '{t}3', 450), owner(1, '{t}3', null, 450)]);
  expect([moves, oversized]).toEqual([[], [expect.stringContaining('the tag "{t}" stays split between h0 and h1')]]);
  expect(movesOf(owner(0, '', '{t}2', 100), owner(1, '{t}3', null, 100))).toEqual([]);
});
