/** The check of the API reference can fail. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));

it('the API reference fails to build if a name has no docstring or a link is broken', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ironkeel-api-'));
  try {
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
    writeFileSync(join(folder, 'tsconfig.json'), '{ "compilerOptions": { "types": [] }, "files": ["n.ts"] }');
    // With its default settings, TypeDoc warns in a checkout that has no remote named origin.
    const settings = { extends: [join(root, 'typedoc.json')], entryPoints: ['n.ts'], tsconfig: '.', out: 'api' };
    writeFileSync(join(folder, 'typedoc.json'), JSON.stringify(settings));
    const check = (code: string) => {
      writeFileSync(join(folder, 'n.ts'), code);
      const words = [join(root, 'scripts/api.mjs'), folder];
      const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
      return { status, said: stdout + stderr };
    };
    const complete = check('/** One. */\nexport const n = 1;\n/** Twice {@link n}. */\nexport const m = 2;\n');
    expect(complete.status, complete.said).toBe(0);
    const bare = check('/** One. */\nexport const n = 1;\nexport const m = 2;\n');
    expect(bare).toMatchObject({
      status: 1,
      said: expect.stringContaining('m (n.ts) is exported without a docstring'),
    });
    const broken = check('/** As {@link gone}. */\nexport const n = 1;\n');
    expect(broken).toMatchObject({ status: 1, said: expect.stringContaining('gone') });
  } finally {
    rmSync(folder, { recursive: true });
  }
});

it('the API reference covers every entry point of the package', () => {
  const read = (name: string) => JSON.parse(readFileSync(join(root, name), 'utf8'));
  const covered = new RegExp(`^(${read('typedoc.json').entryPoints.join('|').replaceAll('*', '[^/]+')})$`);
  const sources = Object.values<{ default?: string }>(read('package.json').exports).flatMap(
    (entry) => entry.default?.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts') ?? [],
  );
  expect(sources).toContain('src/index.ts');
  expect(sources.filter((source) => !covered.test(source))).toEqual([]);
});
