/** The completion scripts, in the real shells. A shell that is not installed is skipped. */
import { execFileSync, spawnSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Bench } from './command-line.js';

const bench = new Bench();
afterAll(() => bench.clean());
bench.file('cluster.yaml', '');

/** For each shell, the arguments that load `./script` and print the candidates for the end of `line`. */
const drivers: Readonly<Record<string, (line: string) => readonly string[]>> = {
  bash: (line) => [
    '-c',
    `source ./script; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _ironkeel; printf '%s\\n' "\${COMPREPLY[@]}"`,
    'bash',
    ...line.split(' '),
  ],
  // Its completion builtins work only inside the line editor, so functions that print stand in for them.
  zsh: (line) => [
    '-fc',
    `compdef() { : }; compset() { false }; _files() { compadd -- * }
     compadd() { shift; local w; for w in "$@"; [[ $w == "$PREFIX"* ]] && print -r -- $w; true }
     _describe() { compadd -- \${offers%%:*} }
     source ./script; words=("$@"); CURRENT=$#; PREFIX=$words[-1]; _ironkeel`,
    'zsh',
    ...line.split(' '),
  ],
  fish: (line) => ['--no-config', '-c', 'source ./script; complete -C $argv[1]', line],
};

for (const [shell, driver] of Object.entries(drivers))
  describe.skipIf(spawnSync(shell, ['--version']).status !== 0)(`${shell} completes`, () => {
    beforeAll(async () => {
      bench.file('script', (await bench.run('completion', shell)).stdout);
    }, 120_000);

    it.each([
      ['ironkeel mem', ['member']],
      ['ironkeel reba', ['rebalance']],
      ['ironkeel member re', ['remove', 'replace']],
      ['ironkeel member add d --ti', ['--timeout']],
      ['ironkeel serve --node a --log-level ', ['error', 'info', 'warn']],
      ['ironkeel status --config clu', ['cluster.yaml']],
      ['ironkeel status --timeout ', []],
      ['ironkeel simulate ironk', ['ironkv', 'ironkv-replicated']],
      ['ironkeel client --config cluster.yaml ke', ['keys']],
    ])('"%s"', (line, expected) => {
      const env = { ...process.env, HOME: bench.folder };
      const printed = execFileSync(shell, driver(line), { cwd: bench.folder, env, encoding: 'utf8' });
      expect((printed.match(/^[^\t\n]+/gm) ?? []).sort()).toEqual(expected);
    });
  });

it('names the shells that it knows', async () => {
  const ended = await bench.run('completion', 'tcsh');
  expect(ended).toMatchObject({ code: 2, stderr: expect.stringContaining('bash, zsh, fish') });
});
