/** The last step of the build (scripts/bind-constants.mjs). */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';

const script = fileURLToPath(new URL('../scripts/bind-constants.mjs', import.meta.url));

const node = (...args: string[]) => spawnSync(process.execPath, args, { encoding: 'utf8' });

const folderOf = (files: Record<string, string>): string => {
  const folder = mkdtempSync(join(tmpdir(), 'ironkeel-bind-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries({ ...files, 'package.json': '{"type":"module"}' }))
    writeFileSync(join(folder, name), text);
  return folder;
};

test('bound modules export and do what they did, in the same lines and columns', () => {
  const a = [
    'export const one = 1, text = `\nexport const not = 2;`;',
    'export const { length } = text;',
    'export class Thing {}',
    "export const where = () => new Error().stack.split('\\n').slice(1, 3);",
  ];
  const b = [
    "import * as all from './a.js';",
    "import { one as first,\n Thing, where } from './a.js';",
    'export { Thing };',
    'console.log(all, { first }, new Thing(), where());',
  ];
  const folder = folderOf({ 'a.js': a.join('\n'), 'b.js': b.join('\n') });
  const { stdout } = node(join(folder, 'b.js'));
  expect(stdout).toContain('a.js:5:28');
  expect(node(script, folder).status).toBe(0);
  expect(readFileSync(join(folder, 'a.js'), 'utf8')).toContain('export { one$ as one }');
  expect(readFileSync(join(folder, 'b.js'), 'utf8')).toContain('const first = first$');
  expect(node(join(folder, 'b.js')).stdout).toBe(stdout);
});

test.each(['export let n = 0;', 'let n = 0; export { n as m };'])('the build fails for %s', (source) => {
  const run = node(script, folderOf({ 'a.js': source }));
  expect(run).toMatchObject({ status: 1, stderr: expect.stringContaining('a.js exports the variable n') });
});
