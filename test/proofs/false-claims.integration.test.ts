/** The prover proves none of the claims in false-claims.ts. */
import { expect, it } from 'vitest';
import { proveTla } from '../../src/tla/index.js';
import { sized } from '../campaign-size.js';
import { type Claim, falseClaims, trueClaims } from './false-claims.js';

/** A wrong encoding makes such small claims trivial, so a low limit loses little. The true claims pass with it. */
const effort = sized(0.01, 0.1);

const attempt = ({ body, ...claims }: Claim) => {
  const text = `---- MODULE Claim ----\nEXTENDS Integers, Sequences, FiniteSets, TLC\n${body}\n====`;
  return proveTla('Claim.tla', { ...claims, invariant: 'Inv', text, effort });
};

/** Any other refusal would mean that a claim has a typo, and tests nothing. */
const deliberateRefusal = /this exponent|no value; add|the subscript leaves out|temporal formula/;

it.each(Object.entries(trueClaims))('proves that %s', async (_, claim) => {
  expect((await attempt(claim)).result).toBe('proved');
});

const claims = Object.entries(falseClaims).filter((_, i) => sized(i % 6 === 1, true));

it.each(claims)('does not prove that %s', async (_, claim) => {
  const { result, reason, text } = await attempt(claim);
  expect(result, text).not.toBe('proved');
  if (result === 'refused') expect(reason).toMatch(deliberateRefusal);
});
