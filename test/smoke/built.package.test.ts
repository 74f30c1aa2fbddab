/** What is published loads under plain Node: neither a bundler nor a test runner stands between. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { packed } from '../package/packed.js';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Runs `code` as a module in a Node of its own, in the package's folder; what it printed. */
const run = (code: string): string =>
  execFileSync(process.execPath, ['--input-type=module', '--eval', code], { cwd: root, encoding: 'utf8' });

describe('the built package', () => {
  it('exists (the test scripts build it)', () => {
    expect(existsSync(`${root}dist/src/index.js`)).toBe(true);
  });

  it('exports at run time exactly the values that the API report lists', () => {
    const report = readFileSync(`${root}api/current/exports.d.ts`, 'utf8');
    const entries = [
      ...report.matchAll(/^declare namespace entry_\w+ \{\n([\s\S]*?)^\}\nexport \{ \w+ as "(.*)" \};/gm),
    ]
      .map(([, body = '', specifier]) => ({
        specifier,
        names: body.match(/(?<=^ {2}export \{ (\S+ as )?)\S+(?= \};)/gm),
      }))
      .filter(({ names }) => names !== null);
    const specifiers = entries.map(({ specifier }) => specifier);
    expect(specifiers).toEqual(expect.arrayContaining(['ironkeel', 'ironkeel/host', 'ironkeel/systems/lock']));
    const loaded = run(`for (const name of ${JSON.stringify(specifiers)})
      console.log(Object.keys(await import(name)).join());`);
    expect(loaded.trimEnd().split('\n')).toEqual(entries.map(({ names }) => names?.join()));
  });

  it('has a command that runs directly from the checkout', () => {
    expect(statSync(`${root}bin/ironkeel.js`).mode & 0o111).toBe(0o111);
    expect(execFileSync(`${root}bin/ironkeel.js`, ['--version'], { encoding: 'utf8' })).toMatch(/^\d+\.\d+\.\d+\n$/);
  });

  it('carries the command, the code and the documents, and no tests', async () => {
    const { files } = await packed();
    const paths = files.map(({ path }) => path);
    const expected = ['bin/ironkeel.js', 'dist/src/index.js', 'dist/src/index.d.ts', 'dist/src/cli/main.js'];
    expect(paths).toEqual(expect.arrayContaining(expected));
    expect(paths).toEqual(expect.arrayContaining(['dist/systems/lock/index.js', 'dist/systems/ironrsm/index.js']));
    expect(paths).toContain('dist/src/package.json');
    expect(paths).toEqual(expect.arrayContaining(['README.md', 'LICENSE', 'CHANGELOG.md']));
    expect(paths.filter((path) => /^(dist\/)?(test|bench|node_modules)\//.test(path))).toEqual([]);
    expect(paths.filter((path) => path.endsWith('.map'))).toEqual(['dist/bundle/chunks.js.map']);
    expect(paths).toContain('dist/src/redis/glob.js');
    expect(paths, 'no entry point reaches this declaration').not.toContain('dist/src/redis/glob.d.ts');
    expect(files.find(({ path }) => path === 'bin/ironkeel.js')?.mode).toBe(0o755);
  });
});
