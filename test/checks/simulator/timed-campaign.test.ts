/** The campaign of `ironkeel check`, on a simulation that repeats one real result with changes. */
import { expect, it } from 'vitest';
import { type CampaignResult, SilentCanaries } from '../../../src/checks/simulator/campaign/campaign.js';
import { type TimeLimits, timedCampaign } from '../../../src/checks/simulator/campaign/timed.js';
import { OutOfTime, type RunOptions, type RunResult } from '../../../src/checks/simulator/run-result.js';
import { lock } from '../../../systems/lock/system.js';

const options = { seed: 1, steps: 1, faults: [], nodes: 2 };
const real = await lock.simulation('host');
const result = await real.run(options);

const ends = { endMs: 20, fullRunEndMs: 25, runsEndMs: 60, selfTestsEndMs: 80 };

/** The time is spent after 20 calls of `run`. The first seed takes two. */
const campaignOf = (
  change: (call: number) => Partial<RunResult>,
  silent: string[] = [],
  limits: Partial<TimeLimits> = {},
): Promise<CampaignResult> => {
  let calls = 0;
  const run = async ({ tier }: RunOptions) => ({ ...result, ...(tier === 'light' && { tier }), ...change(calls++) });
  const tryCanaries = async () => ({ silent, untried: [], violating: undefined });
  return timedCampaign({ ...real, run, tryCanaries }, options, { ...ends, clock: () => calls, ...limits });
};

it('mixes light and full runs until its time is spent', async () => {
  expect(await campaignOf(() => ({ completed: { get: 1 } }))).toMatchObject({ runs: 19, lightRuns: 17, differing: [] });
});

it('takes more time while no request completes, and is then inconclusive', async () => {
  const inconclusive = expect.stringContaining('no client request completed');
  expect(await campaignOf(() => ({ completed: { get: 0 } }))).toMatchObject({ runs: 59, inconclusive });
});

it('does not wait for its first full run beyond the limit', async () => {
  const campaign = await campaignOf(() => ({ completed: { get: 1 } }), [], { endMs: 1, fullRunEndMs: 4 });
  expect(campaign).toMatchObject({ runs: 3, lightRuns: 3, complete: true });
});

it('aborts a real run in flight, and is inconclusive without a finished one', async () => {
  let readings = 0;
  const limits = { ...ends, clock: () => (++readings > 3 ? 60 : 0) };
  expect(await timedCampaign(real, { ...options, steps: 100_000 }, limits)).toMatchObject({
    runs: 0,
    givenUpIn: ['seed 1'],
    inconclusive: expect.stringContaining('no simulated run finished'),
  });
});

it('aborts the real self-tests, and is then inconclusive', async () => {
  let calls = 0;
  const run = async () => ({ ...result, completed: { get: ++calls } });
  const limits = { ...ends, selfTestsEndMs: 20, clock: () => calls };
  expect((await timedCampaign({ ...real, run }, options, limits)).inconclusive).toContain('self-tests did not finish');
});

it('keeps a violation that it finds at the end of its time', async () => {
  const found = { code: 'INVARIANT', rule: 'small', evidence: {} };
  let nowMs = 0;
  const run = async ({ isLate }: RunOptions) => {
    if (isLate?.()) throw new OutOfTime();
    nowMs = 100;
    return { ...result, found } as RunResult;
  };
  const campaign = await timedCampaign(
    { ...real, run },
    { ...options, drawChecks: true },
    { ...ends, clock: () => nowMs },
  );
  expect(campaign.found).toEqual([found]);
});

it('notices a system that is not deterministic, and a checker that fails its self-test', async () => {
  expect(await campaignOf((call) => ({ traceHash: String(call) }))).toMatchObject({ differing: [1] });
  await expect(campaignOf(() => ({}), ['an invariant'])).rejects.toThrow(SilentCanaries);
});
