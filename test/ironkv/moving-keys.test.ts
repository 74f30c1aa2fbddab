/** Which keys `--resp-split` may split, judging by the hosts' maps (systems/ironkv/client/moving-keys.ts). */
import { expect, test } from 'vitest';
import { stayApart } from '../../systems/ironkv/client/moving-keys.js';
import { bytesOfKey } from '../../systems/ironkv/shared/commands.js';
import type { Load } from '../../systems/ironkv/shared/messages.js';
import { hostAt } from './host-cluster.js';

/** The map of host `me`: the host of the range that starts at each bound, and a move with its next key and its end. */
const mapOf = (me: number, starts: Record<string, number>, move?: readonly [string, string, number]) => {
  const entries = Object.entries(starts);
  const ranges = entries.map(([lo, host], i) => {
    const hi = entries[i + 1]?.[0];
    const load = host === me ? ({} as Load) : null;
    return { lo: bytesOfKey(lo), hi: hi === undefined ? null : bytesOfKey(hi), host, load };
  });
  const order = { administrator: hostAt(9), seqno: 1 };
  const moves = move ? [{ ...order, next: bytesOfKey(move[0]), hi: bytesOfKey(move[1]), recipient: move[2] }] : [];
  return { ranges, moves };
};

/** Host 0 moves the range from "c" to "p" to host 1, and has come to "h". Host 2 has the keys from "x". */
const starts = { '': 0, c: 1, h: 0, x: 2 };
const moving = [mapOf(0, starts, ['h', 'p', 1]), mapOf(1, starts), mapOf(2, { '': 0, x: 2 })];

test.each([
  ['d k', false],
  ['c g h o', false],
  ['d e', false],
  ['a k r', false],
  ['a d k', true],
  ['d p', true],
  ['a d', true],
  ['k y', true],
])('during a move, whether the keys %s stay apart is %s', (keys, areApart) => {
  expect(stayApart(moving, keys.split(' '))).toBe(areApart);
});

test('keys stay apart if no move continues at their bound', () => {
  for (const move of [undefined, ['i', 'p', 1], ['h', 'p', 2]] as const)
    expect(stayApart([mapOf(0, starts, move)], ['d', 'k'])).toBe(true);
});

test('keys are not split while no host claims the last one, or if one of two claimants has them all', () => {
  expect(stayApart([mapOf(0, { '': 0, c: 1 }), mapOf(1, { '': 0, c: 1, h: 0 })], ['d', 'k'])).toBe(false);
  expect(stayApart([mapOf(0, starts), mapOf(1, { '': 0, c: 1 })], ['d', 'k'])).toBe(false);
});
