/** IronKV's invariants on keys and streams, as an inductive whole. */
import { describe, expect, it } from 'vitest';
import { ironkvInduction } from '../../systems/ironkv/checks/models/induction/induction.js';

describe("IronKV's invariants", () => {
  it('depend on each other: without MovesAreOwned, a host delegates keys that it does not own', () => {
    const { found } = ironkvInduction(1, 1, 'MovesAreOwned');
    expect(found).toMatchObject({ invariant: 'EachKeyClaimedInExactlyOnePlace' });
    expect(found?.action).toContain('delegate');
  });
});
