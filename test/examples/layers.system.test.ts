import { expect, it } from 'vitest';
import claims, { layer } from '../../examples/layers/claims.js';
import { faultNames, onSpec } from '../../src/index.js';
import { explored, goodRuns } from '../transformers/runs.js';

it('gives each slot one owner, on the spec of the registers and on WormSpace', async () => {
  expect(await explored(layer, 'claims', [1])).toMatchObject({ complete: true, found: [] });
  for (const simulated of [await onSpec(layer).simulated(), await claims.simulated()])
    expect((await goodRuns(simulated as never, 2, faultNames, { steps: 150 })).answer).toBeGreaterThan(0);
});
