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

/** It takes its version from the file beside it, and runs real scripts. */
const node = `case $1 in --print | --version) cat "$0.version" ;; *) exec ${JSON.stringify(process.execPath)} "$@" ;; esac`;

const npm = `echo "$(node --version): $*" >>calls
case "$*" in *outputFile.json=*) words=$*; echo '${JSON.stringify(report)}' >"\${words##*=}" ;; esac
[ "$*" != "$FAILING" ]`;

const micromamba = `for package; do :; done
case $package in *=*) version=\${package#*=} ;; *) version=26 ;; esac
mkdir -p "$5/bin" && cp bin/node "$5/bin" && echo "$version" >"$5/bin/node.version"`;

interface Machine {
  readonly version: number;
  readonly hasMicromamba: boolean;
  /** The arguments with which npm fails. */
  readonly failing?: string;
}

const runOn = ({ version, hasMicromamba, failing = '' }: Machine, ...args: readonly string[]) => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-ci-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const bin = join(directory, 'bin');
  mkdirSync(bin);
  cpSync(new URL('../../.ci', import.meta.url), join(directory, '.ci'), { recursive: true });
  // The search path has no real installer, so the run cannot change this machine.
  const tools = spawnSync('bash', ['-c', 'type -P bash cat cp dirname mkdir mktemp rm timeout'], { encoding: 'utf8' });
  for (const tool of tools.stdout.trim().split('\n')) symlinkSync(tool, join(bin, tool.replace(/.*\//, '')));
  for (const [name, script] of Object.entries({ node, npm, ...(hasMicromamba && { micromamba }) }))
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  writeFileSync(join(bin, 'node.version'), `${version}\n`);
  writeFileSync(join(directory, 'calls'), '');
  const env = { PATH: bin, TMPDIR: directory, FAILING: failing };
  const { status, stdout, stderr } = spawnSync(join(directory, '.ci/run'), args, { env, encoding: 'utf8' });
  const calls = readFileSync(join(directory, 'calls'), 'utf8').replace(/ --reporter.*| --(?= )/g, '');
  return { status, stderr, last: stdout.trimEnd().split('\n').at(-1), calls: calls.split('\n').filter(Boolean).sort() };
};

const callsOf = (share: string, main: number, others: readonly number[]): string[] => [
  ...['ci', `run test --shard=${share}`, `run test:long --shard=${share}`, 'run --silent test:costs'].map(
    (words) => `${main}: ${words}`,
  ),
  ...others.map((other) => `${other}: run test:runtime --shard=${share}`),
];

describe.runIf(process.platform === 'linux')('.ci/run', () => {
  it.each([
    [{ version: 20, hasMicromamba: true }, 24, [20, 26]],
    [{ version: 22, hasMicromamba: true }, 24, [20, 26]],
    [{ version: 24, hasMicromamba: true }, 24, [20, 26]],
    [{ version: 20, hasMicromamba: false }, 20, []],
  ])('on %j runs everything on Node %i, and the runtime tests on %j', (machine, main, others) => {
    expect(runOn(machine)).toMatchObject({
      status: 0,
      last: `${2 + others.length} passed, 0 failed`,
      calls: [...callsOf('1/1', main, others), `${main}: run check`].sort(),
    });
  });

  it('leaves the checks to the first share', () => {
    const { status, calls } = runOn({ version: 20, hasMicromamba: true }, '2/4');
    expect({ status, calls }).toEqual({ status: 0, calls: callsOf('2/4', 24, [20, 26]).sort() });
  });

  it('fails if the checks fail', () => {
    const ended = runOn({ version: 24, hasMicromamba: false, failing: 'run check' }, '1/4');
    expect(ended).toMatchObject({ status: 1, last: '2 passed, 1 failed' });
  });

  it.each(['0/4', '5/4', '2', 'all'])('refuses the share %s, and runs nothing', (share) => {
    const ended = runOn({ version: 24, hasMicromamba: true }, share);
    expect(ended).toMatchObject({ status: 2, calls: [], stderr: expect.stringContaining('such as 2/4') });
  });
});
