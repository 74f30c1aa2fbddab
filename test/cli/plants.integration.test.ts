/** Plants fit the built code, and the command says so when one does not, or is not caught. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parseAst } from 'vitest/node';
import { applyPatch, kindOf, PatchMismatch } from '../../src/checks/plants/plant.js';
import { explorationPlants, patchesOf, plants } from '../../src/cli/plants/plants.js';
import { changedPackage } from './changed-package.js';
import { Bench, lastJson } from './command-line.js';

const root = fileURLToPath(new URL('../..', import.meta.url));

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const names = [
  ...Object.entries(plants).flatMap(([system, list]) => list.map(({ id }) => `${system}/${id}`)),
  ...Object.entries(explorationPlants).flatMap(([model, list]) => list.map(({ id }) => `explore/${model}/${id}`)),
];

describe('the corpus', () => {
  it('has a name of its own for each plant', () => {
    expect(new Set(names).size).toBe(names.length);
  });

  it.each(names)('patches the built code: %s', async (name) => {
    const sources = new Map<string, string>();
    for (const patch of await patchesOf(name)) {
      const source = sources.get(patch.file) ?? readFileSync(join(root, 'dist', patch.file), 'utf8');
      sources.set(patch.file, applyPatch(source, patch));
    }
    expect(sources.size).toBeGreaterThan(0);
    // A text may still be found where the code around it has changed.
    for (const source of sources.values()) parseAst(source);
  });

  it('has bugs, controls and faults of checks', () => {
    const kinds = Object.values(plants).flatMap((list) => list.map(kindOf));
    for (const kind of ['bug', 'control', 'check fault']) expect(kinds).toContain(kind);
  });

  it('names, for each fault of a check, a bug that the check catches', () => {
    for (const list of Object.values(plants)) {
      for (const { breaks, checks } of list.filter((plant) => kindOf(plant) === 'check fault')) {
        const bug = list.find(({ id }) => id === breaks);
        expect(bug === undefined ? undefined : kindOf(bug)).toBe('bug');
        expect(checks.some((check) => bug?.checks.includes(check))).toBe(true);
      }
    }
  });
});

describe('a patch', () => {
  const patch = { file: 'a.js', find: 'if (a < b)\n return 1;', replace: 'return $&;' };

  it('takes all blanks for equal, and its replacement as it stands', () => {
    expect(applyPatch('x; if (a <   b) return 1; y;', patch)).toBe('x; return $&; y;');
  });

  it.each([
    ['nowhere', 'x;', 0],
    ['twice', 'if (a < b) return 1; if (a < b) return 1;', 2],
  ])('that fits %s is refused', (_, source, times) => {
    expect(() => applyPatch(source, patch)).toThrow(PatchMismatch);
    expect(() => applyPatch(source, patch)).toThrow(`occurs ${times} times in a.js`);
  });
});

describe('ironkeel plants', () => {
  it('shows a bug caught by the check named, before anything left the node', async () => {
    const { code, stdout } = await bench.run('plants', 'ironrsm', '--only', 'R16', '--json');
    expect(code).toBe(0);
    const json = lastJson(stdout);
    expect(json).toMatchObject({ ok: true, command: 'plants', planted: 1, caught: 1, controls: 0, falseAlarms: 0 });
    expect(json.rows).toMatchObject([{ id: 'R16', caughtBy: 'RC', asExpected: true, stoppedBeforeRelease: true }]);
  });

  it('notices a main loop that sends what it refused', async () => {
    const { code, stdout } = await bench.run('plants', 'lock', '--only', 'LD1', '--json');
    expect(code).toBe(0);
    const json = lastJson(stdout);
    expect(json.rows).toMatchObject([{ id: 'LD1', caughtBy: 'RC', asExpected: true, stoppedBeforeRelease: false }]);
  });

  it('counts a plant whose patch does not fit as FAILED, and ends with 1', async () => {
    const bin = changedPackage(bench.folder, 'systems/ironrsm/host/learner.js', (source) =>
      source.replace('insertAscending(slot.senders, sender)', 'insertAscending(slot.senders, sender, undefined)'),
    );
    const command = [bin, 'plants', 'ironrsm', '--only', 'R16', '--json'];
    const { status, stdout } = spawnSync(process.execPath, command, { encoding: 'utf8' });
    expect(status).toBe(1);
    const json = lastJson(stdout);
    expect(json).toMatchObject({ ok: false, planted: 1, caught: 0 });
    expect(json.rows).toMatchObject([{ id: 'R16', asExpected: false }]);
    expect(stdout).toMatch(/FAILED: .*occurs 0 times in systems\/ironrsm\/host\/learner\.js/);
  });

  it('refuses systems and plants that it does not know', async () => {
    expect((await bench.run('plants', 'ironkeel')).code).toBe(2);
    const { code, stderr } = await bench.run('plants', '--only', 'R999');
    expect(code).toBe(2);
    expect(stderr).toContain('There is no planted bug "R999"');
  });
});
