/** `--junit` on the commands that run on one machine. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { campaignOnly } from '../../campaign-size.js';
import { Bench } from '../command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const reportOf = async (line: string): Promise<readonly [number | null, string]> => {
  const path = join(bench.folder, 'reports/junit.xml');
  const { code } = await bench.run(...line.split(' '), '--junit', path);
  return [code, readFileSync(path, 'utf8')];
};

it.each([
  ['explore two-phase-commit --size 2', 0, /name="explore two-phase-commit" tests="2" failures="0" errors="0"/],
  ['explore lockserv', 1, /failures="2" errors="0".*reproduce: ironkeel explore lockserv/s],
  [
    'explore two-phase-commit --size 5 --max-states 10',
    4,
    /<error type="INCONCLUSIVE" message="incomplete \(states\)"/,
  ],
  ...campaignOnly<readonly [string, number, RegExp]>(
    [
      'simulate lockserv --faults duplicate --seed 1 --jobs 1',
      1,
      /failures="1" errors="0".*message="seed \d+: the rule .*reproduce: ironkeel simulate lockserv --seed/s,
    ],
    ['plants lock --only L1', 0, /failures="0" errors="0".*name="lock L1: /s],
  ),
])('"%s" exits with %i and reports it', async (line, code, report) => {
  expect(await reportOf(line)).toEqual([code, expect.stringMatching(report)]);
});

it.each(['no-such-model', 'lockserv --size two', 'lockserv --typo'])(
  'replaces an earlier green report after "explore %s"',
  async (words) => {
    await reportOf('explore two-phase-commit --size 2');
    expect(await reportOf(`explore ${words}`)).toEqual([2, expect.stringContaining('<error type="INCOMPLETE"')]);
  },
);

it('keeps a spec that follows a --junit without its value', async () => {
  const spec = bench.file('Spec.tla', 'mine');
  expect([(await bench.run('explore', '--typo', '--junit', spec)).code, readFileSync(spec, 'utf8')]).toEqual([
    2,
    'mine',
  ]);
});

it('refuses a path that cannot be written before it starts the work', async () => {
  const path = join(bench.file('file', ''), 'junit.xml');
  const ended = await bench.run('explore', 'two-phase-commit', '--junit', path);
  expect(ended).toMatchObject({ code: 2, stdout: '', stderr: expect.stringContaining(`${path} cannot be written`) });
});
