import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readSeeds } from '../../src/campaign/plants/seeds.js';
import { headOf, runOptionsOf } from '../../src/checks/counterexamples/plain-form.js';
import { readRegressions, saveRegression } from '../../src/checks/suite/regressions.js';

const run = { seed: 1, steps: 10, faults: [], nodes: 3 };

describe.each([
  [undefined, 1],
  [2, 2],
])('a run saved under workload version %s replays under %i', (current, workloadVersion) => {
  it('from a counterexample', () => {
    expect(runOptionsOf(headOf('log', run, undefined, 1, current).run)).toMatchObject({ right: { workloadVersion } });
  });

  it('from a regressions file', () => {
    const directory = mkdtempSync(join(tmpdir(), 'ironkeel-workload-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const path = join(directory, 'regressions.json');
    saveRegression({ path, system: 'log', workloadVersion: current, runs: [] }, run);
    expect(readRegressions(path, 'log').runs).toMatchObject([{ workloadVersion }]);
  });
});

it.each([
  [{}, 5],
  [{ workloadVersion: 7 }, 1],
  [{ workloadVersion: 7, simulatorVersion: 2 }, 2],
])('a counterexample of a run with %j replays under simulator version %i', (versions, simulatorVersion) => {
  const saved = headOf('log', { ...run, ...versions }, undefined).run;
  expect(runOptionsOf(saved)).toMatchObject({ right: { simulatorVersion } });
});

it('regressions and plant seeds keep their simulator version', () => {
  const pathOf = (name: string): string => join(import.meta.dirname, 'earlier', 'simulator-2', name);
  expect(readRegressions(pathOf('regressions.json'), 'raft').runs).toMatchObject([
    { simulatorVersion: 2, tier: 'light' },
  ]);
  expect(readSeeds(pathOf('plant-seeds.json')).get('P1')?.scope.simulatorVersion).toBe(2);
});
