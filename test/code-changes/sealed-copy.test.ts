/** The copy of a user's code on which sample requests run. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { sealedLoader, takeOutsideUse } from '../../src/operations/builds/guard/sealed-copy.js';

afterEach(() => void vi.unstubAllGlobals());

const sealed = async (body: string) => {
  const source = `import fs, { writeFileSync } from 'node:fs'; import * as processes from 'node:child_process';
import net from 'node:net'; import { hash } from 'node:crypto'; import next from 'next'; export default (path) => ${body};`;
  const modules = [
    { name: 'a.mjs', format: 'module', source, imports: { next: 1 } },
    { name: 'b.cjs', format: 'commonjs', source: 'var n = 0; module.exports = () => ++n;', imports: {} },
  ] as const;
  return (await sealedLoader({ modules, exported: 'default' }))() as (path?: string) => unknown;
};

it.each([
  ['writeFileSync(path, "")', 'node:fs'],
  ['void Promise.resolve().then(() => fs.promises.writeFile(path, ""))', 'node:fs'],
  ['processes.execFileSync("touch", [path])', 'node:child_process'],
  ['new net.Server().listen(path)', 'node:net'],
  ['process.getBuiltinModule("fs").mkdirSync(path)', 'process.getBuiltinModule'],
  ['fetch("data:,")', 'fetch'],
  ['process.exit(1)', 'process.exit'],
  ['setTimeout(() => writeFileSync(path, ""))', undefined],
  ['console.log(hash("sha256", path))', undefined],
])('%s has no effect', async (body, use) => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  (await sealed(body))(join(directory, 'effect'));
  await sleep(5);
  expect([takeOutsideUse(), existsSync(join(directory, 'effect'))]).toEqual([use, false]);
});

it('shares neither modules nor global variables', async () => {
  const cache = ['real'];
  vi.stubGlobal('cache', cache);
  const body = '[next(), (globalThis.cache ??= []).push(1), cache.push(2)]';
  for (const copy of [await sealed(body), await sealed(body)]) expect(copy()).toEqual([1, 1, 2]);
  expect(cache).toEqual(['real']);
});
