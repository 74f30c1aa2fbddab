/** The decisions of .ci/run, on a machine whose programs only log their calls. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';

const report = {
  success: true,
  numPassedTests: 1,
  testResults: [{ name: 'a.ts', status: 'passed', assertionResults: [{ status: 'passed' }] }],
};

const npm = `echo "$*" >>calls
case "$*" in *outputFile.json=*) words=$*; echo '${JSON.stringify(report)}' >"\${words##*=}" ;; esac
[ "$*" != "$FAILING" ]`;

/** Runs the script with an npm that fails if its arguments are `failing`. */
const run = (args: readonly string[], failing = '') => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-ci-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const bin = join(directory, 'bin');
  mkdirSync(bin);
  cpSync(new URL('../../.ci', import.meta.url), join(directory, '.ci'), { recursive: true });
  // The search path has no real installer, so the run cannot change this machine.
  const tools = spawnSync('bash', ['-c', 'type -P bash dirname mktemp rm timeout'], { encoding: 'utf8' });
  for (const tool of tools.stdout.trim().split('\n')) symlinkSync(tool, join(bin, tool.replace(/.*\//, '')));
  symlinkSync(process.execPath, join(bin, 'node'));
  writeFileSync(join(bin, 'npm'), `#!/bin/sh\n${npm}\n`, { mode: 0o755 });
  writeFileSync(join(directory, 'calls'), '');
  const env = { PATH: bin, TMPDIR: directory, FAILING: failing };
  const { status, stdout, stderr } = spawnSync(join(directory, '.ci/run'), args, { env, encoding: 'utf8' });
  const calls = readFileSync(join(directory, 'calls'), 'utf8').replace(/ --reporter.*| --(?= )/g, '');
  return { status, stderr, last: stdout.trimEnd().split('\n').at(-1), calls: calls.split('\n').filter(Boolean).sort() };
};

const callsOf = (share: string): string[] => [
  'ci',
  'ci --prefix site',
  `run test --shard=${share}`,
  `run test:long --shard=${share}`,
  'run --silent test:costs',
];

describe.runIf(process.platform === 'linux')('.ci/run', () => {
  it('installs, and runs the checks and each test script once', () => {
    const calls = [...callsOf('1/1'), 'run check'].sort();
    expect(run([])).toMatchObject({ status: 0, last: '2 passed, 0 failed', calls });
  });

  it('leaves the checks to the first share', () => {
    expect(run(['2/4'])).toMatchObject({ status: 0, calls: callsOf('2/4').sort() });
  });

  it('fails if the checks fail', () => {
    expect(run(['1/4'], 'run check')).toMatchObject({ status: 1, last: '2 passed, 1 failed' });
  });

  it("fails if the site's tools cannot be installed, because their tests would be skipped", () => {
    expect(run([], 'ci --prefix site')).toMatchObject({ status: 1, last: '2 passed, 1 failed' });
  });

  it.each(['0/4', '5/4', '2', 'all'])('refuses the share %s, and runs nothing', (share) => {
    expect(run([share])).toMatchObject({ status: 2, calls: [], stderr: expect.stringContaining('such as 2/4') });
  });
});
