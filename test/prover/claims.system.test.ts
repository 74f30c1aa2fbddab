/** The induction never proves a false claim, and proves the true ones that use the same constructs. */
import { describe, expect, it } from 'vitest';
import { proveService } from '../../src/prover/prove.js';
import { reportOf } from '../../src/prover/report.js';
import { campaignOnly } from '../campaign-size.js';
import { falseClaims } from './false-claims.js';
import { pairs } from './pairs.js';
import { serviceOf } from './small-services.js';
import { trueClaims } from './true-claims.js';

describe.each(Object.entries(falseClaims))('a false claim about %s', (_, claims) => {
  it.each(Object.entries(claims))('is not proved: %s', async (_, code) => {
    // A search would refute most of them before the induction starts.
    const proof = await proveService(serviceOf(code), { isInductionOnly: true });
    expect(proof, reportOf(proof).join('\n')).toMatchObject({ gaps: expect.arrayContaining([expect.anything()]) });
  });
});

it.each(Object.entries(trueClaims))('a true claim is proved: %s', async (_, code) => {
  const proof = await proveService(serviceOf(code));
  expect(proof.result, reportOf(proof).join('\n')).toBe('proved');
});

it.each(Object.entries(pairs))('only the right one of two services is proved: %s', async (_, [right, wrong]) => {
  const proof = await proveService(serviceOf(right));
  expect(proof.result, reportOf(proof).join('\n')).toBe('proved');
  const failed = await proveService(serviceOf(wrong), { isInductionOnly: true });
  expect(failed, reportOf(failed).join('\n')).toMatchObject({ gaps: expect.arrayContaining([expect.anything()]) });
});

it.each(campaignOnly(...Object.entries(pairs)))(
  'the wrong one of two services is refuted: %s',
  async (_, [, wrong]) => {
    expect(await proveService(serviceOf(wrong))).toMatchObject({ result: 'counterexample' });
  },
);
