/** Replicated IronKV in the simulator and the model checker. */
import { describe, expect, it } from 'vitest';
import { explore } from '../../src/checks/index.js';
import { ironkvReplicated } from '../../systems/ironkv-replicated/index.js';
import { sized } from '../campaign-size.js';

describe('ironkv-replicated', () => {
  it('runs without host code', async () => {
    const simulation = await ironkvReplicated.simulation('protocol');
    const { found, specSteps } = await simulation.run({ seed: 1, steps: 300, nodes: 2, faults: ['loss', 'pause'] });
    expect(found).toBeUndefined();
    expect(specSteps).toBeGreaterThan(0);
  });

  it('has no violation in any state of two groups, one move and one failover', async () => {
    const model = await ironkvReplicated.explorations['ironkv-replicated']?.make(sized(0, 1), 1, 1);
    if (model === undefined) throw new Error('ironkv-replicated has no model');
    const explored = await explore(model);
    expect(explored).toMatchObject({ found: [], complete: true });
    for (const states of Object.values(explored.reached)) expect(states).toBeGreaterThan(0);
  });
});
