/** Schedules: a recorded run runs again without a random source, and a counterexample's file says when it does not. */

import * as fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import {
  type Counterexample,
  readCounterexample,
  writeCounterexample,
} from '../../../src/checks/counterexamples/counterexample.js';
import { counterexamplesOf } from '../../../src/checks/counterexamples/counterexamples.js';
import { Recorder } from '../../../src/checks/counterexamples/recorder.js';
import { execute } from '../../../src/checks/counterexamples/scheduled-run.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { E } from '../../../src/spec/prelude.js';
import { plainIronrsm } from '../../../systems/ironrsm/checks/plain-constants.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';
import type { RsmTypes } from '../../../systems/ironrsm/refinement/types.js';
import { sized } from '../../campaign-size.js';
import type { LockTypes } from '../../lock/lock.js';
import { lockSimulation, plainLock } from '../../lock/lock.js';
import {
  angryLock,
  firstSeed,
  greedyLock,
  lockCounterexamples,
  made,
  rsmCounterexamples,
  run,
  secretiveLock,
  shrunkFully,
  unshrunk,
} from '../../refinement/broken-systems.js';

const seeds = fc.nat({ max: 2 ** 31 });

describe('a schedule', () => {
  it('reproduces the trace of a lock run, even if the judge rejects a host', async () => {
    await fc.assert(
      fc.property(seeds, async (seed) => {
        const recorder = new Recorder<LockTypes>();
        const { found } = await simulate(recorder.watch(greedyLock), run(seed));
        const again = execute(greedyLock, recorder.cluster, recorder.schedule);
        expect(again.traceHash).toBe(recorder.traceHash);
        expect(again.found?.code).toBe(found?.code);
      }),
      { numRuns: sized(6, 20) },
    );
  });

  it("reproduces an exception, and attributes it to the packet's sender", async () => {
    const seed = await firstSeed((options) => simulate(angryLock, options));
    const recorder = new Recorder<LockTypes>();
    const { found } = await simulate(recorder.watch(angryLock), run(seed));
    const again = execute(angryLock, recorder.cluster, recorder.schedule);
    expect(found?.code).toBe('STRANGER_STOPPED_HOST');
    expect(again.found).toMatchObject({ code: 'STRANGER_STOPPED_HOST', check: 'SEC', stoppedBeforeRelease: true });
    expect(again.traceHash).toBe(recorder.traceHash);
  });

  it('delivers no unsent packet, and steps no unknown host', async () => {
    const recorder = new Recorder<LockTypes>();
    await simulate(recorder.watch(lockSimulation), run(5, 60, []));
    const first = recorder.schedule.find((step) => step.receives.length > 0);
    if (first === undefined) throw new Error('nothing was received');
    const alone = execute(lockSimulation, recorder.cluster, [
      first,
      { ...first, node: first.receives[0]?.source ?? first.node },
    ]);
    expect(alone.happened[0]?.receives).toEqual([]);
    const nowhere = execute(lockSimulation, { ...recorder.cluster, hosts: [] }, [first]);
    expect(nowhere.happened).toEqual([]);
  });
});

describe('a counterexample', () => {
  let file: Counterexample;
  let text: string;
  beforeAll(async () => {
    const seed = await firstSeed((options) => simulate(greedyLock, options));
    file = made(await lockCounterexamples.make(run(seed), shrunkFully)).counterexample;
    text = writeCounterexample(file);
  });

  const read = (changed: string) => readCounterexample(JSON.parse(changed));

  it('round-trips through its file, and replays to the same hash and violation', async () => {
    expect(read(text)).toEqual(E.right(file));
    const replayed = await lockCounterexamples.replay(file);
    expect(replayed).toMatchObject(E.right({ same: true, partedAt: undefined, traceHash: file.traceHash }));
  });

  it('is the same for the same seed', async () => {
    const again = made(await lockCounterexamples.make(run(file.run.seed), shrunkFully));
    expect(again.counterexample).toEqual(file);
  });

  it('reports that it no longer reproduces on correct code', async () => {
    const fixed = counterexamplesOf(lockSimulation, plainLock);
    expect(await fixed.replay(file)).toMatchObject(E.right({ same: false, found: undefined, partedAt: undefined }));
    expect(await fixed.make(run(file.run.seed), unshrunk)).toEqual(
      E.left(`seed ${file.run.seed} did not reproduce the violation`),
    );
  });

  it('detects a nondeterministic host step, at creation and at replay', async () => {
    const secretive = counterexamplesOf(secretiveLock(), plainLock);
    const unstable = made(await secretive.make(run(file.run.seed), unshrunk));
    expect(unstable.deterministic).toBe(false);
    const replayed = await secretive.replay(file);
    expect(E.isRight(replayed) && replayed.right.partedAt).toBeGreaterThan(0);
  });

  it.each([
    [
      'another format',
      (t: string) => t.replace('ironkeel-counterexample', 'itf'),
      /not in the ironkeel-counterexample format/,
    ],
    [
      'another version',
      (t: string) => t.replace(/"version": \d/, '"version": 1'),
      /counterexample of format version 1, but this release reads versions 2/,
    ],
    ['a field that is missing', (t: string) => t.replace('"schedule"', '"steps"'), /damaged/],
    [
      'a number that was changed',
      (t: string) => t.replace(/"seed":\d+/, '"seed":99999'),
      /was changed after it was written/,
    ],
    [
      'a message that was changed',
      (t: string) => t.replace(/"epoch":\d+/, '"epoch":77'),
      /was changed after it was written/,
    ],
    ['a node count of zero', (t: string) => t.replace('"nodes":null', '"nodes":0'), /damaged.*run/],
    ['a negative request count', (t: string) => t.replace('"requests":null', '"requests":-1'), /damaged.*run/],
    ['a digest that was changed', (t: string) => t.replace(/"digest": "../, '"digest": "zz'), /was changed/],
  ])('with %s is refused in one sentence', (_, damage, sentence) => {
    const damaged = damage(text);
    expect(damaged).not.toBe(text);
    const result = read(damaged);
    expect(E.isLeft(result) && result.left).toMatch(sentence);
    expect(E.isLeft(result) && result.left).not.toContain('\n');
  });

  it('is refused if truncated at any position', () => {
    for (let length = 0; length < text.length - 2; length += 7) {
      const refused = (() => {
        try {
          return E.isLeft(read(text.slice(0, length)));
        } catch (error) {
          return error instanceof SyntaxError;
        }
      })();
      expect(refused, `${length} characters`).toBe(true);
    }
  });

  it('of another system is refused', async () => {
    const foreign = await rsmCounterexamples.replay(file);
    expect(E.isLeft(foreign) && foreign.left).toMatch(/the cluster in the file is not valid/);
    const cluster = plainIronrsm.describe((await drawnRsm()).constants);
    const nodes = cluster.nodes.map(({ id, address }) => ({ id, address: String(address) }));
    const mixed = { ...file, cluster: { nodes, application: 'kv', parameters: { ...cluster.parameters } } };
    const refused = await rsmCounterexamples.replay(mixed);
    expect(E.isLeft(refused) && refused.left).toMatch(/step \d+ receives a value that is not a message of this system/);
  });

  const drawnRsm = async () => {
    const recorder = new Recorder<RsmTypes>();
    await simulate(recorder.watch(ironrsmSimulation), run(1, 1));
    return recorder.cluster;
  };

  it('regenerates the constants from the seed if the system does not describe them', async () => {
    const undescribed = counterexamplesOf(greedyLock);
    const drawn = made(await undescribed.make(run(file.run.seed), shrunkFully)).counterexample;
    expect(drawn.cluster).toBeNull();
    expect(await undescribed.replay(drawn)).toMatchObject(E.right({ same: true }));
    expect(await undescribed.replay(file)).toEqual(
      E.left('the system cannot build a cluster from the constants in the file'),
    );
  });
});

it('a schedule with its hints repeats a run in which a leader was asked to hand over', async () => {
  const recorder = new Recorder<RsmTypes>();
  await simulate(recorder.watch(ironrsmSimulation), run(25_496_879));
  const { cluster, schedule, hints, traceHash } = recorder;
  expect([...hints.values()].flat()).toContain('handOver');
  expect(execute(ironrsmSimulation, cluster, schedule, { hints }).traceHash).toBe(traceHash);
});
