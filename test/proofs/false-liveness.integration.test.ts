/** The prover proves no claim in false-liveness.ts, and every twin. The model checker confirms which is which. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkTla, proveTla, type TlaProofResult } from '../../src/tla/index.js';
import { sized } from '../campaign-size.js';
import { directoryWith } from '../tla/specs.js';
import { chosen, livenessTwins, moduleOf, type Twins } from './false-liveness.js';

const prove = (twins: Twins, isTrue: boolean): Promise<TlaProofResult> =>
  proveTla('Claim.tla', { text: moduleOf(twins, isTrue), invariant: 'Inv', liveness: 'Live', effort: sized(0.1, 1) });

const violatedBy = async (twins: Twins, isTrue: boolean): Promise<string[]> => {
  const path = join(directoryWith({ 'Claim.tla': moduleOf(twins, isTrue) }), 'Claim.tla');
  const constants = twins.constants === undefined ? '' : `CONSTANTS ${chosen(twins.constants, isTrue)}`;
  const configText = `SPECIFICATION Spec INVARIANT Inv PROPERTY Live ${constants}`;
  return (await checkTla(path, { configText, deadlock: false })).violations.map(({ rule }) => rule);
};

const share = Object.entries(livenessTwins).filter((_, i) => sized(i % 10 === 0, true));

it.each(share)('does not assume that %s', async (_, twins) => {
  if (twins.because === undefined)
    expect([await violatedBy(twins, false), await violatedBy(twins, true)]).toEqual([['Live'], []]);
  const { result, obligations, text } = await prove(twins, false);
  expect(result, text).not.toBe('proved');
  // A typo, a wrong invariant or an empty spec must not pass for caution.
  expect(text).not.toMatch(/is not defined|no action can run/);
  for (const obligation of obligations) if (!obligation.isLiveness) expect(obligation.result, text).toBe('proved');
  const twin = await prove(twins, true);
  expect(twin.result, twin.text).toBe('proved');
});
