/** Sizes, pieces and samples of arbitrary states. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { bytesOfValue, growthOf } from '../../src/protocol/values/footprint.js';
import { joinPiece, pieceOf, wholeOrPieceOf } from '../../src/protocol/values/pieces.js';
import { plainText } from '../../src/protocol/values/plain.js';
import { sampleOf } from '../../src/protocol/values/sample.js';

const key = fc.constantFrom('a', 'b', '', '7', '#map', '__proto__', 'constructor', 'ü😀');
const { value } = fc.letrec((tie) => {
  const entries = fc.array(fc.tuple(key, tie('value')), { maxLength: 5 });
  const item = fc.option(tie('value'), { nil: undefined });
  return {
    value: fc.oneof(
      { maxDepth: 3 },
      fc.oneof(fc.integer(), fc.bigInt(), fc.constant(null), fc.string({ unit: 'binary' }), fc.uint8Array()),
      fc.array(item, { maxLength: 5 }),
      fc.array(fc.tuple(key, item), { maxLength: 5 }).map(Object.fromEntries),
      entries.map(PersistentMap.of),
      entries.map(OrderedMap.of),
    ),
  };
});

const transferred = (state: unknown, bytesMax: number, split = pieceOf) => {
  const sizes: number[] = [];
  let [joined, after] = ['initial', null];
  do {
    const { bytes, next } = split(state, after, bytesMax);
    sizes.push(bytes.length);
    [joined, after] = [joinPiece(joined, bytes).right, next];
  } while (after !== null);
  return { joined, sizes };
};

it('the growth between two values is the difference of their sizes', () =>
  fc.assert(
    fc.property(value, value, value, (a, b, shared) => {
      for (const [before, after] of [
        [a, b],
        [[a, shared], [shared]],
        [
          { a, shared },
          { a: b, shared },
        ],
      ])
        expect(growthOf(before, after).bytes).toBe(bytesOfValue(after) - bytesOfValue(before));
    }),
    { numRuns: 300 },
  ));

it('the pieces of a value give that value, in the same order and with the same samples', () =>
  fc.assert(
    fc.property(value, fc.constantFrom(1, 3, 100, 500), fc.nat(), (state, bytesMax, turn) => {
      const { joined } = transferred(state, bytesMax);
      expect(plainText(joined)).toBe(plainText(state));
      expect(sampleOf(joined, turn)).toEqual(sampleOf(state, turn));
    }),
    { numRuns: 300 },
  ));

const listOf = (length: number, odd: number) => Array.from({ length }, (_, i) => (i === odd ? 'y' : 'x'));
const entriesOf = (length: number, odd: number) => listOf(length, odd).map((item, i) => [`k${i}`, item]);
const shapes = Object.entries({
  'an array': (odd) => listOf(20_000, odd),
  'a text': (odd) => listOf(20_000, odd).join(''),
  'an object': (odd) => Object.fromEntries(entriesOf(5000, odd)),
  'an ordered map': (odd) => OrderedMap.of(entriesOf(20_000, odd)),
  'maps in a map': (odd) =>
    PersistentMap.of(Array.from({ length: 40 }, (_, i) => [i, PersistentMap.of(entriesOf(300, odd - 300 * i))])),
});

it.each(shapes)('%s travels in bounded pieces, and bounded samples find one wrong entry', (_, make) => {
  const [state, wrong] = [-1, 4321].map((odd) => PersistentMap.of([['tenant', { data: make(odd) }]]));
  expect(Math.max(...transferred(state, 8000).sizes)).toBeLessThan(8200);
  expect(sampleOf(state, 5).length).toBeLessThan(5000);
  const turns = Array.from({ length: 3000 }, (_, turn) => turn);
  expect(turns.some((turn) => `${sampleOf(state, turn)}` !== `${sampleOf(wrong, turn)}`)).toBe(true);
});

it('a value goes whole to an earlier release, unless no message could hold it', () => {
  const state = { list: listOf(100, 3) };
  expect(Buffer.from(wholeOrPieceOf(1000)(state, null, 100).bytes).toString()).toBe(plainText(state));
  expect(transferred(state, 100, wholeOrPieceOf(1000))).toEqual({ joined: state, sizes: [plainText(state).length] });
  const { joined, sizes } = transferred(state, 100, wholeOrPieceOf(200));
  expect([joined, Math.max(...sizes) < 200]).toEqual([state, true]);
});

it('an invalid cursor has no piece, and invalid bytes join nothing', () => {
  expect(pieceOf([], Buffer.from('-1'), 10)).toBeUndefined();
  for (const text of ['', '+', '+{}', '+[1,"text"]', '+[3,[1]]'])
    expect(joinPiece([], Buffer.from(text))._tag).toBe('Left');
});
