/** The built-in plants fit the built code, and follow the rules for plants. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseAst } from 'vitest/node';
import { applyPatch, kindOf, PatchMismatch } from '../../src/checks/plants/plant.js';
import { explorationPlants, patchesOf, plants } from '../../src/cli/plants/plants.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { recordedSeedOf } from '../../src/tools/campaign/plants/seeds.js';
import { corpus, seeded } from './corpus.js';

const names = [
  ...Object.entries(plants).flatMap(([system, list]) => list.map(({ id }) => `${system}/${id}`)),
  ...Object.entries(explorationPlants).flatMap(([model, list]) => list.map(({ id }) => `explore/${model}/${id}`)),
];

/** The simulator, and the parts of a system that draw its runs or list its invariants. */
const simulation = /^src\/checks\/simulator\/|\/simulation(\/|\.js)|^systems\/.*\/invariants(\/|\.js)/;

describe('the corpus', () => {
  it('steers by options: only a check fault patches the simulation', () => {
    const patching = corpus.filter(({ plant }) => plant.patches.some(({ file }) => simulation.test(file)));
    expect(new Set(patching.map(({ plant }) => kindOf(plant)))).toEqual(new Set(['check fault']));
  });

  it('has a recorded seed for every bug and check fault', () => {
    const ids = seeded.filter((located) => recordedSeedOf(located) === undefined).map(({ plant }) => plant.id);
    expect(ids, `run: ironkeel plants --record --only ${ids.join(',')}`).toEqual([]);
  });

  it('has a unique name for each plant', () => {
    expect(new Set(names).size).toBe(names.length);
  });

  it.each(names)('patches the built code: %s', async (name) => {
    const sources = new Map<string, string>();
    for (const patch of await patchesOf(name)) {
      const source = sources.get(patch.file) ?? readFileSync(join(packageRoot, 'dist', patch.file), 'utf8');
      sources.set(patch.file, applyPatch(source, patch));
    }
    expect(sources.size).toBeGreaterThan(0);
    // A text may still be found where the code around it has changed.
    for (const source of sources.values()) parseAst(source);
  });

  it('has bugs, controls and checker faults', () => {
    const kinds = Object.values(plants).flatMap((list) => list.map(kindOf));
    for (const kind of ['bug', 'control', 'check fault']) expect(kinds).toContain(kind);
  });

  it('names, for each checker fault, a bug that the check catches', () => {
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

  it('treats all whitespace as equal, and inserts its replacement literally', () => {
    expect(applyPatch('x; if (a <   b) return 1; y;', patch)).toBe('x; return $&; y;');
  });

  it.each([
    ['nowhere', 'x;', 0],
    ['twice', 'if (a < b) return 1; if (a < b) return 1;', 2],
  ])('that matches %s is refused', (_, source, times) => {
    expect(() => applyPatch(source, patch)).toThrow(PatchMismatch);
    expect(() => applyPatch(source, patch)).toThrow(`occurs ${times} times in a.js`);
  });
});
