/** The variables that must be on disk follow from each module's `Crash` action, and a monitor enforces every one. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { KeptVariables } from '../../src/refinement/monitor/kept-variables.js';
import { Table } from '../../src/refinement/monitor/table.js';
import { Source } from '../../src/tla/syntax/source.js';
import { keptFileOf, keptVariablesOf } from './kept-variables.js';

const crashesOf = (system: string): string => join(packageRoot, 'systems', system, 'proof/Crashes.tla');

describe.each(['ironrsm', 'raft'])('%s', (system) => {
  it('has the list that its Crash action gives', async () => {
    await expect(keptFileOf(crashesOf(system))).toMatchFileSnapshot(`../../systems/${system}/proof/kept.ts`);
  });

  it('holds back each packet until each variable that it depends on is synced', () => {
    const derived = keptVariablesOf(crashesOf(system));
    for (const [channel, names] of Object.entries(derived.byChannel))
      for (const name of derived.variables) {
        const variables = Object.fromEntries(derived.variables.map((each) => [each, new Table([])]));
        const steps = { step: 5, durableStep: 4 };
        const kept = new KeptVariables(derived, variables, steps);
        variables[name]?.change([], [1]);
        expect(kept.unsyncedIn(channel)).toBe(names.includes(name) ? name : undefined);
        Object.assign(steps, { step: 6, durableStep: 5 });
        expect(kept.unsyncedIn(channel)).toBeUndefined();
      }
  });
});

it('follows a change of the Crash action', () => {
  const path = crashesOf('ironrsm');
  const text = readFileSync(path, 'utf8').replace(/^.*next' = .*$/m, '  /\\ UNCHANGED next');
  expect(keptVariablesOf(path).variables).toEqual(['config', 'maxBal', 'start', 'log', 'lead']);
  expect(keptVariablesOf(new Source(path, text)).byChannel.proposals).toContain('next');
});

it("holds back every packet after a node's own unsynced promise", () => {
  const variables = { config: 0, maxBal: 0, start: 0, log: 0, lead: 0 };
  const steps = { step: 5, durableStep: 4 };
  const kept = new KeptVariables(keptVariablesOf(crashesOf('ironrsm')), variables, steps);
  variables.maxBal = 7;
  expect(kept.unsyncedIn('proposals')).toBeUndefined();
  kept.hearsOwn('promises');
  expect(kept.unsyncedIn('proposals')).toBe('maxBal');
  steps.durableStep = 5;
  expect(kept.unsyncedIn('proposals')).toBeUndefined();
});
