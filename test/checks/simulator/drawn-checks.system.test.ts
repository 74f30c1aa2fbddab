/** Runs that draw their expensive checks: what they leave out, and that nothing else about them changes. */
import { describe, expect, it } from 'vitest';
import { campaign, simulationOf } from '../../../src/checks/simulator/campaign/campaign.js';
import { runConfirmed } from '../../../src/checks/simulator/campaign/run.js';
import { checksOf, drawPeriod, expensiveChecks } from '../../../src/checks/simulator/drawn-checks.js';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { type RunOptions, simulate } from '../../../src/checks/simulator/simulator.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';
import { LockHost } from '../../../systems/lock/host.js';
import { sized } from '../../campaign-size.js';
import { lockSimulation } from '../../lock/lock.js';

const options = (seed: number, more: Partial<RunOptions> = {}): RunOptions => ({
  seed,
  steps: 200,
  faults: faultNames,
  nodes: undefined,
  drawChecks: true,
  ...more,
});

/** A seed that draws none of the expensive checks. */
const cheapSeed = drawPeriod;

/** The lock, with hosts that change their state on the quiet once they have held the lock twice. */
const secretive: typeof lockSimulation = {
  ...lockSimulation,
  definition: {
    ...lockSimulation.definition,
    createHost: (constants, me) => {
      const host = new LockHost(constants, me);
      const next = host.next.bind(host);
      host.next = (io) => {
        const { epoch } = host;
        next(io);
        if (epoch > 3 && host.epoch === epoch && !host.holds && !host.awaitsAnswer) host.epoch = epoch - 1;
      };
      return host;
    },
  },
};

describe('drawn checks', () => {
  it('are all made within any five consecutive seeds', () => {
    for (const first of [0, 3, 2 ** 40]) {
      const drawn = Array.from({ length: drawPeriod }, (_, i) => checksOf(options(first + i)));
      expect(drawn.flat().sort()).toEqual([...expensiveChecks].sort());
    }
  });

  it('are all made unless the run asks for drawing', () => {
    expect(checksOf({ seed: cheapSeed })).toEqual(expensiveChecks);
    expect(checksOf(options(cheapSeed))).toEqual([]);
    expect(checksOf(options(cheapSeed, { everyCrashPoint: true }))).toEqual(['crashPoints']);
  });

  it.each([
    ['without', { rollback: 0, truncate: 0, restart: 1, power: 1 }],
    ['with', { forget: 0, truncate: 1, restart: 1, power: 1 }],
  ])('leave the trace unchanged, %s guarded storage', async (_, strengths) => {
    for (let i = 1; i <= sized(3, 100); i++) {
      const run = options(i * cheapSeed, { strengths });
      const drawn = await simulate(lockSimulation, run);
      const thorough = await simulate(lockSimulation, { ...run, drawChecks: false });
      expect(drawn.traceHash).toBe(thorough.traceHash);
      expect(drawn.crashPoints).toBeLessThan(thorough.crashPoints);
    }
  });

  it('are named in the result, as far as they apply to the run', async () => {
    const short = { steps: 20, faults: [], nodes: 3 };
    const { checks } = await simulate(ironrsmSimulation, options(3, short));
    expect(checks).toEqual({ fullComparison: false, differentialTests: true });
  });

  it('are counted by a campaign', async () => {
    const run = options(1, { steps: 50, strengths: { restart: 1 } });
    const { checkedRuns } = await campaign(simulationOf(lockSimulation), { ...run, runs: 2 * drawPeriod });
    expect(checkedRuns).toEqual({ fullComparison: 2, crashPoints: 2, differentialTests: 2, provedModules: 2 });
  });

  it('still report an undeclared change, and a campaign then reports what every check finds', async () => {
    const run = options(cheapSeed, { faults: ['duplicate'], strengths: { duplicate: 1 } });
    expect((await simulate(secretive, run)).found?.check).toBe('RC');
    const confirmed = await runConfirmed(simulationOf(secretive), run);
    expect(confirmed).toEqual(await simulate(secretive, { ...run, drawChecks: false }));
    expect(confirmed.checks?.fullComparison).toBe(true);
  });
});
