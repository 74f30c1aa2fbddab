/** The campaign of `ironkeel check`, on a simulation that repeats one real result with changes. */
import { expect, it } from 'vitest';
import { type CampaignResult, SilentCanaries } from '../../../src/checks/simulator/campaign/campaign.js';
import { timedCampaign } from '../../../src/checks/simulator/campaign/timed.js';
import type { RunOptions, RunResult } from '../../../src/checks/simulator/run-result.js';
import { lock } from '../../../systems/lock/system.js';

const options = { seed: 1, steps: 1, faults: [], nodes: 2 };
const real = await lock.simulation('host');
const result = await real.run(options);

/** The time is spent after 20 calls of `run`. The first seed takes two. */
const campaignOf = (change: (call: number) => Partial<RunResult>, silent: string[] = []): Promise<CampaignResult> => {
  let calls = 0;
  const run = async ({ tier }: RunOptions) => ({ ...result, ...(tier === 'light' && { tier }), ...change(calls++) });
  const tryCanaries = async () => ({ silent, untried: [], violating: undefined });
  return timedCampaign({ ...real, run, tryCanaries }, options, () => calls / 20);
};

it('mixes light and full runs until its time is spent', async () => {
  expect(await campaignOf(() => ({ completed: { get: 1 } }))).toMatchObject({ runs: 19, lightRuns: 17, differing: [] });
});

it('takes more time while no request completes, and is then inconclusive', async () => {
  const inconclusive = expect.stringContaining('no client request completed');
  expect(await campaignOf(() => ({ completed: { get: 0 } }))).toMatchObject({ runs: 59, inconclusive });
});

it('notices a system that is not deterministic, and a checker that fails its self-test', async () => {
  expect(await campaignOf((call) => ({ traceHash: String(call) }))).toMatchObject({ differing: [1] });
  await expect(campaignOf(() => ({}), ['an invariant'])).rejects.toThrow(SilentCanaries);
});
