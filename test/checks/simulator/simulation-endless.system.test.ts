/**
 * Steps without an end: each is stopped and told with its seed and its node, whoever does not come to an end, and in
 * whatever runs it. The loops of these tests are real: their limit is far above any other step.
 */
import { describe, expect, it } from 'vitest';
import { execute } from '../../../src/checks/counterexamples/scheduled-run.js';
import { campaign, simulationOf } from '../../../src/checks/simulator/campaign/campaign.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { suiteOf } from '../../../src/checks/suite/suite.js';
import { holds } from '../../../src/spec/check.js';
import { endPoint } from '../../../src/spec/endpoint.js';
import { campaignOnly, isCampaign } from '../../campaign-size.js';
import { CounterHost, type CounterSystem, counterSystem } from './counter.js';

const node = '10.0.0.1:7000';
const run = { seed: 7, steps: 300, faults: [], nodes: undefined, stepMsMax: 400 };

const forever = (): never => {
  for (;;);
};

/** A host that never comes back from the step in which it counts the third request. */
class StuckHost extends CounterHost {
  override next(io: Parameters<CounterHost['next']>[0]): void {
    super.next(io);
    if (this.count >= 3) forever();
  }
}

const stuck = counterSystem({ createHost: (constants) => new StuckHost(constants) });

const invariant = { name: 'a hard one', source: 'this test', check: () => holds, checkChange: () => holds };

describe('a step that never returns', () => {
  it('ends the campaign, with seed, node and the steps before it', async () => {
    const { found, foundIn } = await campaign(simulationOf(stuck), { ...run, runs: 3 });
    expect(found).toMatchObject([{ code: 'HOST_ENDLESS', check: 'HOST', node, seed: foundIn?.seed }]);
    expect(found[0]?.step).toBe((found[0]?.trace.at(-1)?.step ?? 0) + 1);
  });

  it.runIf(isCampaign)("does not outlast the campaign's time limit, and its location is reported", async () => {
    const patient = { ...run, runs: 3, stepMsMax: 600_000, timeLimitMs: 2_500 };
    const { complete, givenUpIn } = await campaign(simulationOf(stuck), patient);
    expect(complete).toBe(false);
    expect(givenUpIn).toEqual([expect.stringMatching(/^seed \d+, where step \d+ of 10\.0\.0\.1:7000 had run for/)]);
  });

  it('is not reported at once, because a suspended machine looks the same', async () => {
    let slept = false;
    class SleepyHost extends CounterHost {
      override next(io: Parameters<CounterHost['next']>[0]): void {
        super.next(io);
        if (slept || this.count < 3) return;
        slept = true;
        forever();
      }
    }
    const sleepy = simulationOf(counterSystem({ createHost: (constants) => new SleepyHost(constants) }));
    expect((await sleepy.run(run)).found).toBeUndefined();
    expect(slept).toBe(true);
  });

  it.each<readonly [string, CounterSystem, object]>([
    ...campaignOnly([
      'the constructor of a host',
      counterSystem({ createHost: forever }),
      { code: 'HOST_ENDLESS', node, step: 0 },
    ]),
    ...campaignOnly([
      'a judge',
      counterSystem({
        invariants: [{ ...invariant, checkChange: ({ hosts }, { host }) => (host && hosts ? forever() : holds) }],
      }),
      { code: 'JUDGE_THREW', check: 'JUDGE', node },
    ]),
    [
      'a judge of the whole cluster',
      counterSystem({ invariants: [{ ...invariant, check: forever }] }),
      { code: 'JUDGE_THREW', check: 'JUDGE', node: 'cluster' },
    ],
  ])('is reported for %s', async (_, system, found) => {
    expect((await simulate(system, run)).found).toMatchObject({ ...found, seed: 7 });
  });

  it("is reported for a protocol, and does not leave the judge's substitute clock installed", async () => {
    const { definition } = counterSystem();
    const protocol = { ...definition.refinement.protocol, step: forever };
    const refinement = { ...definition.refinement, protocol };
    const system = { ...counterSystem(), definition: { ...definition, refinement } };
    const { now } = Date;
    expect((await simulate(system, run)).found).toMatchObject({ code: 'JUDGE_THREW', node });
    expect(Date.now).toBe(now);
  });

  it('is reported for a schedule', () => {
    const message = { tag: 'add', nonce: 1 } as const;
    const source = endPoint('10.9.9.9:1');
    const bytes = stuck.definition.refinement.codec.encode(message);
    const schedule = [1, 2, 3, 4].map((id) => ({
      id,
      node: endPoint(node),
      timeMs: id,
      receives: [{ source, bytes }],
    }));
    const cluster = { constants: { ahead: 0 }, hosts: [endPoint(node)] };
    const { found, happened } = execute(stuck, cluster, schedule, { stepMsMax: run.stepMsMax });
    expect(found).toMatchObject({ code: 'HOST_ENDLESS', check: 'HOST', node, at: 2 });
    expect(happened).toHaveLength(3);
  });

  it.runIf(isCampaign)('fails a suite whose codec or hosts hang even on empty input', async () => {
    const { codec } = stuck.definition.refinement;
    const refinement = { ...stuck.definition.refinement, codec: { ...codec, decode: forever } };
    const system = { ...stuck, definition: { ...stuck.definition, refinement, createHost: forever } };
    const { cases } = suiteOf(system, { codecRuns: 10, stepMsMax: 1_000 });
    const failure = (name: string) => Promise.resolve().then(cases.find((one) => one.name.startsWith(name))?.run);
    await expect(failure('every host starts')).rejects.toThrow(
      '10.0.0.1:7000 of cluster 1 has not reached its initial state',
    );
    await expect(failure('every message')).rejects.toThrow('the codec of counter is still running after 1 s');
  });

  it.runIf(isCampaign)('fails the cases of a suite, and does not keep the others waiting', async () => {
    const { cases } = suiteOf(stuck, { runs: 1_000, steps: 300, codecRuns: 10, scheduleRuns: 2, stepMsMax: 1_000 });
    const failures = new Map<string, string>();
    for (const { name, run: runCase } of cases) {
      await Promise.resolve()
        .then(runCase)
        .catch((error: Error) => failures.set(name, error.message));
    }
    const told = /^HOST_ENDLESS \(host failure\) in seed 1, step \d+ of 10\.0\.0\.1:7000/;
    expect(failures.get('the checks pass their self-tests')).toMatch(told);
    const steps = 'every host step is allowed by the protocol and meets the reduction obligation';
    expect(failures.get(steps)).toMatch(told);
  });
});
