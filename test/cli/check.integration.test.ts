/** `ironkeel check`, and the traces that it shares with other commands. A search ends at its first violation. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, type Ended, lastJson } from './command-line.js';

const bench = new Bench();
afterAll(() => bench.clean());

const write = (name: string, text: string): string => {
  writeFileSync(join(bench.folder, name), text);
  return join(bench.folder, name);
};

const run = (...args: readonly string[]): Promise<Ended> => bench.start(...args).ended;

/** A counter on one node, whose handler is on line 6. It has no model to explore. */
const counter = (name: string, onInput: string): string =>
  write(
    name,
    `import { S } from 'ironkeel';
    import { handlers } from 'ironkeel/transformers';
    export default handlers({ name: 'counter', nodes: [1, 1], init: () => ({ n: 0, unused: 0 }),
      clients: { input: S.nat, output: S.nat, result: (n) => n, asks: ['inc'], parse: () => 1, model: 'counter',
        call: () => ({ op: 'increment', args: [] }) },
      onInput: (s, _, request, { reply }) => { ${onInput}; return { ...s, n: s.n + 1 }; },
      simulation: { liveUnder: [] } });`,
  );

const spec = (name: string, next: string, invariant = 'INVARIANT Small'): string => {
  write(`${name}.cfg`, `INIT Init NEXT Next CHECK_DEADLOCK FALSE ${invariant}`);
  const body = `EXTENDS Integers\nVARIABLE x\nInit == x = 0\nNext == x' = ${next}\nSmall == x < 3`;
  return write(`${name}.tla`, `---- MODULE ${name} ----\n${body}\n====\n`);
};

describe('check', () => {
  it('passes a correct system, and says what it did not cover', async () => {
    const system = counter('right.ts', 'reply(request, s.n + 1)');
    const { code, stdout } = await run('check', system, '--seconds=1', '--json');
    expect(stdout).toMatch(
      /^PASSED .*checked: linearizability\n.*not covered:\n {2}model checking: .*\n {2}liveness: /s,
    );
    expect([code, lastJson(stdout)]).toMatchObject([0, { ok: true, result: 'passed', exploration: null }]);
  });

  it('names the line of an exception, also in the JUnit report', async () => {
    const system = counter('throws.ts', 'reply(request, s.n < 2 ? s.n + 1 : s.no.n)');
    const report = join(bench.folder, 'report.xml');
    const { code, stdout } = await run('check', system, '--junit', report);
    expect([code, stdout]).toEqual([1, expect.stringMatching(/^FAILED .*exception at .*throws\.ts:6: Cannot read/)]);
    expect(readFileSync(report, 'utf8')).toMatch(/<failure type="HOST_THREW".*throws\.ts:6/);
  });

  it('saves a finding of the episode search, which replays and can be viewed', async () => {
    const system = counter('repeats.ts', 'reply(request, Math.min(s.n + 1, 2))');
    const file = join(bench.folder, 'repeats.json');
    const { stdout } = await run('check', system, '--out', file);
    expect(stdout).toMatch(/^FAILED .*linearizable.*found by the episode search.*--seed \d+\ninspect it/s);
    const replayed = await run('replay', file, '--system', system, '--json');
    expect([replayed.code, lastJson(replayed.stdout)]).toMatchObject([1, { same: true }]);
    const page = await run('trace', 'export', file, '--system', system, '--format', 'html');
    expect([page.code, page.stderr, page.stdout.includes('NOT_LINEARIZABLE')]).toEqual([0, '', true]);
  });

  it.runIf(isCampaign)('does not pass a service whose state explodes', async () => {
    const requests = "{ double: { apply: (text) => [text + text, 'ok'] } }";
    const text = `import { service } from 'ironkeel'; export default service({ name: 'big', init: 'x', requests: ${requests} });`;
    const { code, stdout } = await run('check', write('big.ts', text));
    expect([code, stdout]).toEqual([4, expect.stringMatching(/^INCONCLUSIVE .*bound what "double" adds/)]);
  });

  it('does not pass a spec without a property, or one whose search did not finish', async () => {
    const empty = await bench.run('check', spec('Empty', '1 - x', ''));
    expect(empty).toMatchObject({ code: 4, stdout: expect.stringMatching(/^INCONCLUSIVE .*no safety property/) });
    const endless = await bench.run('check', spec('Endless', 'x - 1'), '--seconds=1');
    expect(endless).toMatchObject({ code: 4, stdout: expect.stringMatching(/^INCONCLUSIVE .*did not finish/) });
  });

  it('checks again after each change with --watch, also after a syntax error', async () => {
    const watching = bench.start('check', spec('Watched', 'x +'), '--watch');
    await watching.printed('Watching for changes');
    spec('Watched', 'x + 1');
    await watching.printed('the invariant Small is violated');
    spec('Watched', '1 - x');
    await watching.printed('PASSED');
    watching.child.kill('SIGINT');
    expect((await watching.ended).code).toBe(130);
    expect(await bench.run('check', 'lock', '--watch')).toMatchObject({ code: 2 });
  });
});

it.runIf(isCampaign)('walks by priorities find the missing write-back of ABD', async () => {
  const source = readFileSync(join(packageRoot, 'examples/abd.ts'), 'utf8');
  const system = write('abd.ts', source.replace("(phase === 'store')", "(phase === 'store' || written === null)"));
  const flags = '--bound 200 --operations 6 --random 300 --steps 40 --priorities'.split(' ');
  const { code, stdout } = await run('explore', system, ...flags);
  expect([code, stdout]).toEqual([1, expect.stringMatching(/cannot be linearized.*sends store .* to n\d, n\d/s)]);
  expect(stdout).not.toContain(':7000');
});

it('simulate and replay print the same shrunk trace, with short names', async () => {
  const file = join(bench.folder, 'two.json');
  const simulated = await bench.run(...'simulate lockserv --faults duplicate --seed 1 --jobs 1 --out'.split(' '), file);
  const stepsIn = ({ stdout }: Ended): readonly string[] => stdout.match(/^( +\d+\. | {7}\w).*/gm) ?? [];
  expect(simulated.stdout).toMatch(/^VIOLATION \(invariant\) in seed \d+, at n\d: .*\ntrace \(\d+ steps, shrunk from/m);
  expect(simulated.stdout).not.toContain(':7000');
  expect(stepsIn(simulated).at(-1)).toMatch(/ = |sends /);
  expect(stepsIn(await bench.run('replay', file))).toEqual(stepsIn(simulated));
});
