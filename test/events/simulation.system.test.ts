/** The simulator sends keys and follows events under faults. The plants EF12 to EF19 show that its checks can fail. */
import { describe, expect, it } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { campaignOnly, sized } from '../campaign-size.js';
import { goodRuns } from '../transformers/runs.js';

const light = { tier: 'light', steps: 800, nodes: 3, drawChecks: true } as const;

describe.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos')])('on %s', (engine) => {
  const simulated = async () => (await systemNamed(engine)).simulated('shop');

  it('no event is missed or invented, and each key executes once', { timeout: 1_800_000 }, async () => {
    const reached = await goodRuns(await simulated(), sized(3, 100), faultNames, light);
    expect(Object.keys(reached)).toEqual(
      expect.arrayContaining(['event emitted', 'idempotency key kept', ...campaignOnly('event dropped')]),
    );
  });

  it('a request that emits is refused until the cluster logs effects', { timeout: 1_800_000 }, async () => {
    for (const options of [{ systemOptions: { upgrades: true } }, { holdVersion: 9 }]) {
      const reached = await goodRuns(await simulated(), sized(1, 20), faultNames, { ...light, ...options });
      expect(reached['executed request']).toBeGreaterThan(0);
    }
  });
});
