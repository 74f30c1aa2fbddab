/** What users of the prover see: reports, refusals, failing solvers and the command. */
import { spawnSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { openViewable } from '../../../src/cli/viewer/open.js';
import { expectProved } from '../../../src/vitest/tla.js';
import { directoryWith } from '../specs.js';
import { claim, proveRow, type Row, textOf } from './claims.js';

const r = String.raw;
const counter: Row = ['', '', 'x = 0', "x' = x + 1", r`x \in Nat`];
const growing: Row = [
  '',
  r`CONSTANTS Nodes, Values Put(n, v) == x' = x \cup {<<n, v>>}`,
  'x = {}',
  r`\E n \in Nodes, v \in Values : Put(n, v)`,
  r`x \subseteq Nodes \X Values /\ x = {}`,
];

it('a proof lists its assumptions, its dead actions and the fairness that it leaves out', async () => {
  const declarations = r`CONSTANT N ASSUME N > 0 Up == x' = x + N Dead == x + N < 0 /\ x' = 0`;
  const row = ['', declarations, 'x = 0', r`Up \/ Dead`, r`x \in Nat`, r`[][Up]_x /\ WF_x(Up)`] as const;
  const whole = await proveRow(row);
  expect(whole).toMatchObject({ result: 'unknown', reason: expect.stringMatching(/not its fairness.*--safety-only/) });
  const proof = await proveRow(row, { safetyOnly: true });
  expect(proof.result).toBe('proved');
  expect(proof.assumptions.slice(0, 2)).toEqual(['N > 0 (M.tla:4:19)', 'N is an integer (inferred from its use)']);
  expect(proof.warnings).toEqual([expect.stringContaining('fairness'), expect.stringContaining('Dead can never run')]);
  expect(proof.obligations.map(({ action }) => action)).toEqual(['Init', 'Up', 'Up', 'Dead', 'Dead']);
});

it('a counterexample that the evaluator cannot confirm is unknown', async () => {
  const proof = await proveRow(claim('', 'P == <<1>>[2] = 1', 'P'));
  expect(proof).toMatchObject({ result: 'unknown', reason: expect.stringMatching(/evaluated: M.tla:4:.*domain/) });
});

it('a true claim has no counterexample merely because its witness is large', async () => {
  const proof = await proveRow(claim('', '', r`\A a \in Nat : \E b \in Nat : b * b > a + 100`), { effort: 0.01 });
  expect(['proved', 'unknown']).toContain(proof.result);
});

it.each([
  claim('M.tla:4:.*recursive operator F', 'RECURSIVE F(_) F(n) == F(n) + 1 P == F(0) = 0', 'P'),
  claim('M.tla:4:.*recursive function f', r`f[n \in Nat] == f[n] + 1`, 'f[0] = 0'),
  claim('M.tla:4:.*ENABLED', "P == ENABLED (x' = 1)", 'P'),
  claim('M.tla:4:.*RandomElement', 'P == RandomElement({1}) = 1', 'P'),
  claim('M.tla:4:.*structure of the constant F', 'CONSTANT F P == F[1] = 1', 'P'),
  claim('M.tla:4:.*contradictory', r`CONSTANT N ASSUME N \in {}`, 'TRUE'),
  claim('--invariant:1:.*not defined', '', 'Missing'),
  claim('--invariant:1:.*found an action', '', "x' = 1"),
  ['--invariant:1:.*end of the expression', '', 'x = 0', "x' = x", 'x = 0 ASSUME FALSE'] as Row,
  ['--invariant:1:.*end of the expression', '', 'x = 0', "x' = x", 'x = 0 ==== /\\ FALSE'] as Row,
  ['which values the variable x has', '', 'x = 0', "x' = x", 'x >= 0'] as Row,
  ['subscript leaves out the variable y', 'VARIABLE y', r`x = 0 /\ y = 0`, 'UNCHANGED <<x, y>>', 'y = 0'] as Row,
])('a refusal matches %s', async (...row) => {
  expect(await proveRow(row)).toMatchObject({ result: 'refused', reason: expect.stringMatching(row[0]) });
});

it('a dump holds no raw string, and the same queries each time', async () => {
  const dumped = async (): Promise<string> => {
    const dump = directoryWith({});
    await proveRow(['', '', 'x = "a"', 'x\' = "a"', r`x \in {"a", "(exit)"}`], { dump });
    return readdirSync(dump)
      .map((name) => readFileSync(join(dump, name), 'utf8'))
      .join();
  };
  const [first, second] = await Promise.all([dumped(), dumped()]);
  expect(first).toContain('_exit');
  expect(first).not.toContain('(exit)');
  expect(second).toBe(first);
});

const answering = (output: string): string =>
  r`while read -r line; do case "$line" in '(echo '*) printf '${output}\n'; line=${'$'}{line#* }; echo "${'$'}{line%)}";; esac; done`;

it.each([
  ['crashes', 'echo unsat; kill -9 $$', 'ended with SIGKILL'],
  ['prints an error', answering(r`(error "bad")\nunsat`), 'the solver printed'],
  ['refutes everything', answering('unsat'), 'empty query'],
  ['gives up', answering('unknown'), 'found no proof'],
  ['never answers', 'while read -r line; do :; done', 'time limit'],
])('a solver that %s proves nothing', async (_, script, reason) => {
  const solver = join(directoryWith({ z3: `#!/bin/sh\n${script}\n` }), 'z3');
  chmodSync(solver, 0o755);
  const proof = await proveRow(counter, { solver, timeLimitMs: reason === 'time limit' ? 50 : undefined });
  expect(proof).toMatchObject({ result: 'unknown', reason: expect.stringContaining(reason) });
});

for (const solver of ['z3', 'cvc5'])
  it.skipIf(spawnSync(solver, ['--version']).status !== 0)(`an installed ${solver} proves and refutes`, async () => {
    expect(await proveRow(counter, { solver })).toMatchObject({ result: 'proved' });
    expect(await proveRow(growing, { solver })).toMatchObject({ result: 'counterexample' });
  });

it('expectProved rejects with the counterexample', async () => {
  const text = textOf(counter);
  await expectProved('M.tla', { text, invariant: r`x \in Nat` });
  await expect(expectProved('M.tla', { text, invariant: r`x \in 0..1000` })).rejects.toThrow('x = 1001');
});

const command = (row: Row, ...flags: string[]) => {
  const cwd = directoryWith({ 'M.tla': textOf(row) });
  const program = fileURLToPath(new URL('../../../bin/ironkeel.js', import.meta.url));
  const args = [program, 'prove', 'M.tla', '--invariant', row[4], '--json', ...flags];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  return { cwd, status, stderr, json: JSON.parse(stdout.trim().split('\n').at(-1) as string) };
};

it('the command saves a counterexample with readable names, which the viewer opens', async () => {
  const { cwd, status, json } = command(growing);
  expect(status).toBe(1);
  expect(json).toMatchObject({
    result: 'counterexample',
    counterexample: { action: 'Put', before: { x: '{}' }, after: { x: '{<<node1, value1>>}' } },
  });
  expect(JSON.stringify(await openViewable([join(cwd, json.counterexample.trace)]))).toContain('Put with n = node1');
});

it('the command refuses a missing solver', () => {
  expect(command(counter, '--solver', './missing')).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('cannot be run (ENOENT)'),
    json: { ok: false, result: 'refused' },
  });
});
