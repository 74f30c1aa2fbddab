/** The source of Ironkeel that a new project names. test/package installs from each. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { installedFrom } from '../../src/cli/commands/new/dependency.js';
import { packageVersion } from '../../src/platform/package-root.js';

it.each([
  ['git+ssh://git@example.com/ironkeel.git#0a1b', 'git+ssh://git@example.com/ironkeel.git#0a1b'],
  ['https://example.com/ironkeel/-/ironkeel-0.3.0.tgz', `^${packageVersion()}`],
  ['git+https://token@example.com/ironkeel.git#0a1b', undefined],
  ['file:deleted.tgz', undefined],
  ['file:changed.tgz', undefined],
  [undefined, undefined],
])('after an install from %s, a project names %s', (resolved, dependency) => {
  const folder = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'node_modules'));
  writeFileSync(join(folder, 'changed.tgz'), 'other code');
  const packages = { 'node_modules/ironkeel': { resolved, integrity: 'sha512-AAAA' } };
  writeFileSync(join(folder, 'node_modules/.package-lock.json'), JSON.stringify({ packages }));
  expect(installedFrom(join(folder, 'node_modules/ironkeel'), join(folder, 'project'))).toBe(dependency);
});
