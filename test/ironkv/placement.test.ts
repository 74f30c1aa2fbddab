/** The maps of restored clusters. Nodes of different releases must compute the same ones. */
import { expect, it } from 'vitest';
import {
  defaultPlacements,
  namedPlacement,
  namedPlacementTerm,
  placementTerm,
} from '../../src/operations/backup/placements.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { layoutOf } from '../../systems/ironkv/refinement/placement.js';
import { kvConfiguration } from '../../systems/ironkv/shared/configuration.js';

/** Each key counts 1,000 bytes. The old hosts had four keys, one and one. */
const table = OrderedMap.of<Uint8Array>([...'abcdef'].map((key) => [key, new Uint8Array(742)] as const));
const owners = [
  { lo: '', host: 0 },
  { lo: 'c', host: 2 },
  { lo: 'd', host: 0 },
  { lo: 'f', host: 1 },
];

it.each([
  ['keeps the placement', 3, 4000, undefined, '0 c2 d0 f1'],
  ['leaves further hosts empty', 4, 4000, undefined, '0 c2 d0 f1'],
  ['merges whole hosts', 2, 4000, undefined, '0 c1 d0 f1'],
  ['spreads keys over smaller hosts', 3, 4000, 2000, '0 c1 e2'],
  ['spreads the keys of a host that was above its quota', 2, 3000, undefined, '0 d1'],
  ['prefers an earlier placement that fits', 3, 6000, undefined, '0'],
])('a restore %s', (_, count, quotaBytes, memoryBytesMax, expected) => {
  const configuration = kvConfiguration(
    Array.from({ length: count }, (_, i) => endPoint(`127.0.0.1:${i + 1}`)),
    [],
    {},
  );
  if (E.isLeft(configuration)) throw new Error(configuration.left.join());
  const { map } = layoutOf({ table, owners, quotaBytes }, configuration.right, {
    placements: ['first', 'keep', 'spread'],
    memoryBytesMax,
    limitFor: () => memoryBytesMax ?? 1e9,
  });
  expect(map.map(({ lo, host }) => lo + host).join(' ')).toBe(expected);
});

/** Six keys of about 1,000 bytes. The backup met a move inside the tag `{b}`. */
const tagged = OrderedMap.of<Uint8Array>(
  ['{a}1', '{a}2', '{b}1', '{b}2', '{b}3', '{c}1'].map((key) => [key, new Uint8Array(730)] as const),
);

it.each([
  ['gives a moving tag to its sender', 'keep-tags', '{b}2', 9000, 'keep-tags', '1 {b}0', undefined],
  ['spreads whole tags if the sender is too small', 'keep-tags', '{a}2', 4500, 'spread-tags', '0 {b}1', undefined],
  ['keeps the old name if no tag is cut', 'keep-tags', '{b}', 9000, 'keep', '1 {b}0', undefined],
  ['of an older backup keeps its map, and names the tag', 'keep', '{b}2', 9000, 'keep', '1 {b}20', /several.*"{b}"/],
  ['names a tag that fits no host', 'keep-tags', '{b}2', 2500, 'spread', '0 {b}21', /too large.*"{b}"/],
])('a restore %s', (_, value, cut, memoryBytesMax, placement, expected, problem) => {
  const configuration = kvConfiguration([endPoint('127.0.0.1:1'), endPoint('127.0.0.1:2')], [], {});
  if (E.isLeft(configuration)) throw new Error(configuration.left.join());
  const moving = [
    { lo: '', host: 1 },
    { lo: cut, host: 0 },
  ];
  const layout = layoutOf({ table: tagged, owners: moving, quotaBytes: undefined }, configuration.right, {
    ...defaultPlacements([{ facts: { terms: [{ ...placementTerm, value }] } }]),
    memoryBytesMax,
    limitFor: () => memoryBytesMax,
  });
  const name = layout.placement + (layout.isVariedForTags ? '-tags' : '');
  expect([name, layout.map.map(({ lo, host }) => lo + host).join(' ')]).toEqual([placement, expected]);
  expect(layout.tagProblem).toEqual(problem && expect.stringMatching(problem));
});

it.each([
  ['keeps a tag whole', [placementTerm, namedPlacementTerm], '0 {b}1'],
  ['keeps its map for a snapshot of 0.7.0', [placementTerm], '0 {b}21'],
])('the placement spread %s', (_, terms, expected) => {
  const configuration = kvConfiguration([endPoint('127.0.0.1:1'), endPoint('127.0.0.1:2')], [], {});
  if (E.isLeft(configuration)) throw new Error(configuration.left.join());
  const { map } = layoutOf(
    { table: tagged, owners: [{ lo: '', host: 0 }], quotaBytes: undefined },
    configuration.right,
    {
      ...namedPlacement([{ facts: { terms } }], 'spread', false),
      memoryBytesMax: 9000,
      limitFor: () => 9000,
    },
  );
  expect(map.map(({ lo, host }) => lo + host).join(' ')).toBe(expected);
});
