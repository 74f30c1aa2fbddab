/** Shrinking: less of everything, the same violation, and the same result each time. */

import { describe, expect, it } from 'vitest';
import { counterexamplesOf } from '../../../src/checks/counterexamples/counterexamples.js';
import { Recorder } from '../../../src/checks/counterexamples/recorder.js';
import { smallerRun } from '../../../src/checks/counterexamples/run-search.js';
import { execute } from '../../../src/checks/counterexamples/scheduled-run.js';
import { shrink } from '../../../src/checks/counterexamples/shrink.js';
import { subjectOf } from '../../../src/checks/counterexamples/subject.js';
import { type RunOptions, simulate } from '../../../src/checks/simulator/simulator.js';
import { ghost } from '../../../src/define/transformers/index.js';
import { everyHost } from '../../../src/refinement/cluster/cluster.js';
import { E } from '../../../src/spec/prelude.js';
import { lock } from '../../../systems/lock/system.js';
import type { LockTypes } from '../../lock/lock.js';
import { plainLock } from '../../lock/lock.js';
import {
  angryLock,
  firstSeed,
  greedyLock,
  limits,
  lockCounterexamples,
  made,
  rsmCounterexamples,
  run,
  shrunkFully,
  unshrunk,
} from '../../refinement/broken-systems.js';

describe('a counterexample of the lock', () => {
  it('shrinks although the run went on until the faulty step was on disk', async () => {
    const early = everyHost('the epoch is below 4', 'test', ({ epoch }) => (epoch < 4 ? undefined : { epoch }));
    const system = await ghost(lock, { init: () => 0, step: () => 0, invariants: () => [early] }).simulated();
    const counterexamples = counterexamplesOf(system);
    const whole = made(await counterexamples.make(run(43, 300, ['power']), unshrunk));
    expect(whole.kept.steps).toBeLessThan(whole.recorded.steps);
    const small = made(await counterexamples.make(run(43, 300, ['power']), shrunkFully));
    expect(small).toMatchObject({ deterministic: true, minimal: true });
  });

  it('shrinks to the handovers that the violation needs, on two hosts, with clocks from 0', async () => {
    const seed = await firstSeed((options) => simulate(greedyLock, options));
    const whole = made(await lockCounterexamples.make(run(seed), unshrunk));
    const small = made(await lockCounterexamples.make(run(seed), shrunkFully));
    expect(small.minimal).toBe(true);
    expect(small.deterministic).toBe(true);
    const { cluster, schedule, violation } = small.counterexample;
    expect(violation).toMatchObject({
      code: whole.counterexample.violation.code,
      rule: whole.counterexample.violation.rule,
    });
    expect(cluster?.nodes.length).toBe(2);
    // Epoch 7 is reached after six handovers; no step of a host can make two of them.
    expect(schedule?.length).toBeLessThanOrEqual(13);
    expect(schedule?.[0]?.timeMs).toBe(0);
    expect(small.recorded.steps).toBeGreaterThan(whole.kept.steps - 1);
  });

  it("shrinks an unauthorized sender's traffic to the relevant packets, in their simplest form", async () => {
    const seed = await firstSeed((options) => simulate(angryLock, options));
    const recorder = new Recorder<LockTypes>();
    await simulate(recorder.watch(angryLock), run(seed));
    const execution = execute(angryLock, recorder.cluster, recorder.schedule);
    if (execution.found === undefined) throw new Error('nothing was found');
    const start = { cluster: recorder.cluster, schedule: execution.happened, execution };
    const subject = subjectOf(angryLock, plainLock);
    const small = shrink(subject, start, execution.found, limits);
    const messages = small.schedule.flatMap((step) =>
      step.receives.map(({ bytes }) => angryLock.definition.refinement.codec.decode(bytes)),
    );
    expect(messages).toEqual(Array.from({ length: 3 }, () => E.right({ tag: 'statusRequest', nonce: 0 })));
  });

  it('stops at its limit with the best so far', async () => {
    const seed = await firstSeed((options) => simulate(greedyLock, options));
    const little = { plant: undefined, shrink: { ...limits, stepsMax: 400 } };
    const some = made(await lockCounterexamples.make(run(seed), little));
    expect(some.minimal).toBe(false);
    expect(some.kept.steps).toBeGreaterThan(13);
    expect(await lockCounterexamples.replay(some.counterexample)).toMatchObject(E.right({ same: true }));
  });
});

describe('a counterexample of IronRSM', () => {
  it('shrinks to a few steps that still reproduce it', async () => {
    // Shrinking ends in a local minimum, whose size depends on the run.
    let small = made(await rsmCounterexamples.make(run(1), shrunkFully));
    for (let seed = 2; seed <= 6 && small.kept.steps > 12; seed++)
      small = made(await rsmCounterexamples.make(run(seed), shrunkFully));
    expect(small.counterexample.violation).toMatchObject({ code: 'SENDS_MISMATCH', check: 'RC' });
    expect(small.kept.steps).toBeLessThanOrEqual(12);
    expect(small.kept.steps).toBeLessThan(small.recorded.steps);
    expect(await rsmCounterexamples.replay(small.counterexample)).toMatchObject(E.right({ same: true }));
  });
});

describe('a run without a schedule', () => {
  const found = { code: 'NO_PROGRESS', rule: 'r' } as never;
  const start: RunOptions = { ...run(1, 1000, ['loss', 'delay', 'corrupt']), nodes: 5 };
  const drawn = { nodes: 5, clients: 4 };

  it('shrinks to the faults, hosts, steps, clients and requests that it needs', async () => {
    const find = async ({ faults, nodes, steps }: RunOptions) =>
      faults.includes('delay') && (nodes ?? 9) >= 3 && steps >= 200 ? found : undefined;
    const small = await smallerRun(find, start, found, drawn, () => true);
    expect(small).toMatchObject({
      run: { faults: ['delay'], nodes: 3, steps: 200, clients: 1, requests: 0 },
      minimal: true,
    });
  });

  it('does not mistake another violation for the original, and stops on request', async () => {
    const other = async () => ({ code: 'INVARIANT', rule: 'r' }) as never;
    expect((await smallerRun(other, start, found, drawn, () => true)).run).toEqual(start);
    const stopped = await smallerRun(
      async () => found,
      start,
      found,
      drawn,
      () => false,
    );
    expect(stopped).toEqual({ run: start, attempts: 0, minimal: false });
  });
});
