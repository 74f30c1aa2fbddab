/** The compiler's plants fit the built code. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseAst } from 'vitest/node';
import { applyPatch } from '../../src/checks/plants/plant.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { plants } from '../../src/tla/mpcal/plants.js';

it('gives each plant an id of its own', () => {
  expect(new Set(plants.map(({ id }) => id)).size).toBe(plants.length);
});

it.each(plants.map((plant) => [plant.id, plant] as const))('patches the built code: %s', (_, { patches }) => {
  for (const patch of patches) {
    const source = readFileSync(join(packageRoot, 'dist', patch.file), 'utf8');
    expect(parseAst(applyPatch(source, patch)).type).toBe('Program');
  }
});
