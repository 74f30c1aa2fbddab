import { expect, it } from 'vitest';
import { Random } from '../../src/platform/random.js';
import { proveService } from '../../src/prover/prove.js';
import { sized } from '../campaign-size.js';
import { generatedService, isRefuted } from './generated-claims.js';
import { serviceOf } from './small-services.js';

it('the verdicts on generated services agree with an exhaustive search', async () => {
  const random = new Random(1);
  const counts = { refuted: 0, proved: 0, open: 0 };
  for (let left = sized(12, 300); left > 0; left--) {
    const code = generatedService(random);
    const proof = await proveService(serviceOf(code), { isInductionOnly: true });
    const isFalse = isRefuted(code);
    // A reason would be a difference between the encoding and the real code.
    expect(proof, code).not.toHaveProperty('reason');
    expect(isFalse && proof.result === 'proved', code).toBe(false);
    counts[isFalse ? 'refuted' : proof.result === 'proved' ? 'proved' : 'open']++;
  }
  expect(counts.refuted).toBeGreaterThan(0);
  expect(counts.proved).toBeGreaterThan(counts.open);
}, 1_800_000);
