/** Logs and digests hold the JSON of replies, so its text must never change. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { toPlain } from '../../src/protocol/values/plain.js';
import { jsonOf } from '../../src/services/language.js';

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
