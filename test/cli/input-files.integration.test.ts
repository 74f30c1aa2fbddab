/** How commands treat users' files: what they print, how they exit, and what they write back. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench, lastJson, Running } from './command-line.js';
import { longHistory } from './long-history.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const saved = (name: string, contents: string | Uint8Array): string => {
  const path = join(bench.folder, name);
  writeFileSync(path, contents);
  return path;
};

it.each(['0 :invoke :write 1\n0 :info :write 1\n', '0 :invoke :write 1\n0 :fail :write 1\n'])(
  'a history in which no operation completed is inconclusive (%#)',
  async (text) => {
    const { code, stdout } = await bench.run('lincheck', saved('h.txt', text), '--model', 'register', '--json');
    expect([code, lastJson(stdout).answer]).toEqual([4, 'unknown']);
    expect(stdout).toContain('no operation completed');
  },
);

it('a large history is judged in a child process, and a full heap is reported as inconclusive', async () => {
  const check = (text: string) =>
    new Running(['lincheck', saved('h.edn', text), '--model', 'register', '--json'], {
      execArgv: ['--max-old-space-size=20', '--max-semi-space-size=1'],
    }).ended;
  const stale = '{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value 9}\n';
  const wrong = await check(longHistory(1000) + stale);
  expect([wrong.code, lastJson(wrong.stdout).operations]).toEqual([1, 1001]);
  const cutOff = await check(`${longHistory(1000)}{:process`);
  expect([cutOff.code, cutOff.stderr]).toEqual([2, expect.stringContaining('h.edn:2001: ')]);
  const tooLarge = await check(longHistory(200_000));
  expect([tooLarge.code, tooLarge.stderr]).toEqual([4, '']);
  expect(lastJson(tooLarge.stdout)).toMatchObject({ answer: 'unknown', limit: 'memory' });
});

it('control characters in a history or a configuration are printed escaped', async () => {
  const key = '"x\\nlinearizable\\u001b[8m"';
  const event = (type: string) => `{:process 0 :type :${type} :f :get :key ${key} :value "\\u009b"}\n`;
  const history = await bench.run('lincheck', saved('h.edn', event('invoke') + event('ok')), '--model', 'kv');
  const config = await bench.run('config', 'check', saved('c.yaml', `${key}: 1\n`));
  expect([history.code, config.code]).toEqual([1, 2]);
  for (const output of [history.stdout, config.stderr]) {
    expect(output).toContain('x\\nlinearizable\\u001b[8m');
    expect(output.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u);
  }
});

it('a scenario saved on Windows passes, and an update keeps its commands, encoding and line endings', async () => {
  const onWindows = (text: string) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le');
  const text = readFileSync('systems/lock/scenarios/crash.txt', 'utf8');
  expect((await bench.run('scenario', 'lock', saved('s.txt', onWindows(text.trimEnd())))).code).toBe(0);
  const outdated = saved('s.txt', onWindows(text.replace('a: nothing', 'a: grant').replaceAll(/^> /gm, '>')));
  expect((await bench.run('scenario', 'lock', outdated)).code).toBe(1);
  expect((await bench.run('scenario', 'lock', outdated, '--update')).code).toBe(0);
  expect(readFileSync(outdated).equals(onWindows(text))).toBe(true);
});

it('an update leaves a file that is not a scenario as it is', async () => {
  const path = saved('notes.txt', 'my notes\n');
  expect((await bench.run('scenario', 'lock', path, '--update')).code).toBe(2);
  expect(readFileSync(path, 'utf8')).toBe('my notes\n');
});

it('config check refuses a secret key in place of a public one, and does not print it', async () => {
  const check = (key: unknown) =>
    bench.run(
      'config',
      'check',
      saved('c.yaml', `cluster: c\nsystem: ironkv\nnodes:\n  - { id: a, address: 127.0.0.1:7001, key: "${key}" }\n`),
    );
  const keyFile = join(bench.folder, 'a.key');
  const { key } = lastJson((await bench.run('keys', 'new', keyFile, '--json')).stdout);
  expect((await check(key)).code).toBe(0);
  const secret = readFileSync(keyFile, 'utf8').trim();
  const beside = await check(secret);
  expect([beside.code, beside.stderr]).toEqual([
    2,
    expect.stringContaining(`c.yaml:4: found the secret key of ${keyFile}`),
  ]);
  expect(beside.stderr).not.toContain(secret);
  const elsewhere = await check(Buffer.alloc(32, 200).toString('base64'));
  expect([elsewhere.code, elsewhere.stderr]).toEqual([2, expect.stringContaining('not a public key')]);
});
