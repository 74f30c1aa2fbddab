/** The simulator checks a service's time, timers and versions. */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { firstTimer } from '../../src/replication/service/timers.js';
import { ironrsm } from '../../systems/ironrsm/index.js';
import { wormpaxos } from '../../systems/wormpaxos/index.js';
import { isCampaign, sized } from '../campaign-size.js';
import { firstFound, goodRuns, runOf } from '../transformers/runs.js';

const short = { steps: 200, nodes: 3 };
/** Until protocol version 10, every replica fires the timers itself, at a tick. */
const reexecuted = { ...short, holdVersion: 9 };
const jobs = fileURLToPath(new URL('../../examples/jobs/jobs-v2.ts', import.meta.url));
const system = await ironrsm.simulated(fileURLToPath(new URL('alarms.mjs', import.meta.url)));

/** Host, protocol and spec share the faulty application, so only the reference service can notice it. */
const withApplication = (change) => ({
  ...system,
  draw: (random, options) => {
    const cluster = system.draw(random, options);
    Object.assign(cluster.constants, { app: { ...cluster.constants.app, ...change(cluster.constants.app) } });
    return cluster;
  },
});

const withSweep = (sweep) =>
  withApplication(({ expiry }) => ({ expiry: { ...expiry, sweep: (app, nowMs) => sweep(expiry.sweep, app, nowMs) } }));

it.each(sized([ironrsm], [ironrsm, wormpaxos]))(
  'the job queue fires timers and switches its version on $name',
  async (engine) => {
    expect(
      Object.keys(
        await goodRuns(await engine.simulated(jobs), sized(1, 60), sized([], faultNames), { steps: sized(400, 1000) }),
      ),
    ).toEqual(expect.arrayContaining(['timer fired', 'switch to version 2 of the service']));
  },
);

it.each([
  ['fires early', withSweep((sweep, app, nowMs) => sweep(app, nowMs + 1e7))],
  [
    'stays pending',
    withSweep((sweep, app, nowMs) =>
      app.timers && firstTimer(app.timers) ? { ...sweep(app, nowMs), timers: app.timers } : app,
    ),
  ],
  [
    'starts at a wrong time',
    withApplication(({ apply }) => ({ apply: (app, line, nowMs) => apply(app, line, nowMs + 1) })),
  ],
])('a timer that %s is reported', async (_, faulty) => {
  expect((await firstFound(faulty, [], reexecuted))?.rule).toContain('once and at the right time');
});

it('a leader that never ticks is reported', async () => {
  const faulty = withApplication(({ expiry }) => ({ expiry: { ...expiry, isPending: () => false } }));
  expect(JSON.stringify(await firstFound(faulty, [], reexecuted))).toContain('to fire');
});

it('a log whose time outruns real time is reported', async () => {
  const atHalfSpeed = (client) => ({
    ...client,
    start: (io) =>
      client.start({ ...io, nowMs: () => Math.floor(io.nowMs() / 2), after: (ms, run) => io.after(2 * ms, run) }),
  });
  const draw = (random, options) => {
    const cluster = system.draw(random, options);
    return { ...cluster, clients: cluster.clients.map((client) => (client.bind ? client : atHalfSpeed(client))) };
  };
  expect((await firstFound({ ...system, draw }, [], short))?.rule).toBe('no timer fires early');
});

it.runIf(isCampaign)('a replica that overlooks the timers of a recovered state is reported', async () => {
  const faulty = withApplication(({ apply, expiry }) => {
    const noticed = new WeakSet<object>();
    const noticing = (before, after) => {
      if (after.timers && after.timers !== before.timers) noticed.add(after.timers);
      return after;
    };
    return {
      apply: (app, line, nowMs) => {
        const applied = apply(app, line, nowMs);
        return { ...applied, state: noticing(app, applied.state) };
      },
      expiry: {
        ...expiry,
        sweep: (app, nowMs) => noticing(app, expiry.sweep(app, nowMs)),
        isPending: (app) => expiry.isPending(app) && noticed.has(app.timers),
      },
    };
  });
  // The runs of these seeds have lone timers. Other clients would soon schedule a timer that hides the fault.
  const run = runOf(4, ['restart'], { ...reexecuted, tier: 'light', strengths: { restart: 1 } });
  expect((await simulate(system, run)).found).toBeUndefined();
  const waits = async (seed: number): Promise<boolean> =>
    JSON.stringify((await simulate(faulty, { ...run, seed })).found ?? null).includes('to fire');
  expect((await waits(4)) || (await waits(10)) || (await waits(16)) || (await waits(22))).toBe(true);
});
