/** TLCGet and TLCSet, POSTCONDITION, and the files and variables that a spec may read. */

import { symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { checkTla, type TlaCheckOptions, type TlaCheckResult } from '../../src/tla/index.js';
import { directoryWith, moduleText } from './specs.js';

const header = 'EXTENDS Integers, Sequences, TLC, Json, IOUtils, CSV';

const check = (
  body: string,
  files: Readonly<Record<string, string>>,
  options: TlaCheckOptions = {},
): Promise<TlaCheckResult> =>
  checkTla(join(directoryWith({ ...files, 'M.tla': moduleText('M', `${header}\n${body}`) }), 'M.tla'), {
    configText: '',
    ...options,
  });

const textOf = ({ violations }: TlaCheckResult): string => violations.map(({ text }) => text).join('\n');

const counter = String.raw`VARIABLES l, n, guess
Log == SelectSeq(ndJsonDeserialize("log.ndjson"), LAMBDA e : "n" \in DOMAIN e)
ASSUME TLCSet(0, 0) /\ TLCGet("config").worker = 1
Init == l = 1 /\ n = 0 /\ guess = 0
Step(i) == i <= Len(Log) /\ n < 4 /\ n' = Log[i].n /\ n' - n \in 0..1 /\ guess' \in 0..1 /\ Log[Len(Log)].n > 0
Next == Step(l) /\ l' = l + 1 /\ TLCSet(0, l)
ByLevel == Step(TLCGet("level")) /\ UNCHANGED l
View == <<n, TLCGet("level")>>
Diameter == TLCGet("stats").diameter = Len(Log) + 1
Register == TLCGet(0) = Len(Log)
Queue == [](l <= Len(Log) => [](TLCGet("queue") > 0 \/ l > Len(Log)))`;

describe.each([
  'Next POSTCONDITION Diameter',
  'Next POSTCONDITION Register',
  'Next PROPERTY Queue',
  'ByLevel VIEW View POSTCONDITION Diameter',
])('a log that is checked with %s', (config) => {
  const validated = (...counts: number[]): Promise<TlaCheckResult> =>
    check(
      counter,
      { 'log.ndjson': ['{"ts": 1.5}', '', ...counts.map((n) => JSON.stringify({ n }))].join('\r\n') },
      { configText: `CHECK_DEADLOCK FALSE INIT Init NEXT ${config}`, workers: 2 },
    );

  it('is accepted if a behavior matches it', async () => {
    expect(await validated(1, 1, 1, 2)).toMatchObject({ complete: true, violations: [] });
  });

  it.each([
    [[2, 2], 3],
    [[1, 3, 3], 4],
    [[1, 2, 1], 5],
    [[1, 2, 3, 4, 4, 4], 7],
  ])('is rejected for %j at line %i', async (counts, line) => {
    expect(textOf(await validated(...counts))).toContain(`log.ndjson:${line}: no step matches`);
  });
});

describe('the progress of the search', () => {
  const body = String.raw`VARIABLE x
ASSUME TLCSet("s:steps", 0)
Init == x = 0
Counted == TLCGet("s:steps") < 5 /\ TLCSet("s:steps", TLCGet("s:steps") + 1) /\ x' = x + 1
Jump == x' \in {x + 1, x + 2}
Exit == x' = x + 1 /\ TLCSet("exit", x = 3)
Shallow == TLCGet("level") < 4
Five == TLCGet("distinct") = 5`;
  const run = (config: string): Promise<TlaCheckResult> => check(body, {}, { configText: `INIT Init NEXT ${config}` });

  it('counts each step once, although traces are computed again', async () => {
    expect((await run('Counted')).violations[0]?.trace.map(({ variables }) => variables)).toEqual(
      [...'012345'].map((x) => ({ x })),
    );
  });

  it('bounds the depth without telling states apart', async () => {
    expect(await run('Jump CONSTRAINT Shallow POSTCONDITION Five')).toMatchObject({ distinct: 5, violations: [] });
  });

  it('can end the search', async () => {
    expect(await run('Exit POSTCONDITION Five')).toMatchObject({ distinct: 5, complete: false, violations: [] });
  });
});

describe('a spec', () => {
  it('reads JSON and CSV, also through a copy of the module that has only placeholders', async () => {
    const body = `ASSUME JsonDeserialize("a.json") = [list |-> <<-1, "x", TRUE>>, ns |-> "1700000000000000000"]
ASSUME CSVRead(<<"k", "v">>, ",", "a.csv")[CSVRecords("a.csv")] = [k |-> "b", v |-> "2"]`;
    const files = {
      'a.json': '{"list": [-1.5, "x", true], "ns": 1700000000000000000}',
      'a.csv': 'a,1\nb,2\n',
      'Json.tla': moduleText('Json', 'JsonDeserialize(file) == CHOOSE v : TRUE'),
    };
    expect(textOf(await check(body, files))).toBe('');
  });

  it.each([
    ['cut.json', 'cut.json:2'],
    ['null.json', 'null.json:1: found null'],
    ['none.json', 'no such file'],
    ['a.key', 'is not a data file'],
  ])('cannot read %s', async (name, message) => {
    expect(
      textOf(
        await check(`ASSUME ndJsonDeserialize("${name}") # <<>>`, {
          'cut.json': '1\n{"a"',
          'null.json': 'null',
          'a.key': '1',
        }),
      ),
    ).toContain(message);
  });

  it('reads a file outside its directory only if the user passes it', async () => {
    const other = directoryWith({ 'a.json': '1' });
    const file = join(other, 'a.json');
    for (const name of [file, `../${basename(other)}/a.json`, 'link.json']) {
      const own = directoryWith({
        'M.cfg': '',
        'M.tla': moduleText('M', `${header} ASSUME JsonDeserialize("${name}") = 1`),
      });
      symlinkSync(file, join(own, 'link.json'));
      expect(textOf(await checkTla(join(own, 'M.tla')))).toContain('is outside the directory');
      for (const options of [{ data: [other] }, { data: [file] }, { env: { LOG: file } }])
        expect(textOf(await checkTla(join(own, 'M.tla'), options))).toBe('');
    }
  });

  it('sees only the variables that the user passes, with a warning about others that it names', async () => {
    vi.stubEnv('TRACE_FILE', 'a');
    onTestFinished(() => {
      vi.unstubAllEnvs();
    });
    const result = await check(
      'ASSUME "TRACE_FILE" \\notin DOMAIN IOEnv /\\ IOEnv = [N |-> "3"]',
      {},
      { env: { N: '3' } },
    );
    expect(result).toMatchObject({ violations: [], warnings: [expect.stringContaining('--env TRACE_FILE')] });
  });
});
