/** The copy of a user's code on which handlers try a request. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { sealedExport } from '../../src/operations/builds/copy/sealed-copy.js';

afterEach(() => void vi.unstubAllGlobals());

const sealed = async (body: string) => {
  const source = `import fs, { writeFileSync } from 'node:fs'; import * as processes from 'node:child_process';
import net from 'node:net'; import { hash } from 'node:crypto'; import next from 'next'; export default (path) => ${body};`;
  const modules = [
    { name: 'a.mjs', format: 'module', source, imports: { next: 1 } },
    { name: 'b.cjs', format: 'commonjs', source: 'var n = 0; module.exports = () => ++n;', imports: {} },
  ] as const;
  return (await sealedExport({ modules, exported: 'default' })) as (path?: string) => unknown;
};

it.each([
  'writeFileSync(path, "")',
  'void Promise.resolve().then(() => fs.promises.writeFile(path, ""))',
  'processes.execFileSync("touch", [path])',
  'new net.Server().listen(path)',
  'process.getBuiltinModule("fs").mkdirSync(path)',
  'fetch("data:,")',
  'process.exit(1)',
  'setTimeout(() => writeFileSync(path, ""))',
  'console.log(hash("sha256", path))',
])('%s has no effect', async (body) => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  (await sealed(body))(join(directory, 'effect'));
  await sleep(5);
  expect(existsSync(join(directory, 'effect'))).toBe(false);
});

it('shares neither modules nor global variables', async () => {
  const cache = ['real'];
  vi.stubGlobal('cache', cache);
  const body = '[next(), (globalThis.cache ??= []).push(1), cache.push(2)]';
  for (const copy of [await sealed(body), await sealed(body)]) expect(copy()).toEqual([1, 1, 2]);
  expect(cache).toEqual(['real']);
});

it('is not made of code that reaches the outside while it loads', async () => {
  expect([await sealed('1'), await sealed("1; writeFileSync('', '')")]).toEqual([expect.any(Function), undefined]);
});
