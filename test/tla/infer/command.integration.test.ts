/** `prove --infer` as users see it: its verdicts, its messages, and what `--write` does to the file. */
import { readFileSync, writeFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { editFile } from '../../../src/tla/prove/infer/module-text.js';
import { Bench, type Ended, lastJson } from '../../cli/command-line.js';
import { moduleText } from '../specs.js';

const r = String.raw;

const token = moduleText(
  'M',
  r`CONSTANT Nodes
VARIABLES holds, sent
Init == sent = {} /\ \E n \in Nodes : holds = {n}
Pass(a, b) == a \in holds /\ holds' = holds \ {a} /\ sent' = sent \cup {b}
Take(n) == n \in sent /\ sent' = sent \ {n} /\ holds' = holds \cup {n}
Spec == Init /\ [][\E a, b \in Nodes : Pass(a, b) \/ Take(a)]_<<holds, sent>>
TypeOK == holds \subseteq Nodes /\ sent \subseteq Nodes
Safety == \A a, b \in holds : a = b
\* ==== is no end of the module here.`,
);

const sales = moduleText(
  'M',
  r`EXTENDS Naturals
VARIABLES free, sold, cash
Init == free = 3 /\ sold = 0 /\ cash = 0
Sell == free > 0 /\ free' = free - 1 /\ sold' = sold + 1 /\ cash' = cash + 5
Spec == Init /\ [][Sell]_<<free, sold, cash>>
TypeOK == free \in Nat /\ sold \in Nat /\ cash \in Nat
Safety == cash <= 15
Paid == cash = 5 * sold`,
);

let bench: Bench;
let path: string;
beforeEach(() => {
  bench = new Bench();
  path = bench.file('M.tla', token);
});
afterEach(() => bench.clean());

const prove = (...flags: string[]): Promise<Ended> =>
  bench.run('prove', path, '--no-cache', '--traces', bench.folder, ...flags);

const infer = (text: string, ...flags: string[]): Promise<Ended> => {
  writeFileSync(path, text);
  return prove('--infer', ...flags);
};

it('the same seed gives the same lemmas, and the file stays as it is', async () => {
  const [first, second] = [await infer(token, '--seed', '7', '--json'), await infer(token, '--seed', '7', '--json')];
  expect(first.code).toBe(0);
  expect(second.stdout).toBe(first.stdout);
  expect(lastJson(first.stdout)).toMatchObject({ result: 'proved', invariant: 'Inv' });
  expect(lastJson(first.stdout).lemmas).toContainEqual(expect.stringMatching(/^UniqueSent == \\A /));
  expect(readFileSync(path, 'utf8')).toBe(token);
});

it('--write adds lemmas that the prover accepts, replaces them later, and keeps every other byte', async () => {
  const original = `\ufeffcafé\r\n${token.replaceAll('\n', '\r\n').replace('\r\nInit', '\nInit')}notes ====\n`;
  expect((await infer(original, '--write')).code).toBe(0);
  const written = readFileSync(path, 'utf8');
  expect(written.replace(/\\\* BEGIN INFERRED.*END INFERRED LEMMAS\r\n/s, '')).toBe(original);
  expect((await prove('--invariant', 'Inv', '--safety', 'Safety')).code).toBe(0);
  expect((await prove('--infer', '--write')).code).toBe(0);
  expect(readFileSync(path, 'utf8')).toBe(written);
  const { stdout } = await prove('--infer', '--invariant', 'Inv');
  expect(stdout).toContain('  InferredInv == Inv\n');
});

it('a file that has changed during the search is not overwritten', () => {
  expect(editFile(path, `${token}older`, [{ start: 0, end: 0, text: 'new' }])).toBe(false);
  expect(readFileSync(path, 'utf8')).toBe(token);
});

it('a false property gives a shortest trace, and nothing is written', async () => {
  const broken = token.replace(r`a \in holds /\ `, '');
  const { code, stdout } = await infer(broken, '--write', '--json');
  expect(code).toBe(1);
  expect(stdout).toContain('counterexample: the invariant Safety is violated');
  expect(lastJson(stdout).counterexample).toMatchObject({
    states: [{}, {}, { action: expect.stringMatching(/^Take/) }],
  });
  expect(readFileSync(path, 'utf8')).toBe(broken);
});

it('a property that fails only beyond the small model is not proved', async () => {
  bench.file('M.cfg', 'CONSTANT Nodes = {a}');
  const large = token
    .replace('CONSTANT', 'EXTENDS Naturals, FiniteSets\nCONSTANT')
    .replace(r`a \in holds /\ `, r`(a \in holds \/ Cardinality(Nodes) = 2) /\ `);
  const { code, stdout } = await infer(large, '--assume', 'IsFiniteSet(Nodes)');
  expect(code).toBe(1);
  expect(stdout).toMatch(/Nodes = \{\w+, \w+\}\n/);
});

it("a stuck search shows its lemmas and the remaining step, and goes on with the author's lemma", async () => {
  const stuck = await infer(sales, '--write');
  expect(stuck.code).toBe(4);
  expect(stuck.stdout).toMatch(/not proved:\n.* == free \+ sold = 3\n.*After Sell, which violates Safety/s);
  expect(readFileSync(path, 'utf8')).toBe(sales);
  expect((await prove('--infer', '--invariant', r`TypeOK /\ Paid`, '--safety', 'Safety')).code).toBe(0);
});

it('a lemma in --invariant does not displace the property', async () => {
  const { code, stdout } = await infer(sales.replace('<= 15', '<= 10'), '--invariant', r`TypeOK /\ Paid`);
  expect(code).toBe(1);
  expect(stdout).toContain('the invariant Safety is violated');
});

it('a bulleted --invariant keeps its meaning', async () => {
  const lines = [r`/\ TypeOK /\ Paid`, r`/\ \/ sold < 2 \* few`, r`   \/ free < 2`, r`/\ free + sold = 3`];
  expect((await infer(sales, '--invariant', lines.join('\n'), '--write')).code).toBe(0);
  expect(readFileSync(path, 'utf8')).toContain(lines.join('\n'));
});

it('--write leaves the lemmas before a theorem that names them', async () => {
  await infer(token, '--write');
  const followed = readFileSync(path, 'utf8').replace(/END INFERRED LEMMAS\n/, '$&THEOREM Spec => []Inv\n');
  expect((await infer(followed, '--write')).code).toBe(0);
  expect(readFileSync(path, 'utf8')).toBe(followed);
});

const account = (guard: string): string =>
  moduleText(
    'M',
    r`EXTENDS Integers
VARIABLES balance, spent
Pay == \E k \in Nat : ${guard} /\ balance' = balance - k /\ spent' = spent + k
Spec == balance = 100 /\ spent = 0 /\ [][Pay]_<<balance, spent>>
TypeOK == balance \in Nat /\ spent \in Nat
Safety == spent <= 100`,
  );

it('a large initial value is within Nat, and a negative value is not', async () => {
  expect(await infer(account('k <= balance'))).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('balance + spent = 100'),
  });
  const { code, stdout } = await infer(account('k <= balance + 1'), '--json');
  expect(code).toBe(1);
  expect(lastJson(stdout).counterexample.states).toHaveLength(2);
});

it("the skeleton's replacement of Seq need not be defined yet", async () => {
  bench.file('M.cfg', 'CONSTANT Seq <- ShortSeq');
  expect((await infer(sales.replace('Naturals', 'Naturals, Sequences').replace('cash <= 15', 'sold <= 3'))).code).toBe(
    0,
  );
});

it('a type may be STRING', async () => {
  const strings = token.replace('CONSTANT Nodes', 'Nodes == STRING');
  expect(await infer(strings)).toMatchObject({ code: 0, stdout: expect.stringContaining('UniqueSent') });
});

it('a number beyond the Nat of the configuration is no violation', async () => {
  bench.file('M.cfg', 'CONSTANT Nat = {1}');
  const { stdout } = await infer(sales.replace('cash <= 15', 'sold <= 3'));
  expect(stdout).toContain('proved: Inv is inductive');
});

it.each([
  ['M.tla:1:13: the module defines no type invariant TypeOK', token.replace('TypeOK', 'Types')],
  [
    'M.tla:3:24: the invariant gives the variable spare no type',
    token
      .replace('holds, sent', 'holds, sent, spare')
      .replace('Init == ', r`Init == spare = 0 /\ `)
      .replaceAll("sent' =", r`spare' = spare /\ sent' =`)
      .replace('sent>>', 'sent, spare>>'),
  ],
  ['M.tla:1:13: the module does not define Safety', token.replace('Safety', 'Mutex')],
  [
    'M.tla:5:62: the invariant does not say which values the variable sent has',
    token.replace(r` /\ sent \subseteq Nodes`, ''),
  ],
  [
    'M.tla:9:11: the prover does not support ENABLED',
    token.replace('Safety == ', r`Safety == (ENABLED Init) \/ `).replace('(ENABLED Init)', r`ENABLED (sent' = {})`),
  ],
  [
    'M.tla:2:17: inference cannot choose the constant operator F',
    token.replace('Nodes', 'Nodes, F(_)').replace(r`n \in sent`, r`F(n) /\ n \in sent`),
  ],
  [
    'M.tla:7:29: inference runs the module, and this set is too large',
    token.replace(r`a, b \in Nodes : Pass`, r`s \in SUBSET (SUBSET (SUBSET Nodes)), a, b \in Nodes : Pass`),
  ],
])('a module is refused with "%s"', async (message, text) => {
  expect(await infer(text)).toMatchObject({ code: 2, stderr: expect.stringContaining(message) });
});

it.each([
  [['--write', '--invariant', 'TypeOK'], '--write applies only with --infer'],
  [['--infer', '--refines', 'Spec'], '--refines does not go with --infer'],
])('the flags %j are refused', async (flags, message) => {
  expect(await prove(...flags)).toMatchObject({ code: 2, stderr: expect.stringContaining(message) });
});

it.each([r`[](\A a, b \in holds : a = b)`, "[][holds' = holds]_holds"])(
  'refuses the temporal property %s, unless --safety leaves it out',
  async (formula) => {
    const text = token.replace(/Safety == .*/, `Safety == ${formula}`);
    const { code, stdout, stderr } = await infer(text, '--invariant', 'TypeOK');
    expect([code, stdout + stderr]).toEqual([2, expect.stringMatching(/Safety cannot be proved.*a temporal formula/s)]);
    expect((await infer(text, '--invariant', 'TypeOK', '--safety', 'TRUE')).code).toBe(0);
  },
);
