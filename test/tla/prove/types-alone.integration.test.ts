/** A proof warns of a property that the types imply, and names the comparisons that they make impossible. */
import { expect, it } from 'vitest';
import { proveTla } from '../../../src/tla/index.js';
import { moduleText } from '../specs.js';

const r = String.raw;

const warningsOf = async (safety: string, lemma = 'TRUE', guard = 'TRUE'): Promise<string[]> => {
  const text = moduleText(
    'M',
    r`EXTENDS Naturals
CONSTANT Procs
VARIABLES pc, msgs, turn
Init == pc = [p \in Procs |-> "idle"] /\ msgs = {} /\ turn = 0
Enter(p) == (${guard} \/ turn = 0) /\ (\A q \in Procs : pc[q] = "idle") /\ pc' = [pc EXCEPT ![p] = "cs"] /\ UNCHANGED <<msgs, turn>>
Spec == Init /\ [][\E p \in Procs : Enter(p)]_<<pc, msgs, turn>>
Packets == [type : {"ask"}, from : Procs] \cup [type : {"grant"}, to : Procs]
TypeOK == pc \in [Procs -> {"idle", "cs"}] /\ msgs \subseteq Packets /\ turn \in 0..2
At(p, state) == pc[p] = state
Mutex == \A p, q \in Procs : At(p, "cs") /\ At(q, "cs") => p = q
Lemma == ${lemma}
Safety == ${safety}`,
  );
  const proof = await proveTla('M.tla', { text, invariant: r`TypeOK /\ Mutex /\ Lemma`, safety: 'Safety' });
  expect(proof.result, proof.text).toBe('proved');
  return proof.warnings.map((warning) =>
    warning
      .replace(/^M\.tla:(\d+):\d+: (by the types in the invariant, )?/, '$1 ')
      .replace(/( in the invariant alone|; check).*/, ''),
  );
};

it.each([
  [r`\A p, q \in Procs : At(p, "CS") /\ At(q, "cs") => p = q`, 'pc[p] never equals "CS"'],
  [r`\A p \in Procs : pc[p] # "ask"`, 'pc[p] never equals "ask"'],
  [r`\A m \in msgs : m.type \notin {"Grant"}`, 'm.type never equals "Grant"'],
  [r`\A p \in Procs : [type |-> "Ask", from |-> p] \notin msgs`, '[type |-> "Ask", from |-> p] is never in msgs'],
  ['turn # 3', 'turn never equals 3'],
])('%s follows from the types', async (safety, comparison) => {
  expect(await warningsOf(safety)).toEqual(['13 Safety follows from the types', `13 ${comparison}`]);
});

it('names a misspelling in a property that says more than the types, in a lemma and in an action', async () => {
  const safety = r`\A p, q \in Procs : pc[p] \in {"cs", "Exit"} /\ pc[q] = "cs" => p = q`;
  expect(await warningsOf(safety, r`\A m \in msgs : m.type # "nack"`, 'pc[p] = "Idle"')).toEqual([
    '13 pc[p] never equals "Exit"',
    '12 m.type never equals "nack"',
    '6 pc[p] never equals "Idle"',
  ]);
});

it('is silent about a real property, a restated type and a tag that only some packets have', async () => {
  const noGrant = r`\A m \in msgs : m.type # "grant"`;
  expect(await warningsOf(r`TypeOK /\ Mutex /\ (${noGrant}) /\ turn = 0`, r`(${noGrant}) /\ turn = 0`)).toEqual([]);
});
