/** A pass holds for a PlusCal algorithm, and not only for the translation that its file stores. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { O } from '../../src/spec/prelude.js';
import { checkTla, proveTla, tlaService } from '../../src/tla/index.js';
import { PreparedSpec } from '../../src/tla/model/check.js';
import { CompiledSpec } from '../../src/tla/model/compiled-spec.js';
import { LoadedModule } from '../../src/tla/service/loaded-module.js';
import { directoryWith, moduleText } from './specs.js';

const tla = String.raw;

const fileOf = (body: string, others: Readonly<Record<string, string>> = {}): string =>
  join(
    directoryWith({ ...others, 'M.tla': moduleText('M', body), 'M.cfg': 'SPECIFICATION Spec INVARIANT Inv' }),
    'M.tla',
  );

/** The definition Floor was added to the translation by hand. */
const bank = (statement: string, storedBalance = 1): string => tla`EXTENDS Integers
(* --algorithm Bank { variable balance = 3; { ${statement} } } *)
\* BEGIN TRANSLATION
VARIABLES balance, pc
vars == <<balance, pc>>
Floor == 0
Init == balance = 3 /\ pc = "pay"
pay == pc = "pay" /\ balance' = ${storedBalance} /\ pc' = "Done"
Next == pay \/ (pc = "Done" /\ UNCHANGED vars)
Spec == Init /\ [][Next]_vars
\* END TRANSLATION
Inv == balance \in Floor..3 /\ pc \in {"pay", "settle", "Done"}`;

const [current, broken] = [bank('pay: balance := 1'), bank('pay: balance := -2')];
const aboutAlgorithm = [expect.stringMatching(/about the PlusCal algorithm.*--stored/)];
const aboutStored = [expect.stringMatching(/about the stored translation.*--translate/)];
const violations = [{ rule: 'Inv' }];

it.each([
  ['no edit', current],
  ['a harmless edit', bank('settle: balance := 2')],
])('passes without a warning after %s', async (_, body) => {
  const { complete, violations, warnings } = await checkTla(fileOf(body));
  expect([complete, violations, warnings]).toEqual([true, [], undefined]);
});

it('finds a broken algorithm by search, by random walks, and in an extended module', async () => {
  expect(await checkTla(fileOf(broken))).toMatchObject({ violations, warnings: aboutAlgorithm });
  expect(await new PreparedSpec(fileOf(broken)).walk({ walks: 1 })).toMatchObject({
    found: violations,
    warnings: aboutAlgorithm,
  });
  const extending = fileOf('EXTENDS Bank', { 'Bank.tla': moduleText('Bank', broken) });
  expect(await checkTla(extending, { workers: 2 })).toMatchObject({ violations });
});

it('does not pass an algorithm that no longer translates', async () => {
  await expect(checkTla(fileOf(bank('pay: balance := ')))).rejects.toThrow(/M.tla:3:.*--stored/s);
});

it('says when a result is about the stored text alone', async () => {
  expect(await checkTla(fileOf(broken), { stored: true })).toMatchObject({ violations: [], warnings: aboutStored });
  expect(await checkTla(fileOf(bank('pay: balance := 1', -2)))).toMatchObject({ violations, warnings: aboutStored });
  await expect(checkTla(fileOf(current), { stored: true, translate: true })).rejects.toThrow('exclude each other');
});

it("gives shared labels and variables the standard translator's names", async () => {
  const pair = (value: number): string => tla`(* --algorithm Pair {
  process (A = 1) variable n = 0; { set: n := ${value}; rest: skip }
  process (B = 2) variable n = 0; { set: n := 2; rest: skip } } *)
\* BEGIN TRANSLATION
VARIABLES pc, n_, n
Spec == pc = <<"set_", "set">> /\ n_ = 0 /\ n = 0 /\ [][UNCHANGED <<pc, n_, n>>]_<<pc, n_, n>>
\* END TRANSLATION
Inv == (pc[1] = "rest_" => n_ = 1) /\ (pc[2] = "rest" => n = 2)`;
  expect(await checkTla(fileOf(pair(1)))).toMatchObject({ violations: [] });
  expect(await checkTla(fileOf(pair(5)))).toMatchObject({ violations });
});

it('proves a claim only if it holds for the algorithm too', async () => {
  const prove = (body: string, stored = false) => proveTla(fileOf(body), { invariant: 'Inv', stored });
  expect(await prove(current)).toMatchObject({ result: 'proved', warnings: [] });
  expect(await prove(broken)).toMatchObject({ result: 'counterexample', warnings: aboutAlgorithm });
  expect(await prove(broken, true)).toMatchObject({ result: 'proved', warnings: aboutStored });
});

it.each([
  ['once if they mean the same', 'pay: with (rest = 1) { balance := rest }', 1],
  ['twice if they may differ', 'pay: balance := 0 + 1', 2],
])('searches, proves and evaluates the two texts %s', async (_, statement, times) => {
  const path = fileOf(bank(statement));
  const searches = vi.spyOn(CompiledSpec.prototype, 'explore');
  const evaluations = vi.spyOn(LoadedModule.prototype, 'stateOf');
  onTestFinished(() => void vi.restoreAllMocks());
  const { seconds } = await new PreparedSpec(path).explore();
  const searched = searches.mock.settledResults.map(({ value }) => value.seconds);
  expect(searched).toHaveLength(times);
  expect(seconds).toBeGreaterThan(searched.reduce((sum, each) => sum + each));

  const dump = directoryWith({});
  expect(await proveTla(path, { invariant: 'Inv', dump })).toMatchObject({ result: 'proved', warnings: [] });
  expect(existsSync(join(dump, 'algorithm'))).toBe(times === 2);

  const init = { balance: 3, pc: 'pay' };
  const service = tlaService(path, { init });
  evaluations.mockClear();
  expect(O.isSome(service.next(init, { action: { name: 'pay', args: [] }, next: { balance: 1, pc: 'Done' } }))).toBe(
    true,
  );
  expect(new Set(evaluations.mock.contexts).size).toBe(times);
});

it('compares an action that a step names, also if the behaviors are the same', () => {
  const init = { balance: 3, pc: 'pay' };
  const split = current.replace(/pay == (.*)\nNext == pay/, 'pay == FALSE\nNext == ($1)');
  const step = { action: { name: 'pay', args: [] }, next: { balance: 1, pc: 'Done' } };
  expect(() => tlaService(fileOf(split), { init }).next(init, step)).toThrow(/only the PlusCal algorithm allows/);
});

const workers = (first: string, fairness: string, label = 'a', options = '', second = ''): string =>
  fileOf(tla`(* ${options} *)
(* --algorithm Two { variable x = 0; process (P \in {1}) { ${first} } ${second} process (Q = 2) { b: skip } } *)
\* BEGIN TRANSLATION
VARIABLES x, pc
vars == <<x, pc>>
Init == x = 0 /\ pc = <<"${label}", "b">>
P(self) == pc[self] = "${label}" /\ x' = 1 /\ pc' = [pc EXCEPT ![self] = "Done"]
Q == pc[2] = "b" /\ x' = x /\ pc' = [pc EXCEPT ![2] = "Done"]
Next == P(1) \/ Q \/ (pc = <<"Done", "Done">> /\ UNCHANGED vars)
Spec == Init /\ [][Next]_vars /\ ${fairness}
\* END TRANSLATION
Sets == <>(x = 1)`);

const live = { configText: 'SPECIFICATION Spec PROPERTY Sets' };

it.each([
  ['wfNext', 'WF_vars(Next)'],
  ['wf', tla`(\A self \in {1} : WF_vars(P(self))) /\ WF_vars(Q)`],
  ['sf', tla`(\A self \in {1} : SF_vars(P(self))) /\ SF_vars(Q)`],
])('takes the fairness %s from a comment, and never from the stored translation', async (flag, fairness) => {
  const options = `PlusCal options (${flag})`;
  expect(await checkTla(workers('a: x := 1', fairness), live)).toMatchObject({
    violations: [{ rule: 'Sets' }],
    warnings: [...aboutAlgorithm, expect.stringContaining(options)],
  });
  const { violations, warnings } = await checkTla(workers('a: x := 1', fairness, 'a', options), live);
  expect([violations, warnings]).toEqual([[], undefined]);
});

it('takes -label from the stored translation, and still checks an edit', async () => {
  const unlabeled = (first: string): string => workers(first, 'WF_vars(Next)', 'Lbl_1', 'PlusCal options (wfNext)');
  expect(await checkTla(unlabeled('x := 1'), live)).toMatchObject({
    violations: [],
    warnings: [expect.stringContaining('checked with -label,')],
  });
  expect((await checkTla(unlabeled('x := 2'), live)).violations).toHaveLength(1);
});

it('refuses a stale translation as the spec of a system', () => {
  const init = { balance: 3, pc: 'pay' };
  const allows = (body: string, balance: number, options: object = {}): boolean =>
    O.isSome(tlaService(fileOf(body), { init, ...options }).next(init, { next: { balance, pc: 'Done' } }));
  expect([allows(current, 1), allows(current, -2)]).toEqual([true, false]);
  expect(() => allows(broken, 1)).toThrow(/translation in M is stale: only the translation allows/);
  expect(() => allows(broken, -2)).toThrow(/is stale: only the PlusCal algorithm allows/);
  expect(() => allows(current.replace('variable balance = 3', 'variable balance = 2'), 1)).toThrow(/is stale.*init/s);
  expect(allows(broken, 1, { stored: true })).toBe(true);
});

it('refuses a property that the spec of a system would not check', () => {
  const options = { init: { balance: 3, pc: 'pay' }, configText: 'SPECIFICATION Spec INVARIANT Inv' };
  expect(() => tlaService(fileOf(current), options)).toThrow('a service does not check Inv');
});

it('assumes no flag for the fairness of a single process, or against written options', async () => {
  expect((await checkTla(workers('a: x := 1', 'WF_vars(P(1))'), live)).violations).toHaveLength(1);
  const edited = workers('a: x := 1', tla`WF_vars(P(1)) /\ WF_vars(Q)`, 'a', '', 'fair');
  expect((await checkTla(edited, live)).violations).toHaveLength(1);
  const unfair = workers('a: x := 1', 'WF_vars(Next)', 'a', 'PlusCal options (nof)');
  expect((await checkTla(unfair, live)).violations).toHaveLength(1);
});

it('reports that an algorithm no longer terminates after an edit that removes pc', async () => {
  const endless = bank('pay: while (TRUE) { balance := 1 }')
    .replace('--algorithm', '--fair algorithm')
    .replace('[][Next]_vars', '[][Next]_vars /\\ WF_vars(Next)\nTermination == <>(pc = "Done")')
    .replace(/Inv ==.*/, '');
  const result = await checkTla(fileOf(endless), { configText: 'SPECIFICATION Spec PROPERTY Termination' });
  expect(result.violations).toMatchObject([{ rule: 'Termination' }]);
});
