/** `ironkeel prove` and `refinementSuite` on the module of a service. */
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { proofCase } from '../../src/vitest/proof-case.js';
import { Bench, lastJson } from '../cli/command-line.js';

let bench: Bench;

beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const template = readFileSync('templates/replicated/system.ts', 'utf8');

const edited = (text: string, replacement: string): string => {
  expect(template).toContain(text);
  return bench.file('system.ts', template.replace(text, replacement));
};

it('a proof exits with 0, and prints its assumptions', async () => {
  const { code, stdout } = await bench.start('prove', './templates/replicated/system.ts', '--json').ended;
  expect(code).toBe(0);
  expect(lastJson(stdout)).toMatchObject({ ok: true, result: 'proved', claims: ['no account is overdrawn'] });
  expect(stdout).toContain('At most 10^12 requests');
});

it('a counterexample exits with 1, and fails the suite', async () => {
  const file = edited('if (balance < amount)', 'if (balance === 0)');
  expect(await bench.run('prove', file)).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/1\. deposit .*\n {2}2\. withdraw/),
  });
  await expect((await proofCase(file, 200_000)).run()).rejects.toThrow('breaks "no account is overdrawn"');
});

it('a refusal exits with 2, and names the construct and its line', async () => {
  const file = edited('if (amount > bank.withdrawalMax)', 'if (/^x/.test(account))');
  const line = template.split('\n').findIndex((text) => text.includes('amount > bank.withdrawalMax')) + 1;
  const { code, stdout } = await bench.run('prove', file);
  expect([code, stdout]).toEqual([
    2,
    expect.stringContaining(`system.ts:${line}: in withdraw, regular expressions are not supported`),
  ]);
});

it('a claim that is not shown exits with 4', async () => {
  const file = edited('S.int(1, 1000)', 'S.int(1, 1e10)');
  expect(await bench.run('prove', file)).toMatchObject({
    code: 4,
    stdout: expect.stringContaining('a number may exceed 2^53'),
  });
});

it('a flag for TLA+ is refused', async () => {
  const { code, stderr } = await bench.run('prove', './templates/replicated/system.ts', '--invariant', 'Inv');
  expect([code, stderr]).toEqual([2, expect.stringContaining('--invariant does not apply to a service')]);
});

it('the suite needs the path of a service', async () => {
  await expect(proofCase({}, 1000)).rejects.toThrow('needs the path of a module');
  await expect(proofCase('lock', 1000)).rejects.toThrow('needs the path of a module');
});
