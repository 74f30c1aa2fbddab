/** The simulator judges the claims about a step in its own runs, and not only in the trial before them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { simulationNamed } from '../../src/cluster/registry/systems.js';
import { violationHeadline } from '../../src/tools/status/violation-words.js';

const directory = mkdtempSync(join(tmpdir(), 'ironkeel-claims-'));
afterAll(() => rmSync(directory, { recursive: true }));
afterEach(() => vi.unstubAllGlobals());

/** The claims hold until the test sets `isBroken`. No client guesses the number that the timer sends. */
const modules = {
  'add ensures: it is right': `requests: {
    add: { apply: (n) => [n + 1, 'ok'], ensures: { 'it is right': () => !globalThis.isBroken } } }`,
  'it rises': `requests: { add: { apply: (n) => [n + 1, 'ok'] } }, transitions: { 'it rises': () => !globalThis.isBroken }`,
  'ring ensures: its timer is right': `requests: {
    set: { timed: true, apply: (n, _, { schedule }) => [n + 1, schedule('t' + n, 1, { tag: 'ring', id: 987654 }) ?? 'ok'] },
    ring: { args: { id: S.nat }, apply: (n) => [n + 1, 'ok'],
      ensures: { 'its timer is right': (_, { id }) => id !== 987654 || !globalThis.isBroken } } }`,
};

it.each(Object.entries(modules))('a run reports "%s"', async (rule, fields) => {
  const file = join(directory, `${rule.replaceAll(/\W/g, '-')}.mjs`);
  const head = "import { S, service } from 'ironkeel';";
  writeFileSync(file, `${head}\nexport default service({ name: 'tally', init: 0, ${fields} });`);
  const simulation = await simulationNamed('ironrsm', 'host', file);
  const run = { seed: 1, tier: 'light', steps: 300, faults: [], nodes: 3 } as const;
  expect((await simulation.run(run)).found).toBeUndefined();
  vi.stubGlobal('isBroken', true);
  const { found } = await simulation.run(run);
  expect(found && violationHeadline(found)).toContain(`the rule "${rule}" is broken`);
});
