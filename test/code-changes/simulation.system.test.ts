/** The simulator runs the real evaluator of a service, with deployments, a virtual clock and seeded randomness. */

import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { counterexamplesOf } from '../../src/checks/counterexamples/counterexamples.js';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { ServiceRunner } from '../../src/replication/effects/service-runner.js';
import { campaignOnly, sized } from '../campaign-size.js';
import { firstFound, firstReaching, goodRuns, runOf } from '../transformers/runs.js';

afterEach(() => vi.restoreAllMocks());

const tickets = fileURLToPath(new URL('../service/tickets.mjs', import.meta.url));

const simulated = async (engine: string, application: string) => (await systemNamed(engine)).simulated(application);

const light = { tier: 'light', steps: 400, nodes: 3, drawChecks: true } as const;
const full = { steps: 600, nodes: 3, reboots: true, drawChecks: true } as const;

describe.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos')])('on %s', (engine) => {
  it('a service that reads clocks and random sources passes', { timeout: 1_800_000 }, async () => {
    const system = await simulated(engine, tickets);
    const reached = await goodRuns(system, sized(2, 100), faultNames, light);
    await goodRuns(system, sized(1, 30), faultNames, full);
    expect(reached['executed request']).toBeGreaterThan(0);
  });
});

describe.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos')])('on %s', (engine) => {
  it('deployments migrate, change builds and roll back', { timeout: 1_800_000 }, async () => {
    const system = await simulated(engine, 'stock');
    const options = { ...light, systemOptions: { builds: true } };
    const reached = await goodRuns(system, sized(2, 100), faultNames, options);
    expect(reached).toHaveProperty(['new build takes over']);
    for (const goal of ['switch to version 2 of the service', 'earlier build takes over'])
      if (!reached[goal]) await firstReaching(system, goal, [], options);
  });

  it.each([
    ['an upgrade from re-execution to effects', { systemOptions: { upgrades: true } }],
    ...campaignOnly(['a cluster that holds protocol version 9', { holdVersion: 9 }]),
  ])('%s passes', { timeout: 1_800_000 }, async (_, options) => {
    const system = await simulated(engine, 'stock');
    const reached = await goodRuns(system, sized([1, 4], 60), faultNames, { ...light, steps: 800, ...options });
    expect(reached['timer fired']).toBeGreaterThan(0);
  });

  it('the understudy serves effects', async () => {
    const simulation = await (await systemNamed(engine)).simulation('protocol', 'stock');
    const { found, reached } = await simulation.run(runOf(1, faultNames, light));
    expect([found, reached['executed request'] > 0]).toEqual([undefined, true]);
  });
});

describe('a run fails', () => {
  const mismatch = { rule: expect.stringContaining('the log holds what each request, timer and migration does') };

  it('if a timer ends without its changes, and its counterexample replays', async () => {
    const { timer } = ServiceRunner.prototype;
    vi.spyOn(ServiceRunner.prototype, 'timer').mockImplementation(function (draft) {
      const next = timer.call(this, draft);
      return next && { ...next, state: draft.state };
    });
    const system = await simulated('ironrsm', 'stock');
    const found = await firstFound(system, [], light);
    expect(found).toMatchObject(mismatch);
    const counterexamples = counterexamplesOf(system);
    const made = await counterexamples.make(runOf(found.seed, [], light), { shrink: undefined, plant: undefined });
    expect(await counterexamples.replay(made.right.counterexample)).toMatchObject({ right: { same: true } });
    expect(await counterexamples.show(made.right.counterexample)).toMatchObject({ right: { found: mismatch } });
  });

  it('if a timer never fires', async () => {
    vi.spyOn(ServiceRunner.prototype, 'timer').mockReturnValue(undefined);
    const found = await firstFound(await simulated('raft', 'stock'), [], light);
    expect(found).toMatchObject({
      code: 'NO_PROGRESS',
      evidence: { waitingFor: expect.arrayContaining([expect.stringContaining('to fire')]) },
    });
  });

  it('if a migration fails', async () => {
    vi.spyOn(ServiceRunner.prototype, 'switched').mockReturnValue({ _tag: 'Left', left: 'it threw' });
    const found = await firstFound(await simulated('raft', 'stock'), [], light);
    expect(found).toMatchObject({ rule: 'no request fails with an internal error', evidence: { error: 'it threw' } });
  });
});

it('a seed repeats the clock and the random values of its run', async () => {
  const system = await simulated('raft', tickets);
  const [one, two] = [await simulate(system, runOf(2, [], light)), await simulate(system, runOf(2, [], light))];
  expect(one.traceHash).toBe(two.traceHash);
});
