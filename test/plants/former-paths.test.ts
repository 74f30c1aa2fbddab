/** The table of moved modules must follow later moves. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { movedTo, renamedTo } from '../../src/cli/plants/former-paths.js';
import { packageRoot } from '../../src/system/modules/package-root.js';

it('leads only to files and directories that exist', () => {
  const targets = [...Object.values(movedTo).flat(), ...Object.values(renamedTo).map((path) => `${path}.ts`)];
  expect(targets.filter((path) => !existsSync(join(packageRoot, path)))).toEqual([]);
});
