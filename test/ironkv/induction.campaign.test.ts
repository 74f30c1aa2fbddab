/** IronKV's invariants on keys and streams, as an inductive whole. */
import { describe, expect, it } from 'vitest';
import { ironkvInduction } from '../../systems/ironkv/checks/models/induction/induction.js';

describe("IronKV's invariants", () => {
  it('are kept by every step from every state of a small domain that satisfies them', () => {
    const result = ironkvInduction(1, 1);
    expect(result).toMatchObject({ found: undefined, initiallyFalse: undefined });
    expect(result).toMatchObject({ candidates: 17_264, drawn: 6_848, steps: 82_056 });
  });
});
