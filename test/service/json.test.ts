/** Logs and digests hold the JSON of replies, so its text must never change. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { fromSortedPlain, toPlain } from '../../src/protocol/values/plain.js';
import { fromJson, jsonOf } from '../../src/services/language.js';
import { E } from '../../src/spec/prelude.js';

const sortingFields = (_: string, value: unknown): unknown =>
  typeof value !== 'object' || value === null || Array.isArray(value)
    ? value
    : Object.fromEntries(
        Object.entries(value)
          .filter(([, field]) => field?.['#undefined'] !== true)
          .sort(([a], [b]) => (a < b ? -1 : 1)),
      );

const name = fc.constantFrom('b', 'a', 'B', '10', '9', '', '#undefined', '__proto__', 'toJSON', 'é');

const { value: anyValue } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(undefined, null, true, -0, 1.5, Number.NaN, 7n, 'text\n', Uint8Array.of(1, 2)),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.array(fc.tuple(name, tie('value')), { maxLength: 4 }).map(Object.fromEntries),
    tie('value').map((item) => PersistentMap.of([['key', item ?? null]])),
  ),
}));

test('jsonOf gives the plain form, with sorted fields and without undefined ones', async () => {
  const agrees = (value: unknown): void => {
    expect(jsonOf(value)).toBe(JSON.stringify(toPlain(value), sortingFields));
  };
  await fc.assert(fc.property(anyValue, agrees), { seed: 1, numRuns: 3000 });
});

test('fromJson reads any text as JSON.parse and fromSortedPlain do', async () => {
  const piece = fc.constantFrom(...' \n\u00a0-+.0e1E"[]{}:,_x', 'true', 'null', '1e999', '"\\u0023bigint"', '"7"');
  const nested = (depth: number): string => `${'['.repeat(depth)}1${']'.repeat(depth)}`;
  const text = fc.oneof(fc.string({ unit: piece, maxLength: 5 }), anyValue.map(jsonOf));
  const agrees = (json: string): void => {
    const expected = E.chain(fromSortedPlain)(E.tryCatch(() => JSON.parse(json), String));
    expect(fromJson(json)).toEqual(E.isRight(expected) ? expected.right : undefined);
  };
  const examples = [[nested(199)], [nested(200)], ['{"\\u0023bigint":"7"}'], ['[1e999]'], [' -0 ']];
  await fc.assert(fc.property(text, agrees), { seed: 1, numRuns: 3000, examples });
});
