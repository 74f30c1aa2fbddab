/** The last lines of a CI run, and its exit code, never hide a failure. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';

const script = fileURLToPath(new URL('../../.ci/summarize.mjs', import.meta.url));

const file = (name: string, statuses: readonly string[], status = 'passed') => ({
  name,
  status,
  message: 'it did not load',
  assertionResults: statuses.map((one) => ({ status: one, fullName: `a ${one} test`, failureMessages: ['why'] })),
});

const report = (...testResults: readonly ReturnType<typeof file>[]) => ({
  success: testResults.every(({ status }) => status === 'passed'),
  numPassedTests: testResults.flatMap((one) => one.assertionResults).filter(({ status }) => status === 'passed').length,
  testResults,
});

const good = report(file('good.ts', ['passed']));

const summarize = (quick: object, long: object | undefined, ...failedSteps: readonly string[]) => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-ci-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'test.json'), JSON.stringify(quick));
  if (long !== undefined) writeFileSync(join(directory, 'test:long.json'), JSON.stringify(long));
  const { status, stdout } = spawnSync(process.execPath, [script, directory, ...failedSteps], { encoding: 'utf8' });
  return { status, lines: stdout.trimEnd().split('\n') };
};

it('ends with the totals of both reports', () => {
  const many = Array.from({ length: 25 }, (_, i) => file(`${i}.ts`, ['passed']));
  const { status, lines } = summarize(report(...many), report(file('long.ts', ['passed', 'skipped'])));
  expect(lines.slice(-2)).toEqual(['1 skipped, such as: a skipped test', '26 passed, 0 failed']);
  expect(status).toBe(0);
});

it.each([
  ['a test fails', report(file('bad.ts', ['failed'], 'failed')), ['test:long'], 'bad.ts: a failed test: why'],
  ['a file does not load', report(file('bad.ts', [], 'failed')), ['test:long'], 'it did not load'],
  ['a report is missing', undefined, ['test:long'], 'left no report'],
  ['no test ran', report(), [], 'failed outside its tests'],
  ['vitest fails though its tests pass', good, ['test:long'], 'failed outside its tests'],
  ['a check fails', good, ['check'], 'step "check" failed'],
])('fails if %s', (_, long, failedSteps, words) => {
  const { status, lines } = summarize(good, long, ...failedSteps);
  expect(lines.slice(-2)).toEqual([expect.stringContaining(words), expect.stringMatching(/^\d passed, 1 failed$/)]);
  expect(status).toBe(1);
});
