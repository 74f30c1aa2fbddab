/** The import rules that people can use: a new project keeps them, and they can fail. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const cruiser = join(root, 'node_modules/dependency-cruiser/bin/dependency-cruiser.mjs');

interface Violation {
  readonly rule: { readonly name: string };
  readonly from: string;
  readonly to: string;
}

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ironkeel-rules-'));
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(root, join(folder, 'node_modules/ironkeel'));
  writeFileSync(join(folder, 'package.json'), '{ "name": "mine", "type": "module" }');
  writeFileSync(join(folder, '.dependency-cruiser.cjs'), "module.exports = { extends: 'ironkeel/import-rules' };");
});
afterEach(() => rmSync(folder, { recursive: true }));

type Edit = readonly [file: string, edit: (text: string) => string];

/** Checks copies of the project template, each with an edit. They share one run, which reads the package once. */
const cruise = (projects: Readonly<Record<string, Edit>>): readonly string[] => {
  for (const [name, [file, edit]] of Object.entries(projects)) {
    cpSync(join(root, 'templates/project'), join(folder, name), { recursive: true });
    writeFileSync(join(folder, name, file), edit(readFileSync(join(folder, name, file), 'utf8')));
  }
  const hosts = Object.keys(projects).map((name) => `${name}/host.ts`);
  const words = [cruiser, '--config', '.dependency-cruiser.cjs', '--output-type', 'json', ...hosts];
  const { stdout, stderr } = spawnSync(process.execPath, words, { cwd: folder, encoding: 'utf8', maxBuffer: 1 << 28 });
  if (!stdout.startsWith('{')) throw new Error(stderr);
  const { summary, modules } = JSON.parse(stdout) as {
    readonly summary: { readonly violations: readonly Violation[] };
    readonly modules: readonly { readonly source: string }[];
  };
  for (const name of Object.keys(projects))
    expect(modules.map(({ source }) => source)).toContain(`${name}/messages.ts`);
  return summary.violations.map(({ rule, from }) => `${rule.name}: ${from}`);
};

describe("the import rules for users' projects", () => {
  it('hold for a new project, and for a host that imports the commands of stores', () => {
    const reported = cruise({
      new: ['host.ts', (text) => text],
      commands: ['host.ts', (text) => `${text}\nexport * from 'ironkeel/key-value';`],
    });
    expect(reported).toEqual([]);
  });

  it('refuse a host that imports its protocol, a judge through the main entry point, or a whole system', () => {
    const reported = cruise({
      'own-protocol': [
        'messages.ts',
        (text) => `import type { Node } from './protocol.js';\n${text}\nexport type N = Node;`,
      ],
      'main-entry': ['host.ts', (text) => text.replace("'ironkeel/host'", "'ironkeel'")],
      'whole-system': ['host.ts', (text) => `${text}\nexport * from 'ironkeel/systems/lockserv';`],
    });
    expect(reported).toContain('host-never-imports-what-judges-it: own-protocol/host.ts');
    expect(reported).toContain('host-sees-ironkeel-through-its-door: main-entry/host.ts');
    expect(reported).toContain('host-imports-systems-by-layer: whole-system/host.ts');
  });
});
