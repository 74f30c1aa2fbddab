/** A counterexample that was saved is a test from then on: green where the bug is gone, and only there. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { writeCounterexample } from '../../src/checks/counterexamples/counterexample.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { counterexampleSuite } from '../../src/vitest/index.js';
import { lock } from '../../systems/lock/system.js';
import { firstSeed, greedyLock, lockCounterexamples, made, run, shrunkFully } from '../refinement/broken-systems.js';

const folder = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
const seed = await firstSeed((options) => simulate(greedyLock, options));
const { counterexample } = made(await lockCounterexamples.make(run(seed), shrunkFully));
writeFileSync(join(folder, 'greedy.json'), writeCounterexample(counterexample));
afterAll(() => rmSync(folder, { recursive: true }));

counterexampleSuite(lock, folder);

describe('if the bug is still present', () => {
  it('the steps reproduce it', async () => {
    const replayed = await lockCounterexamples.replay(counterexample);
    expect(replayed).toMatchObject({ right: { same: true, found: { code: counterexample.violation.code } } });
  });
});
