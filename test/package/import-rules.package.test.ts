/** The import rules that people can use: a new project keeps them, and they can fail. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const cruiser = join(root, 'node_modules/dependency-cruiser/bin/dependency-cruise.mjs');

interface Violation {
  readonly rule: { readonly name: string };
  readonly from: string;
  readonly to: string;
}

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ironkeel-rules-'));
  cpSync(join(root, 'templates/project'), folder, { recursive: true });
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(root, join(folder, 'node_modules/ironkeel'));
  writeFileSync(join(folder, 'package.json'), '{ "name": "mine", "type": "module" }');
  writeFileSync(join(folder, '.dependency-cruiser.cjs'), "module.exports = { extends: 'ironkeel/import-rules' };");
});
afterEach(() => rmSync(folder, { recursive: true }));

const cruise = (): readonly string[] => {
  const words = [cruiser, '--config', '.dependency-cruiser.cjs', '--output-type', 'json', 'host.ts'];
  const { stdout, stderr } = spawnSync(process.execPath, words, { cwd: folder, encoding: 'utf8', maxBuffer: 1 << 28 });
  if (!stdout.startsWith('{')) throw new Error(stderr);
  const { summary, modules } = JSON.parse(stdout) as {
    readonly summary: { readonly violations: readonly Violation[] };
    readonly modules: readonly { readonly source: string }[];
  };
  expect(modules.map(({ source }) => source)).toContain('messages.ts');
  return summary.violations.map(({ rule, from }) => `${rule.name}: ${from}`);
};

describe("the import rules for users' projects", () => {
  it('hold for a new project', () => {
    expect(cruise()).toEqual([]);
  });

  it('refuse a host that imports its protocol, or a judge through the main entry point', () => {
    const host = readFileSync(join(folder, 'host.ts'), 'utf8');
    const messages = readFileSync(join(folder, 'messages.ts'), 'utf8');
    writeFileSync(
      join(folder, 'messages.ts'),
      `import type { Node } from './protocol.js';\n${messages}\nexport type N = Node;`,
    );
    expect(cruise()).toContain('host-never-imports-what-judges-it: host.ts');
    writeFileSync(join(folder, 'messages.ts'), messages);
    writeFileSync(join(folder, 'host.ts'), host.replace("'ironkeel/host'", "'ironkeel'"));
    expect(cruise()).toContain('host-sees-ironkeel-through-its-door: host.ts');
  });

  it('refuse a host that imports a whole system, and accept one that imports the commands of stores', () => {
    const host = readFileSync(join(folder, 'host.ts'), 'utf8');
    writeFileSync(join(folder, 'host.ts'), `${host}\nexport * from 'ironkeel/key-value';`);
    expect(cruise()).toEqual([]);
    writeFileSync(join(folder, 'host.ts'), `${host}\nexport * from 'ironkeel/systems/lockserv';`);
    expect(cruise()).toContain('host-imports-systems-by-layer: host.ts');
  });
});
