/** Simulated clusters in which replicas compute other replies and other states, under protocol version 9. */
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { Confirmation } from '../../src/node/confirmation/confirmation.js';
import { HeldResults } from '../../src/node/confirmation/held-results.js';
import { Tally } from '../../src/node/confirmation/tally.js';
import { failedText, oneHistory } from '../../src/replication/checks/simulation/ledger.js';
import { settingIn } from '../../src/replication/service/history.js';
import { campaignOnly, isCampaign, sized } from '../campaign-size.js';
import { firstFound, firstReaching, goodRuns, runOf } from '../transformers/runs.js';

afterEach(() => vi.restoreAllMocks());

const diverging = async (engine: string) => (await systemNamed(engine)).simulated('diverging');

const healthy = async (engine: string, module: string) =>
  (await systemNamed(engine)).simulated(fileURLToPath(new URL(module, import.meta.url)));

/** Some seeds draw an earlier protocol version, which confirms nothing. */
const firstViolation = async (system: Awaited<ReturnType<typeof diverging>>, steps: number) => {
  const options = { steps, nodes: 3, drawChecks: true };
  for (let seed = 1; seed <= 40; seed++) {
    const { found } = await simulate(system, runOf(seed, [], options));
    if (found !== undefined) return found;
  }
  return undefined;
};

it.each([
  ['ironrsm', 3],
  ...campaignOnly(['raft', 5], ['ironrsm', 5], ['raft', 3], ['wormpaxos', 3], ['wormpaxos', 5]),
])(
  'on %s with %i replicas, no acknowledged result is lost or changed',
  { timeout: 1_800_000 },
  async (engine, nodes) => {
    const options = { steps: sized(1000, 1500), nodes, reboots: true, drawChecks: true };
    // Few runs outvote a replica. Seed 10 fails a request whose reply was already discarded.
    const reached = await goodRuns(await diverging(engine), sized([3, 10, 18, 24], 50), faultNames, options);
    expect(reached['outvoted replica stops']).toBeGreaterThan(0);
    expect(reached['replica skips a call']).toBeGreaterThan(0);
    expect(reached['acknowledged result']).toBeGreaterThan(20);
    await firstReaching(await diverging(engine), 'replica rolls back', ['delay'], { steps: 600, nodes });
  },
);

it.each(['host', ...campaignOnly('protocol')])(
  'a new cluster replaces a leader that fails to turn confirmation on (%s)',
  async (runner) => {
    const { admits } = Confirmation.prototype;
    let [first, runs] = [undefined, 0];
    vi.spyOn(Confirmation.prototype, 'admits').mockImplementation(function (message, source) {
      if (message.tag !== 'upgrade' || settingIn(message) === undefined) return admits.call(this, message, source);
      first ??= this;
      return this !== first;
    });
    const simulation = await (await systemNamed('ironrsm')).simulation(runner, 'diverging');
    for (let seed = 1; seed <= 20 && runs < sized(1, 3); seed++) {
      first = undefined;
      const { found } = await simulation.run(runOf(seed, [], { steps: 50, nodes: 3 }));
      expect([seed, found]).toEqual([seed, undefined]);
      if (first !== undefined) runs++;
    }
    expect(runs).toBe(sized(1, 3));
  },
);

describe('the runs fail', () => {
  it('if results leave unconfirmed', async () => {
    vi.spyOn(HeldResults.prototype, 'mark').mockImplementation(() => undefined);
    const found = await firstViolation(await diverging('ironrsm'), 400);
    expect(found).toMatchObject({ rule: 'no acknowledged result is lost or changed' });
  });

  it.runIf(isCampaign)('if results are never confirmed', async () => {
    vi.spyOn(Tally.prototype, 'count').mockImplementation(() => undefined);
    const found = await firstViolation(await diverging('ironrsm'), 50);
    expect(found).toMatchObject({ code: 'NO_PROGRESS' });
  });

  const write = (request: string, text: string, mark?: string) => ({ request, text, mark });
  it.each([
    ['a write that is gone', [write('1', '|+', 'x'), write('2', '.|+')]],
    ['a read of another history', [write('1', '.|+'), { request: undefined, text: 'x', mark: undefined }]],
    ['two replies to one write', [write('1', '|+'), write('1', '|x')]],
    ['a write that has failed and succeeded', [write('1', failedText), write('1', '|+')]],
    ['two writes in one place', [write('1', '|+'), write('2', '|+')]],
  ])('for %s', (_, replies) => {
    expect([oneHistory(replies.slice(1))._tag, oneHistory(replies)._tag]).toEqual(['Right', 'Left']);
  });
});

it.runIf(isCampaign)("a run of a user's service fails if its results are never confirmed", async () => {
  vi.spyOn(Tally.prototype, 'count').mockImplementation(() => undefined);
  const system = await healthy('ironrsm', '../../examples/jobs/jobs-v2.ts');
  expect(await firstFound(system, ['reboot'], { steps: 100, reboots: true, holdVersion: 9 })).toMatchObject({
    code: 'NO_PROGRESS',
  });
});

it.runIf(isCampaign).each([
  ['ironrsm', '../../examples/jobs/jobs-v2.ts'],
  ['ironrsm', '../../examples/seats.ts'],
  ['raft', '../../examples/jobs/jobs-v2.ts'],
  ['wormpaxos', '../../examples/seats.ts'],
])('on %s, the healthy service %s is neither stopped nor stalled', { timeout: 1_800_000 }, async (engine, module) => {
  const marks = vi.spyOn(HeldResults.prototype, 'mark');
  const system = await healthy(engine, module);
  const options = { steps: 600, reboots: true, drawChecks: true, holdVersion: 9, parameters: { confirmResults: 1 } };
  await goodRuns(system, sized(3, 50), faultNames, options);
  expect(marks).toHaveBeenCalled();
});
