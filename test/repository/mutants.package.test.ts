/** The mutation campaign changes the layers that a system takes from the replication library too. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { allMutants } from '../../scripts/mutants/changes.mjs';
import { mutantHooks } from '../../scripts/mutants/hooks.mjs';

const dist = mkdtempSync(join(tmpdir(), 'ironkeel-mutants-'));
afterAll(() => rmSync(dist, { recursive: true }));

const code = 'export const below = (a, b) => a < b;\n';
const files = {
  'systems/log/host.js': `import '../../src/replication/host/sessions.js';\n${code}`,
  'systems/log/tools/tools.js': code,
  'systems/ring/host.js': code,
  'src/replication/host/sessions.js': code,
  'src/replication/shared/application.js': code,
};
for (const [path, text] of Object.entries(files)) {
  mkdirSync(dirname(join(dist, path)), { recursive: true });
  writeFileSync(join(dist, path), text);
  writeFileSync(join(dist, `${path}.map`), '{ "version": 3, "sources": [], "names": [], "mappings": "" }');
}

const mutatedFiles = (system: string): readonly string[] =>
  allMutants(dist, system).map(({ file }: { readonly file: string }) => file);

describe('mutants', () => {
  it('include the layers of the replication library only for a system that imports it', () => {
    expect(mutatedFiles('log')).toEqual(['systems/log/host.js', 'src/replication/host/sessions.js']);
    expect(mutatedFiles('ring')).toEqual(['systems/ring/host.js']);
  });

  it('load their own copy of the replication library, and share the rest of the package', () => {
    const context = { parentURL: 'file:///dist/systems/log/host.js?mutant=3' };
    const urlOf = (url: string): string => mutantHooks([]).resolve(url, context, () => ({ url })).url;
    expect(urlOf('file:///dist/src/replication/host/sessions.js')).toMatch(/\?mutant=3$/);
    expect(urlOf('file:///dist/src/host/host.js')).toBe('file:///dist/src/host/host.js');
  });
});
