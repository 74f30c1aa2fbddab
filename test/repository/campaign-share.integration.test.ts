/** `npm run test:campaigns:share`, on a project with a few tiny test files. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { exitCodeOf, runShare } from '../../scripts/campaign-share/share.mjs';
import { CampaignTable } from '../../scripts/campaign-share/table.mjs';
import { packageRoot } from '../../src/platform/package-root.js';

let project: string;

const write = (path: string, content: string): void => {
  mkdirSync(dirname(join(project, path)), { recursive: true });
  writeFileSync(join(project, path), content);
};

beforeEach(() => {
  project = mkdtempSync(join(tmpdir(), 'ironkeel-share-'));
  write('package.json', '{ "version": "1.0.0" }');
  write('vitest.config.mjs', 'export default { test: { globals: true, testTimeout: 600000 } };');
  write(
    'test/passes.campaign.test.ts',
    `import { statSync } from 'node:fs';
    it('runs as a campaign', () => expect(import.meta.env.MODE).toBe('campaign'));
    it('has a directory that other users can pass', () => expect(statSync(process.env.TMPDIR).mode & 1).toBe(1));`,
  );
});
afterEach(() => rmSync(project, { recursive: true, force: true }));

const start = (...words: readonly string[]) => {
  const child = spawn(process.execPath, [join(packageRoot, 'scripts/campaign-share.mjs'), ...words], { cwd: project });
  const ended = Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]);
  return { child, ended: ended.then(([[code], stdout, stderr]) => ({ code, stdout, stderr })) };
};

it('selects the campaign tier and the tests that depend on the campaign size', async () => {
  write('test/deep/cases.ts', "import { sized } from '../campaign-size.js';");
  write('test/deep/sized.test.ts', "import { cases } from './cases.js';");
  write('test/plain.test.ts', '');
  const { stdout } = await start('--list').ended;
  expect(stdout.trim().split('\n').sort()).toEqual(['test/deep/sized.test.ts', 'test/passes.campaign.test.ts']);
});

it('refuses bad input', async () => {
  const refusal = (words: string) => ({ code: 2, stderr: expect.stringContaining(words) });
  expect(await start('--minutes', 'ten').ended).toMatchObject(refusal('--minutes takes a number'));
  expect(await start('passes', 'typo').ended).toMatchObject(refusal('matches "typo"'));
  write('test/campaigns.tsv', '{');
  expect(await start().ended).toMatchObject(refusal('campaigns.tsv:1: expected the columns'));
});

it('tells passed, failed and skipped files apart', async () => {
  write('test/fails.campaign.test.ts', "it('fails', () => expect(1).toBe(2));");
  write('test/skips.campaign.test.ts', "it.skip('is skipped', () => undefined);");
  const { code, stdout } = await start().ended;
  expect(stdout).toMatch(/^skipped +test\/skips.*\npassed +test\/passes.*\nfailed +test\/fails/m);
  expect(code).toBe(1);
  expect(readFileSync(join(project, 'test/campaigns.tsv'), 'utf8').split('\n').slice(1, -1)).toEqual([
    'test/fails.campaign.test.ts\t-\t-\tfailed',
    expect.stringMatching(/^test\/passes\S+\t\d+\t1\.0\.0\tpassed$/),
    'test/skips.campaign.test.ts\t-\t-\tskipped',
  ]);
  expect((await start('--list').ended).stdout).toMatch(/^test\/fails\S+\ntest\/skips\S+\n$/);
});

it('fails the release check until every file has passed on this release, and has not failed since', async () => {
  const [file, path] = ['test/passes.campaign.test.ts', join(project, 'test/campaigns.tsv')];
  const record = (release: string, outcome: string) =>
    new CampaignTable(path, [file], release).record(file, outcome, 90);
  const check = async () => (await start('--check').ended).code;
  expect(await check()).toBe(1);
  for (const [release, outcome, code] of [
    ['0.9.0', 'passed', 1],
    ['1.0.0', 'passed', 0],
    ['1.0.0', 'failed', 1],
    ['1.0.0', 'cut off', 1],
    ['1.0.0', 'passed', 0],
  ] as const) {
    record(release, outcome);
    expect(await check(), `${outcome} on ${release}`).toBe(code);
  }
  expect(await start().ended).toMatchObject({ code: 0, stdout: expect.stringContaining('on 1.0.0, in 2 minutes') });
  expect((await start('--list', '--again').ended).stdout).toBe(`${file}\n`);
  write('test/new.campaign.test.ts', '');
  expect(await start('--check').ended).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^test\/new.*\n1 of 2/),
  });
});

it('is inconclusive if the first file uses all of the time, and starts with another file next time', async () => {
  for (const name of 'ab') write(`test/hangs-${name}.campaign.test.ts`, 'await new Promise(() => undefined);');
  const { code, stdout } = await start('--minutes', '0.001', 'hangs').ended;
  expect(stdout).toContain('0 failed, 1 cut off, 0 passed, 0 skipped, 1 not run');
  expect(code).toBe(4);
  const [next] = (await start('--list', 'hangs').ended).stdout.split('\n');
  expect(stdout).toContain(`not run  ${next}`);
});

it('resumes with a file that had only the rest of the time', async () => {
  const [files, stop] = [['a', 'b', 'c'], new AbortController()];
  const table = () => new CampaignTable(join(project, 'table.tsv'), files, '1.0.0');
  const run = async (file: string): Promise<string> => {
    if (file === files[0]) return 'passed';
    stop.abort('timeout');
    return 'cut off';
  };
  expect(exitCodeOf(await runShare(files, table(), run, stop.signal))).toBe(0);
  expect(table().ordered(files)).toEqual([files[1], files[2], files[0]]);
});

it("ends a test's processes, and does not pass a file of which only some tests ran", async ({ onTestFinished }) => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const connects = `require('net').connect(${(server.address() as AddressInfo).port}, '127.0.0.1').resume()`;
  write(
    'test/spawns.campaign.test.ts',
    `import { spawn } from 'node:child_process';
    it('passes', () => expect(1).toBe(1));
    const options = { detached: process.platform === 'linux', stdio: 'ignore' };
    it('hangs', () => new Promise(() => spawn(process.execPath, ['-e', "${connects}"], options)));`,
  );
  const { child, ended } = start('spawns');
  const [socket] = await once(server, 'connection');
  child.kill('SIGINT');
  await once(socket.resume(), 'close');
  expect(await ended).toMatchObject({ code: 130, stdout: expect.stringContaining('1 cut off, 0 passed') });
});
