/** A kept request returns the result that it declares, also if stored records have gained fields. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { S, service } from '../../src/index.js';
import { definitionOf, execute } from '../../src/services/definition.js';

const account = S.struct({ balance: S.nat, note: S.optional(S.text(8)) });
const returns = S.union(
  S.struct({ name: S.text(8) }),
  S.struct({ name: S.text(8), accounts: S.list(S.nullable(account), 3) }),
  S.bytes(4),
  S.literal('none'),
);
const requests = {
  look: { returns, read: (state: { record: unknown }) => state.record as never },
  take: { returns, apply: (state: { record: unknown }) => [{ record: 'none' }, state.record] as never },
};
const v1 = service({ name: 'bank', init: { record: 'none' as unknown }, requests });
const v2 = service({ name: 'bank', init: v1.init, requests: {}, upgrade: { from: v1, keep: ['look', 'take'] } });

const plain = { noNullPrototype: true };
const name = fc.string({ maxLength: 8 });
const anAccount = fc.record({ balance: fc.nat(), note: name }, { ...plain, requiredKeys: ['balance'] });
const record = fc.oneof(
  fc.record({ name }, plain),
  fc.record({ name, accounts: fc.array(fc.option(anAccount), { maxLength: 3 }) }, plain),
  fc.uint8Array({ maxLength: 4 }),
  fc.constant('none'),
);

const grown = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(grown);
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  const fields = Object.entries(value).map(([field, part]) => [field, grown(part)]);
  return { ...Object.fromEntries(fields), status: { since: 1 } };
};

it('a kept read or write answers as it did before the records grew', async () => {
  const property = fc.property(record, fc.constantFrom('look', 'take'), (old, tag) => {
    const [state, reply] = v2.apply({ record: grown(old) }, { tag });
    expect(reply).toEqual(old);
    expect(state.record).toEqual(tag === 'look' ? grown(old) : 'none');
  });
  await fc.assert(property, { seed: 1 });
});

const misfit = { error: expect.stringContaining('its "returns" allows only') };

it('a kept request still fails if a declared field is missing or has another type', () => {
  for (const record of [{ status: 1 }, { name: 7, status: 1 }])
    expect(v2.apply({ record }, { tag: 'look' })[1]).toEqual(misfit);
});

it('a further field fails a request that the version declares itself, and a kept one in an old log', () => {
  const state = { record: { name: 'ann', status: 1 } };
  expect(v1.apply(state, { tag: 'look' })[1]).toEqual(misfit);
  expect(execute(definitionOf(v2), state, { tag: 'look' }, { refusesNewFields: true }).reply).toEqual(misfit);
});
