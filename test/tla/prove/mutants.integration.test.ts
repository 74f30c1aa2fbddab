/** Protocols are proved, and each broken action or weakened invariant has a confirmed counterexample. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { proveTla, type TlaProofResult } from '../../../src/tla/index.js';
import { campaignOnly, sized } from '../../campaign-size.js';

const r = String.raw;

type Edit = readonly [module: string, old: string | RegExp, changed: string];

const proveEdited = (...[name, old, changed]: Edit): Promise<TlaProofResult> => {
  const path = fileURLToPath(new URL(`specs/${name}.tla`, import.meta.url));
  const text = readFileSync(path, 'utf8');
  expect(text).toMatch(old);
  const refines = text.includes('A == INSTANCE') ? 'A!Spec' : undefined;
  return proveTla(path, { text: text.replace(old, changed), invariant: 'Inv', safety: 'Safety', refines });
};

const countedQuorums = (comparison: string): Edit => [
  'MultiPaxos',
  /\nCONSTANTS.*(?=\nVARIABLES)/s,
  r`, FiniteSets CONSTANTS Acceptors, Values ASSUME IsFiniteSet(Acceptors)
Quorums == {Q \in SUBSET Acceptors : 2 * Cardinality(Q) ${comparison} Cardinality(Acceptors)}`,
];

const originals = ['RingLock', 'Election', ...campaignOnly('LockServ', 'Handover', 'MultiPaxos')];

it.each([...originals.map((name): Edit => [name, '', '']), ...campaignOnly(countedQuorums('>'))])(
  '%s is proved %s',
  async (...edit) => {
    const { result, warnings, text } = await proveEdited(...edit);
    expect({ result, warnings }, text).toEqual({ result: 'proved', warnings: [] });
  },
);

const mutants: readonly Edit[] = [
  ['Election', '> Cardinality', '>= Cardinality'],
  ['RingLock', 'm.epoch > epoch', 'm.epoch >= epoch'],
  ['RingLock', r`holds \ {n}`, 'holds'],
  ['RingLock', r`/\ OldIsTaken`, ''],
  ['LockServ', "grants' = Take(grants, a)", "grants' = grants"],
  ['LockServ', 'IF queue = <<>>', 'IF Len(queue) <= 1'],
  ['LockServ', r`/\ HeadHasIt`, ''],
  ['Handover', r`/\ p.seq > acked[s][d]}`, r`/\ p.seq >= acked[s][d]}`],
  ['Handover', r`p.seq \notin m.void`, 'TRUE'],
  ['Handover', 'upTo |-> acked', 'upTo |-> sent'],
  ['Handover', 'val |-> o.val]', 'val |-> Absent]'],
  ['Handover', r`/\ UnackedIsOut`, ''],
  ['MultiPaxos', 'p.bal >= maxBal[a]', 'TRUE'],
  ['MultiPaxos', 'm.start <= p.slot', 'TRUE'],
  ['MultiPaxos', 'NoneFrom(p, v.bal + 1)', 'NoneFrom(p, p.bal)'],
  ['MultiPaxos', r`P \cap Q # {}`, 'P # {}'],
  ['MultiPaxos', 'v.slot >= s}', 'v.slot > s}'],
  ['MultiPaxos', r`/\ PromisesAreComplete`, ''],
  countedQuorums('>='),
];

it.each(sized(mutants.slice(0, 2), mutants))('%s has a counterexample if "%s" becomes "%s"', async (...edit) => {
  const { result, text } = await proveEdited(...edit);
  expect(result, text).toBe('counterexample');
});
