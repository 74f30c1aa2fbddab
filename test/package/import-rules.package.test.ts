/** The import rules that people can use: a new project keeps them, and they can fail. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const cruiser = join(root, 'node_modules/dependency-cruiser/bin/dependency-cruise.mjs');

interface Violation {
  readonly rule: { readonly name: string };
  readonly from: string;
  readonly to: string;
}

/** Copies of the project template, each with an edit of one file. */
const projects: Readonly<Record<string, readonly [file: string, edit: (text: string) => string]>> = {
  new: ['host.ts', (text) => text],
  'own-protocol': [
    'messages.ts',
    (text) => `import type { Node } from './protocol.js';\n${text}\nexport type N = Node;`,
  ],
  'main-entry': ['host.ts', (text) => text.replace("'ironkeel/host'", "'ironkeel'")],
  commands: ['host.ts', (text) => `${text}\nexport * from 'ironkeel/key-value';`],
  'whole-system': ['host.ts', (text) => `${text}\nexport * from 'ironkeel/systems/lockserv';`],
};

let folder = '';
let violations: readonly Violation[] = [];

// Reading the package takes most of the time, so all projects share one run.
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'ironkeel-rules-'));
  for (const [name, [file, edit]] of Object.entries(projects)) {
    cpSync(join(root, 'templates/project'), join(folder, name), { recursive: true });
    writeFileSync(join(folder, name, file), edit(readFileSync(join(folder, name, file), 'utf8')));
  }
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(root, join(folder, 'node_modules/ironkeel'));
  writeFileSync(join(folder, 'package.json'), '{ "name": "mine", "type": "module" }');
  writeFileSync(join(folder, '.dependency-cruiser.cjs'), "module.exports = { extends: 'ironkeel/import-rules' };");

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
  violations = summary.violations;
});
afterAll(() => rmSync(folder, { recursive: true }));

const reportedIn = (project: string): readonly string[] =>
  violations.filter(({ from }) => from.startsWith(`${project}/`)).map(({ rule, from }) => `${rule.name}: ${from}`);

describe("the import rules for users' projects", () => {
  it('hold for a new project', () => {
    expect(reportedIn('new')).toEqual([]);
  });

  it('refuse a host that imports its protocol, or a judge through the main entry point', () => {
    expect(reportedIn('own-protocol')).toContain('host-never-imports-what-judges-it: own-protocol/host.ts');
    expect(reportedIn('main-entry')).toContain('host-sees-ironkeel-through-its-door: main-entry/host.ts');
  });

  it('refuse a host that imports a whole system, and accept one that imports the commands of stores', () => {
    expect(reportedIn('commands')).toEqual([]);
    expect(reportedIn('whole-system')).toContain('host-imports-systems-by-layer: whole-system/host.ts');
  });

  it("report nothing in Ironkeel's own files", () => {
    expect(violations.filter(({ from }) => !Object.hasOwn(projects, from.split('/')[0] ?? ''))).toEqual([]);
  });
});
