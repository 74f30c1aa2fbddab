/** A deployed spec keeps the results of 0.2.0, on which its write-ahead log depends, unless it chooses the new ones. */
import { expect, it } from 'vitest';
import { constantsOf, JudgedCluster, systemWith } from './judged-cluster.js';

const deployed = (expression: string, keys = '', before = ''): ReturnType<typeof systemWith> =>
  systemWith(
    `---- MODULE spec ----
EXTENDS Integers, Sequences, TLC, BagsExt, Bitwise, Randomization
${before}
term == 0
(* --mpcal spec { archetype A() variable result = 0; { a: result := ${expression}; } process (P = 1) == instance A(); } *)
====`,
    `deployment: { processes: { P: 1 }, ${keys} }`,
  );

const resultOf = async (expression: string, keys?: string): Promise<unknown> => {
  const cluster = await JudgedCluster.start(await deployed(expression, keys), 1);
  cluster.run();
  return cluster.stateOf(1).processes[0]?.locals.result;
};

const choice = '(CHOOSE r \\in {[from |-> 1, term |-> 2], [from |-> 2, term |-> 1]} : TRUE).from';

it.each([
  [choice, 1, 2],
  ['FoldBag(-, 10, 3 :> 1)', -7, 7],
  ['Not(0)', 1, 0],
  ['SortSeq(<<1, 2>>, LAMBDA x, y : TRUE)', [1, 2], [2, 1]],
])('%s depends on the semantics, with a warning until they are chosen', async (expression, first, second) => {
  expect([await resultOf(expression), await resultOf(expression, 'semantics: 2')]).toEqual([first, second]);
  expect((await deployed(expression)).warnings?.(1)).toEqual([expect.stringContaining('set deployment.semantics')]);
  expect((await deployed(expression, 'semantics: 1')).warnings?.(1)).toEqual([]);
});

it('random operators keep their fixed results, and the new semantics refuse them', async () => {
  expect(await resultOf('<<RandomElement(1..99), RandomSubset(2, 1..99)>>')).toEqual([80, { $set: [63, 80] }]);
  await expect(deployed('RandomElement(1..9)', 'semantics: 2')).rejects.toThrow('cannot evaluate RandomElement');
});

it('nodes and data directories must agree on the semantics, and on the order of names', async () => {
  const termsOf = async (keys: string, before?: string): Promise<unknown> => {
    const system = await deployed(choice, keys, before);
    return system.parts.agreed?.(constantsOf(system, 1));
  };
  const [first, second] = [await termsOf(''), await termsOf('semantics: 2')];
  expect(await termsOf('semantics: 1')).toEqual(first);
  expect(second).not.toEqual(first);
  expect(await termsOf('semantics: 2', 'Unused(to) == "other"')).toEqual(second);
  expect(await termsOf('semantics: 2', 'Unused(from) == 0')).not.toEqual(second);
});

it('a node evaluates a function only where it is applied', async () => {
  expect(await resultOf('LET f == [i \\in 0..2 |-> (result + 6) \\div i] IN f[2]')).toBe(3);
});

it('a false assumption and a hidden name are warnings', async () => {
  const system = await deployed(
    '1',
    'constants: { N: NodeCount }',
    'CONSTANTS N, Max  ASSUME Max > 0 /\\ N >= 2  F(N) == N',
  );
  const hiding = expect.stringContaining('N hides the constant');
  expect(system.warnings?.(1)).toEqual([expect.stringContaining('ASSUME N >= 2 is false'), hiding]);
  expect(system.warnings?.(2)).toEqual([hiding]);
});
