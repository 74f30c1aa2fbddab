import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readRegressions, saveRegression } from '../../../src/checks/suite/regressions.js';

it('replays each saved run with the protocol version under which it failed', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'regressions.json');
  const save = (seed: number, protocolVersion: number): number => {
    const run = { seed, steps: 10, faults: [], nodes: null };
    saveRegression({ path, system: 'tally', protocolVersion, runs: [] }, run);
    return JSON.parse(readFileSync(path, 'utf8')).version;
  };
  expect([save(1, 1), save(2, 2), save(3, 1)]).toEqual([5, 5, 5]);
  expect(readRegressions(path, 'tally').runs.map(({ holdVersion }) => holdVersion)).toEqual([1, 2, 1]);
});

it('replays a run with reboots only if it was saved with them', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'regressions.json');
  for (const faults of [['loss'], ['loss', 'reboot']] as const)
    saveRegression({ path, system: 'tally', runs: [] }, { seed: 1, steps: 10, faults, nodes: null });
  const { runs } = readRegressions(path, 'tally');
  expect(runs.map(({ faults, reboots }) => [faults, reboots])).toEqual([
    [['loss'], undefined],
    [['loss'], true],
  ]);
});
