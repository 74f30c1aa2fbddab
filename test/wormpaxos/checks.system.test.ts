/** WormPaxos in the simulator and the model checker. */
import { expect, it } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { onSpec } from '../../src/index.js';
import { wormpaxos, wormpaxosLayer } from '../../systems/wormpaxos/system.js';
import { campaignOnly, sized } from '../campaign-size.js';
import { explored, goodRuns, runOf } from '../transformers/runs.js';

it.each([...campaignOnly(['paxos', 'sticky']), ['chain', 'rotating']])(
  'serves its clients under all faults on %s registers, with %s leadership',
  async (registers, leadership) => {
    const options = { steps: 200, nodes: 3, drawChecks: true, systemOptions: { registers, leadership } };
    const reached = await goodRuns(await wormpaxos.simulated(), 2, faultNames, options);
    expect(reached['executed request']).toBeGreaterThan(0);
    expect(reached.trim).toBeGreaterThan(0);
  },
  240_000,
);

it.each(['sticky', ...campaignOnly('rotating')])(
  'serves its clients under all faults while it pads its segments, with %s leadership',
  async (leadership) => {
    const options = { steps: 200, nodes: 3, parameters: { segmentBytesMax: 40 }, systemOptions: { leadership } };
    const reached = await goodRuns(await wormpaxos.simulated(), sized(2, 60), faultNames, options);
    expect(reached.padding).toBeGreaterThan(0);
    expect(reached['executed request']).toBeGreaterThan(0);
  },
  240_000,
);

it("writes a lone request that stands behind a crashed replica's turn", async () => {
  // In this run leadership rotates, the first replica crashes, and only the coordinator's tick is left to write.
  const run = runOf(24, faultNames, {
    steps: 150,
    holdVersion: 2,
    drawChecks: true,
    systemOptions: { registers: 'paxos' },
  });
  const { found, reached } = await simulate(await wormpaxos.simulated(), run);
  expect(found).toBeUndefined();
  expect(reached['turn taken over']).toBeGreaterThan(0);
}, 240_000);

it("serves its clients on the registers' spec alone", async () => {
  const reached = await goodRuns(await onSpec(wormpaxosLayer).simulated(), 2, ['loss', 'restart'], { nodes: 3 });
  expect(reached['executed request']).toBeGreaterThan(0);
}, 240_000);

it.each(['rotating', ...campaignOnly('wormpaxos')])(
  "has no violation in the model %s, on the registers' spec",
  async (name) => {
    expect(await explored(wormpaxos, name, [2, 1])).toMatchObject({ complete: true, found: [], fault: undefined });
  },
  240_000,
);
