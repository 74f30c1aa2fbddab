/**
 * What a campaign finds it gives back: a violation is told as one, whatever canaries met; a system that does little is
 * not held against the checks; codes of a system's own are known by the check that was asked.
 */

import { describe, expect, it } from 'vitest';
import type { HistoryVerdict } from '../../../src/checks/linearizability/index.js';
import { type CampaignOptions, campaign, simulationOf } from '../../../src/checks/simulator/campaign/campaign.js';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { type RunOptions, simulate } from '../../../src/checks/simulator/simulator.js';
import { holds } from '../../../src/spec/check.js';
import { E } from '../../../src/spec/prelude.js';
import { lockSimulation } from '../../lock/lock.js';
import { type CounterSystem, counterSystem } from './counter.js';

const options = (more: Partial<CampaignOptions> = {}): CampaignOptions => ({
  seed: 1,
  runs: 5,
  steps: 300,
  faults: faultNames,
  nodes: undefined,
  ...more,
});

const campaignOf = (system: CounterSystem, more?: Partial<CampaignOptions>) =>
  campaign(simulationOf(system), options(more));

const run = (more: Partial<RunOptions> = {}): RunOptions => ({
  seed: 1,
  steps: 300,
  faults: [],
  nodes: undefined,
  ...more,
});

const green = { found: [], unreached: [], untried: [], undecided: [], complete: true };

describe('a violation that needs no fault', () => {
  /** Wrong in host and protocol alike, in one cluster of five; the first is right. */
  const sometimesAhead = counterSystem({ ahead: (random) => (random.int(1, 5) === 2 ? 1 : 0) });

  it('is reported as a violation even if the first seed does not show it', async () => {
    const { found } = await campaignOf(sometimesAhead, { runs: 20 });
    expect(found).toMatchObject([{ code: 'COUNTED_AHEAD', check: 'REF', node: '10.0.0.1:7000' }]);
    const [{ seed, trace } = { seed: 0, trace: [] }] = found;
    expect(seed).toBeGreaterThan(1);
    expect(trace.at(-1)?.events.join()).toContain('added');
  });

  it('is reported even if no requested seed shows it', async () => {
    const asked = run();
    expect((await simulate(sometimesAhead, asked)).found).toBeUndefined();
    const { found, foundIn, complete } = await campaignOf(sometimesAhead, { ...asked, runs: 1 });
    expect([found.length, complete]).toEqual([1, true]);
    // What the campaign says leads to the same again.
    expect((await simulate(sometimesAhead, foundIn as RunOptions)).found).toEqual(found[0]);
  });

  it('does not take precedence over the violation of a single requested seed', async () => {
    let seed = 100;
    while ((await simulate(sometimesAhead, run({ seed }))).found === undefined) seed++;
    expect((await campaignOf(sometimesAhead, { ...run({ seed }), runs: 1 })).found).toMatchObject([{ seed }]);
  });
});

describe('a mostly idle system', () => {
  it('passes if it acts only on requests', async () => {
    expect(await campaignOf(counterSystem())).toMatchObject(green);
    expect(await campaignOf(counterSystem(), { faults: [] })).toMatchObject(green);
  });

  it('passes if its timers are longer than a run without timers', async () => {
    const holdMs = 60_000;
    const slow: typeof lockSimulation = {
      ...lockSimulation,
      goals: ['grant'],
      draw: (random, draw) => {
        const cluster = lockSimulation.draw(random, draw);
        const parameters = { ...cluster.constants.parameters, holdMs, resendMs: 50 * holdMs };
        const constants = { ...cluster.constants, parameters };
        const withinMs = 10 * holdMs * (cluster.hosts.length + 1);
        return { ...cluster, constants, progress: (healed) => ({ ...required(cluster.progress?.(healed)), withinMs }) };
      },
    };
    expect(await campaign(simulationOf(slow), options({ faults: [] }))).toMatchObject(green);
  });

  it('reports self-tests that could not run as untried, and blames no check', async () => {
    const { untried, found } = await campaignOf(counterSystem({ quiet: () => true }), { faults: [] });
    expect(found).toEqual([]);
    expect(untried).toContainEqual(expect.stringContaining('a host that loses what it sends could not be tested'));
  });

  it('still fails if the judge compares nothing', async () => {
    const system = counterSystem();
    const { definition } = system;
    const blind = { kind: 'whole' as const, name: 'count', host: () => 0, protocol: () => 0 };
    const refinement = { ...definition.refinement, components: [blind] };
    const uncompared = campaignOf({ ...system, definition: { ...definition, refinement } });
    await expect(uncompared).rejects.toThrow('a host that goes on while its protocol rests was planted');
  });
});

const required = <T>(value: T | undefined): T => {
  if (value === undefined) throw new Error('there is none');
  return value;
};

describe('a system-defined violation code', () => {
  const system = counterSystem();
  const violation = { code: 'MY_OWN_CODE', rule: 'a rule of mine', evidence: {} };
  const mine = E.left(violation);
  const invariant = { name: 'mine', source: 'this test', check: () => holds, checkChange: () => holds };
  const verdict: HistoryVerdict = { answer: 'not', violation };
  const withCluster = (more: object): CounterSystem => ({
    ...system,
    draw: (random, draw) => ({ ...system.draw(random, draw), ...more }),
  });
  const progress = { withinSteps: 9, withinMs: 9, reached: () => true, waitingFor: () => [], check: () => mine };
  const history = { strangerSent: () => undefined, spoil: () => undefined, judge: () => verdict };

  it.each([
    ['INV', 'an invariant, by the change', counterSystem({ invariants: [{ ...invariant, checkChange: () => mine }] })],
    ['INV', 'an invariant, from scratch', counterSystem({ invariants: [{ ...invariant, check: () => mine }] })],
    ['REF', 'the service', counterSystem({ justifies: () => mine })],
    ['LIVE', 'the demand for progress', withCluster({ progress: () => progress })],
    ['LIN', 'the history', withCluster({ history })],
  ])('is classified as %s if it comes from %s', async (check, _, broken) => {
    expect((await campaignOf(broken)).found).toMatchObject([{ code: 'MY_OWN_CODE', check }]);
  });
});
