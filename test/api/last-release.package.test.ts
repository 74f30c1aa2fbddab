/** The programs that the last release shows to its users compile against this build. */
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { lastRelease, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { packageRoot } from '../../src/platform/package-root.js';

describe.skipIf(whyNoBuild(lastRelease) !== undefined)('the last release', () => {
  let release: string;

  const node = (script: string, ...args: string[]) =>
    spawnSync(process.execPath, [join(packageRoot, script), ...args], { encoding: 'utf8' });
  const compiled = () => node('node_modules/typescript-7/bin/tsc', '-p', join(release, 'programs.json'));

  beforeAll(() => {
    // Inside this package and without a package.json of its own, `ironkeel` is this build.
    mkdirSync(join(packageRoot, '.ironkeel'), { recursive: true });
    release = mkdtempSync(join(packageRoot, '.ironkeel', 'last-release-'));
    const paths = ['.', ':!package.json', ':!test/upgrade/earlier'];
    const archive = execFileSync('git', ['archive', lastRelease, ...paths], { cwd: packageRoot, maxBuffer: 2 ** 30 });
    execFileSync('tar', ['-x', '-C', release], { input: archive });
    const programs = { extends: './tsconfig.check.json', include: ['examples', 'templates'] };
    writeFileSync(join(release, 'programs.json'), JSON.stringify(programs));
  });
  afterAll(() => rmSync(release, { recursive: true }));

  it('has code blocks that compile', () => {
    expect(node('scripts/check-docs.mjs', release, 'docs/compatibility.md')).toMatchObject({
      stderr: '',
      stdout: expect.stringMatching(/^docs: [1-9]\d+ code blocks, 0 problems/),
    });
  });

  it('has examples and templates that compile, unless they import a name that only that release has', () => {
    expect(compiled()).toMatchObject({ status: 0, stdout: '' });
    appendFileSync(join(release, 'examples/bank.ts'), "export { LegacyKvKeyReply } from 'ironkeel/systems/ironrsm';\n");
    expect(compiled().stdout).toContain('has no exported member');
  });
});
