/** JUnit reports, from results as the commands print them in JSON. */
import { describe, expect, it } from 'vitest';
import { junitXml } from '../../../src/cli/output/junit.js';
import { testSuiteOf } from '../../../src/cli/output/test-cases.js';
import type { ExitCode } from '../../../src/platform/outcome.js';

const problems = (command: string, exitCode: ExitCode, fields: Readonly<Record<string, unknown>>): readonly string[] =>
  testSuiteOf({ command, exitCode, json: false, fields }).cases.flatMap(({ name, problem }) =>
    problem === undefined ? [] : [`${name}: ${problem.kind} ${problem.type}: ${problem.text}`],
  );

describe('a JUnit report', () => {
  it('escapes markup, and replaces the characters that XML cannot hold', () => {
    const problem = { kind: 'failure', type: 'X', text: 'a < "b" & \x00\ud800\uffff𝄞\nsecond ]]>' } as const;
    expect(
      junitXml(
        {
          name: 's',
          cases: [
            { name: 'ok', seconds: 2 },
            { name: 'a>b', problem },
          ],
        },
        1.5,
      ),
    ).toBe(
      `<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ironkeel" tests="2" failures="1" errors="0" time="1.500">
  <testsuite name="s" tests="2" failures="1" errors="0" time="1.500">
    <testcase classname="s" name="ok" time="2"/>
    <testcase classname="s" name="a&gt;b">
      <failure type="X" message="a &lt; &quot;b&quot; &amp; \\u0000\ufffd\ufffd𝄞">a &lt; &quot;b&quot; &amp; \\u0000\ufffd\ufffd𝄞
second ]]&gt;</failure>
    </testcase>
  </testsuite>
</testsuites>
`,
    );
  });

  it('is green only if the exit code is 0', () => {
    expect(problems('simulate', 0, { found: [], unreached: ['rare'] })).toEqual([]);
    for (const command of ['simulate', 'plants', 'mutants'])
      for (const code of [1, 2, 3, 4, 130] as const) expect(problems(command, code, {})).toHaveLength(1);
  });

  it('says why a result is inconclusive', () => {
    expect(problems('simulate', 4, { complete: false, differing: [7], unreached: ['rare'] })).toEqual([
      'completes: error INCONCLUSIVE: incomplete\nnot deterministic: seed 7\nnever reached rare',
    ]);
  });

  it('has a case for each search for a plant, and for each mutant', () => {
    const row = { system: 'lock', id: 'L1', title: 'bug', expected: 'HOST', seed: 5 };
    const rows = [true, false].map((asExpected) => ({ ...row, asExpected, caughtBy: 'nothing' }));
    expect(problems('plants', 1, { rows })).toEqual([
      'lock L1: bug (2): failure PLANT: expected HOST, but got nothing from seed 5',
    ]);
    const mutants = ['HOST', ''].map((by, i) => ({ place: `host.ts:${i}`, old: '<', instead: '<=', by }));
    expect(problems('campaign watch', 1, { kind: 'mutants', mutants })).toEqual([
      'host.ts:1: < -> <=: failure SURVIVED: no check reported this mutant',
    ]);
  });
});
