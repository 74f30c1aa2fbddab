/** Derived lemmas see each kind of packet as a relation of its own, however the module writes the kinds. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { relationsOf } from '../../../src/tla/prove/infer/derive/relations.js';
import { Language } from '../../../src/tla/prove/infer/language/language.js';
import { keyOf } from '../../../src/tla/prove/infer/language/print.js';
import { Subject } from '../../../src/tla/prove/infer/subject.js';
import { directoryWith, moduleText } from '../specs.js';

const tla = String.raw;

/** The name of each relation in the set `wire`, and its number of columns. */
const packetsIn = (packets: string): Record<string, number> => {
  const text = tla`EXTENDS Naturals
CONSTANT Nodes
VARIABLES wire, outcome
Init == wire = {} /\ outcome = [n \in Nodes |-> "abort"]
Next == \E m \in wire : wire' = wire \ {m} /\ UNCHANGED outcome
Spec == Init /\ [][Next]_<<wire, outcome>>
TypeOK == wire \subseteq (${packets}) /\ outcome \in [Nodes -> {"commit", "abort"}]`;
  const path = join(directoryWith({ 'M.tla': moduleText('M', text) }), 'M.tla');
  const subject = new Subject(path, { invariant: 'TypeOK' });
  const world = subject.worldOf({});
  const { typing } = new Language(subject.claim, (formula) => world.constant(keyOf(formula))).vocabulary;
  const packetRelations = relationsOf(typing.variables).filter(({ element }) => element !== undefined);
  return Object.fromEntries(packetRelations.map(({ topic, terms }) => [topic, terms.length]));
};

it.each([
  tla`[kind : {"ask"}, from : Nodes, term : Nat] \cup [kind : {"vote"}, from : Nodes, term : Nat]`,
  '[kind : {"ask", "vote"}, from : Nodes, term : Nat]',
  tla`{"ASK", "VOTE"} \X Nodes \X Nat`,
])('%s has two kinds of packet', (packets) => {
  expect(packetsIn(packets)).toEqual({ Ask: 2, Vote: 2 });
});

it('strings that a node also stores are a column, and name no kind', () => {
  expect(packetsIn('[val : {"commit", "abort"}, bal : Nat]')).toEqual({ Wire: 2 });
  expect(packetsIn('[val : {"commit", "abort"}, kind : {"ask", "vote"}, bal : Nat]')).toEqual({ Ask: 2, Vote: 2 });
});
