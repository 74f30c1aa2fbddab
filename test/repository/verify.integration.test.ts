/** `npm run verify` runs the long tests near a change, hides no failure, and names what it left out. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';

const script = join(import.meta.dirname, '../../scripts/verify.mjs');
let cwd: string;

const write = (name: string, text = ''): void => {
  mkdirSync(dirname(join(cwd, name)), { recursive: true });
  writeFileSync(join(cwd, name), text);
};
const verify = (...flags: string[]) =>
  spawnSync(process.execPath, [script, '--base', 'HEAD', ...flags], { cwd, encoding: 'utf8' });

beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'ironkeel-verify-'));
  write('package.json', '{ "scripts": { "check": "exit 0", "test": "exit 0" } }');
  write('vitest.config.mjs', 'export default { test: { globals: true } };');
  write('src/clock.ts');
  write('bench/helper.ts', "import '../src/clock.js';");
  write('test/good.system.test.ts', "import '../bench/helper.js';\nit('passes', () => {});");
  write('test/leases.integration.test.ts', "it('fails', () => expect(1).toBe(2));");
  for (const words of ['init -q', 'add .', '-c user.name=a -c user.email=a@example.com commit --no-gpg-sign -qm a'])
    execFileSync('git', words.split(' '), { cwd });
});
afterEach(() => rmSync(cwd, { recursive: true }));

it('runs a test that imports a changed file indirectly, and lists the others', () => {
  write('src/clock.ts', 'export {};');
  expect(verify()).toMatchObject({ status: 0, stdout: expect.stringMatching(/^passed +test.good.*\n.* 1 of 2 long/m) });
  expect(readFileSync(join(cwd, '.ironkeel/verify-left-out.txt'), 'utf8')).toBe('test/leases.integration.test.ts\n');
});

it.runIf(isCampaign)('fails if a test fails that is named like a new file', () => {
  write('src/lease.ts');
  expect(verify()).toMatchObject({ status: 1, stdout: expect.stringMatching(/^failed +test.leases/m) });
});

it('fails if a check fails, and names a test that ran out of time', () => {
  write('package.json', '{ "scripts": { "check": "exit 1", "test": "exit 0" } }');
  write('test/endless.system.test.ts', "it('waits', () => new Promise(() => {}), 600_000);");
  const { status, stdout } = verify('--minutes', '0.001');
  expect(stdout).toMatch(/^failed +npm run check\npassed +npm run test\ncut off +test.endless/m);
  expect(status).toBe(1);
});

it('refuses an unknown commit', () => {
  expect(verify('--base', 'absent')).toMatchObject({ status: 2, stderr: expect.stringContaining('Name a commit') });
});
