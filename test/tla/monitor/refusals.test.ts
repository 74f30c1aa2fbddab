/** The monitor's compiler refuses a module that is not local, or that uses what it cannot translate. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import * as tables from '../../../src/refinement/monitor/table.js';
import { coreOperators } from '../../../src/tla/library/core.js';
import { standardModules } from '../../../src/tla/library/modules.js';
import { compileMonitor } from '../../../src/tla/monitor/compile.js';
import { Source, TlaError } from '../../../src/tla/syntax/source.js';
import { directoryWith, moduleText } from '../specs.js';
import { monitorsOf } from './comparison.js';

const tla = String.raw;

const base = tla`EXTENDS Integers, FiniteSets, Sequences, Bags, TLC
CONSTANTS Nodes, First, Quorums
VARIABLES wire, asks, own, seen, past
Channels == <<wire, asks>>
\* definitions
Init == wire = {} /\ asks = {} /\ own = [n \in Nodes |-> 0] /\ seen = [n \in Nodes |-> {}] /\ past = <<>>
Say(n, m) == /\ m > own[n]
             /\ own' = [own EXCEPT ![n] = m]
             /\ wire' = wire \cup {m}
             /\ past' = Append(past, <<own, wire>>)
             /\ UNCHANGED <<asks, seen>>
Hear(n, m) == seen' = [seen EXCEPT ![n] = @ \cup {m}] /\ UNCHANGED <<wire, asks, own, past>>
Ask(a) == asks' = asks \cup {a} /\ UNCHANGED <<wire, own, seen, past>>
Next == \/ \E n \in Nodes : (\E m \in Nat : Say(n, m)) \/ (\E m \in wire : Hear(n, m))
        \/ \E a \in Nat : Ask(a)
Spec == Init /\ [][Next]_<<wire, asks, own, seen, past>>`;

/** Texts of `base`, each followed by its replacement. */
type Edits = readonly string[];

const edited = (edits: Edits): Source => {
  let text = base;
  for (let i = 0; i < edits.length; i += 2) {
    expect(text).toContain(edits[i]);
    text = text.replace(edits[i] as string, () => edits[i + 1] as string);
  }
  return new Source('M.tla', moduleText('M', text));
};

const guard = (text: string, definitions = ''): Edits => ['m > own[n]', text, tla`\* definitions`, definitions];
const write = (text: string): Edits => ["own' = [own EXCEPT ![n] = m]", text];
const send = (text: string): Edits => [tla`wire' = wire \cup {m}`, text];
const ghost = (text: string): Edits => ["past' = Append(past, <<own, wire>>)", text];

/** The sentence of the refusal, and the text at its place. */
const refusalOf = (edits: Edits): { sentence: string; marked: string | undefined; message: string } => {
  try {
    compileMonitor(edited(edits));
  } catch (error) {
    if (!(error instanceof TlaError)) throw error;
    const { sentence, span, message } = error;
    return { sentence, message, marked: span?.source.text.slice(span.start, span.end) };
  }
  throw new Error('the module was accepted');
};

const broken: Readonly<Record<number, readonly (readonly [what: string, edits: Edits, marked: string])[]>> = {
  1: [
    ['a guard reads another node', guard('m > own[First]'), 'own[First]'],
    ['a guard reads all nodes', guard('own = seen'), 'own'],
    ['a guard quantifies over nodes', guard(tla`\A k \in Nodes : m > own[k]`), 'own[k]'],
    ['a quorum reads its members', guard(tla`\E Q \in Quorums : \A k \in Q : m > own[k]`), 'own[k]'],
    ['a definition gets another node', guard('m > Own(First)', 'Own(k) == own[k]'), 'own[k]'],
    ['a definition gets the variable', guard('m > At(own)', 'At(f) == f[First]'), 'f[First]'],
    ['an operator argument reads it', guard('On(LAMBDA k : own[k] = 0)', 'On(P(_)) == P(First)'), 'own[k]'],
    ['LET names another node', guard('LET k == First IN m > own[k]'), 'own[k]'],
    [
      'the node depends on a condition',
      guard('m > own[IF m = 0 THEN n ELSE First]'),
      'own[IF m = 0 THEN n ELSE First]',
    ],
    ['a new value reads another node', write("own' = [own EXCEPT ![n] = own[First]]"), 'own[First]'],
    ['EXCEPT writes another node', write("own' = [own EXCEPT ![First] = m]"), "own' = [own EXCEPT ![First] = m]"],
    [
      'EXCEPT writes two nodes',
      write("own' = [own EXCEPT ![First] = 0, ![n] = m]"),
      "own' = [own EXCEPT ![First] = 0, ![n] = m]",
    ],
    [
      'EXCEPT writes a part of another node',
      write("own' = [own EXCEPT ![First][n] = m]"),
      "own' = [own EXCEPT ![First][n] = m]",
    ],
    ['a guard reads a part of another node', guard('m > own[First][n]'), 'own[First]'],
    ['EXCEPT starts from another variable', write("own' = [seen EXCEPT ![n] = m]"), "own' = [seen EXCEPT ![n] = m]"],
    ['a write replaces the function', write(tla`own' = [k \in Nodes |-> m]`), tla`own' = [k \in Nodes |-> m]`],
    [
      'a definition writes another node',
      [...write('Set(own, First)'), tla`\* definitions`, "Set(v, k) == v' = [v EXCEPT ![k] = 0]"],
      "v' = [v EXCEPT ![k] = 0]",
    ],
    [
      'the environment writes a node',
      ['UNCHANGED <<wire, own, seen, past>>', "own' = [own EXCEPT ![First] = a] /\\ UNCHANGED <<wire, seen, past>>"],
      "own' = [own EXCEPT ![First] = a]",
    ],
    ["the environment's set depends on a node", [tla`a \in Nat`, tla`a \in seen[First]`], 'seen[First]'],
  ],
  2: [
    ['a guard misses a packet', guard(tla`m \notin wire`), 'wire'],
    ['a guard excludes packets', guard(tla`\A p \in wire : p < m`), 'wire'],
    ['a definition reads a channel', guard('IsQuiet', 'IsQuiet == asks = {}'), 'asks'],
    ['LET reads a channel', guard('LET sent == wire IN Cardinality(sent) < 2'), 'wire'],
    ['a guard reads the next value', guard(tla`m \in asks'`), "asks'"],
    ['a node copies a channel', write("own' = [own EXCEPT ![n] = Cardinality(wire)]"), 'wire'],
    ['an argument ranges over a part of a channel', [tla`m \in wire`, tla`m \in wire \ {0}`], 'wire'],
    ['a packet is taken back', send("wire' = {m}"), "wire' = {m}"],
    ['another packet is sent', send(tla`wire' = wire \cup {m + 1}`), tla`wire' = wire \cup {m + 1}`],
    ['two packets are sent', send(tla`wire' = wire \cup {m, 0}`), tla`wire' = wire \cup {m, 0}`],
    [
      'UNCHANGED constrains a send',
      ['UNCHANGED <<asks, seen>>', 'UNCHANGED <<asks, seen, wire>>'],
      'UNCHANGED <<asks, seen, wire>>',
    ],
    [
      'an action receives and sends',
      ['UNCHANGED <<wire, asks, own, past>>', tla`asks' = asks \cup {m} /\ UNCHANGED <<wire, own, past>>`],
      tla`asks' = asks \cup {m}`,
    ],
    [
      'an action receives two packets',
      ['Hear(n, m) ==', 'Hear(n, m, k) ==', tla`m \in wire : Hear(n, m)`, tla`m, k \in wire : Hear(n, m, k)`],
      'Hear(n, m, k)',
    ],
    ['the environment has a guard', ['Ask(a) ==', tla`Ask(a) == a > 3 /\ `], 'a > 3'],
    ['the environment sends nothing', [tla`asks' = asks \cup {a}`, "asks' = asks"], 'Ask(a)'],
  ],
  3: [
    ['a guard reads a ghost', guard('past = past'), 'past'],
    ['a guard indexes a ghost', guard('past[n] = 0'), 'past'],
    ['a definition reads a ghost', guard('Last = 0', 'Last == past[1]'), 'past'],
    ['LET reads a ghost', guard('LET p == past IN p.size = 0'), 'past'],
    ['a ghost flows into a node', write("own' = [own EXCEPT ![n] = past]"), 'past'],
    ['an argument ranges over a ghost', [tla`m \in Nat`, tla`m \in past`], 'past'],
    ['a guard reads the next value', guard("Len(past') < 3"), "past'"],
    ['a second assignment is a guard', ghost(tla`past' = <<m>> /\ past' = past`), "past' = past"],
    ['UNCHANGED is a guard', ghost(tla`past' = <<m>> /\ UNCHANGED past`), 'UNCHANGED past'],
    ['a ghost has no next value', ghost("past' = Append(past', m)"), "past'"],
    [
      'a definition hides the prime',
      [...ghost("past' = Longer"), tla`\* definitions`, "Longer == Append(past', 1)"],
      "past'",
    ],
  ],
};

describe.each([1, 2, 3])('a module breaks rule %i', (rule) => {
  it.each(broken[rule] ?? [])('if %s', (_, edits, marked) => {
    expect(refusalOf(edits)).toMatchObject({ marked, sentence: expect.stringContaining(`locality rule ${rule}: `) });
  });
});

it("the refusal of a node's plain variable recommends a form that compiles", () => {
  const { sentence } = refusalOf(['own = [n \\in Nodes |-> 0]', 'own = 0', ...write("own' = m"), ...guard('m > own')]);
  expect(sentence).toContain(tla`start it as [n \in Nodes |-> e], and read own[n]`);
  expect(compileMonitor(edited([])).variables).toContain('own');
});

it.each<readonly [string, Edits]>([
  [
    'a set of its own',
    [
      tla`\E a \in Nat : Ask(a)`,
      tla`\E p \in Nodes \ {First} : \E m \in Nat : Say(p, m)`,
      tla`(\E m \in Nat : Say(n, m)) \/ `,
      '',
    ],
  ],
  ['a constant argument', [': Say(n, m))', ': Say(First, m))']],
  ['a constant index in a guard', guard('m > own[First]')],
  ['a constant index in EXCEPT', write("own' = [own EXCEPT ![First] = m]")],
])('the refusal of a role with %s recommends a guard, which compiles', (_, edits) => {
  expect(refusalOf(edits).sentence).toContain('add a guard such as n = Coordinator');
  expect(compileMonitor(edited(guard(tla`n = First /\ m > own[n]`))).constants).toEqual({ First: 'value' });
});

it('a refusal starts with its place', () => {
  expect(refusalOf(guard('m > own[First]')).message).toMatch(
    /^M\.tla:8:21: this reads own of another node\. This breaks/,
  );
});

it.each<readonly [string, Edits]>([
  ['does not define Spec', ['Spec ==', 'Behavior ==']],
  ['does not define Channels', ['Channels ==', 'Wires ==']],
  ['Channels must be a tuple of variables', ['<<wire, asks>>', '{wire, asks}']],
  ['one conjunct v = e', ['past = <<>>', tla`past \in {<<>>}`]],
  ['one conjunct v = e', ['past = <<>>', tla`past = <<>> /\ past = <<1>>`]],
  ['one conjunct v = e', ['Spec == Init', tla`Spec == Init /\ [][own' = own]_own`]],
  ['Init does not set past', [tla` /\ past = <<>>`, '']],
  ['reads a variable', ['past = <<>>', 'past = <<past>>']],
  ['must be empty at first', ['wire = {}', 'wire = {1}']],
  ['Say does not assign seen', ['<<asks, seen>>', 'asks']],
  ['Say assigns own twice', ['<<asks, seen>>', '<<asks, seen, own>>']],
  ['UNCHANGED must list whole variables', ['<<asks, seen>>', '<<asks, seen[n]>>']],
  ['a guard refers to the next state', guard("own'[n] > 0")],
  ['a guard refers to the next state', guard('~UNCHANGED own')],
  ['a guard refers to the next state', write("IF m = 1 THEN own' = own ELSE own' = [own EXCEPT ![n] = m]")],
  ['the new value of own refers to the next state', write("own' = [own EXCEPT ![n] = Cardinality(seen'[n])]")],
  ['an action without a name', [': Say(n, m))', tla`: m > 1 /\ Say(n, m))`]],
  ['exactly the names that Next binds', [': Say(n, m))', ': Say(n, m + 1))']],
  ['exactly the names that Next binds', [tla`m \in Nat :`, tla`m \in Nat, k \in {} :`]],
  [
    'Next uses Hear twice',
    [tla`(\E m \in wire : Hear(n, m))`, tla`(\E m \in wire : Hear(n, m)) \/ \E m \in asks : Hear(n, m)`],
  ],
  ['no action belongs to a node', [tla`\E n \in Nodes :`, tla`\E n \in {First} :`]],
  [
    'give Ask its own channel',
    [tla`asks' = asks \cup {a} /\ UNCHANGED <<wire,`, tla`wire' = wire \cup {a} /\ UNCHANGED <<asks,`],
  ],
  ['First is both applied and used whole', guard(tla`First.low < m /\ First # m`)],
  ['cannot enumerate an infinite set', guard(tla`\A k \in Nat \ {0} : k # m`)],
  ['cannot enumerate an infinite set', guard(tla`\A s \in Seq({0}) : s # m`)],
  ['cannot hold all values of a function', guard(tla`m = [k \in Nat |-> 0]`)],
  ['cannot hold all values of a function', ['|-> 0]', tla`|-> [k \in Nat |-> 0]]`]],
])('a module in another form is refused: %s', (sentence, edits) => {
  expect(refusalOf(edits).sentence).toContain(sentence);
});

it.each<readonly [string, Edits]>([
  ['CASE', guard('(CASE m = 1 -> TRUE [] OTHER -> FALSE)')],
  ['CHOOSE', guard(tla`m = CHOOSE x \in seen[n] : TRUE`)],
  ['ENABLED', guard('ENABLED (m = 1)')],
  ['a function of several arguments', guard(tla`m = [x, y \in seen[n] |-> 1]`)],
  ['a set of functions', guard(tla`\E f \in [seen[n] -> BOOLEAN] : f[m]`)],
  [tla`\X, except after`, guard(tla`\E p \in seen[n] \X seen[n] : p = m`)],
  ['the operator Seq, except after', guard('m = Seq(seen[n])')],
  ['a set of records', guard(tla`\E r \in [f : seen[n]] : r.f = m`)],
  ['a function definition', guard('f = m', tla`f[x \in Nat] == f[x]`)],
  ['a tuple of bound names', guard(tla`\E <<x, y>> \in seen[n] : x = y`)],
  ['an unbounded quantifier', guard(tla`\E x : x = m`)],
  ['the recursion of Down', guard('Down(m)', 'RECURSIVE Down(_)\nDown(x) == x = 0 \\/ Down(x - 1)')],
  ['the constant operator F', guard('F(m)', 'CONSTANT F(_)')],
  ['the name constructor', guard('m.constructor = 1')],
])('%s is refused by name', (name, edits) => {
  expect(refusalOf(edits).sentence).toContain(`a monitor does not support ${name}`);
});

it('every standard operator that the comparison does not cover is refused by name', () => {
  const covered =
    tla`= # <=> \in \notin \subseteq \cup \cap \ + - * \div % < > <= >= -. Cardinality DOMAIN :> @@ .. BOOLEAN Seq Len Append \o Head Tail SubSeq SelectSeq`.split(
      ' ',
    );
  const modules = ['Naturals', 'Integers', 'FiniteSets', 'Sequences', 'Bags', 'TLC'];
  const natives = [coreOperators, ...modules.map((name) => standardModules.get(name)?.natives ?? {})];
  const others = natives.flatMap(Object.entries).filter(([name]) => !covered.includes(name));
  expect(others.length).toBeGreaterThan(20);
  for (const [name, { arities }] of others) {
    const args = arities.map((arity: number) => (arity === 0 ? 'm' : `LAMBDA ${['x', 'y'].slice(0, arity)} : m`));
    const isPrefix = ['SUBSET', 'UNION', 'DOMAIN'].includes(name);
    const call = args.length === 0 ? name : isPrefix ? `${name} m` : `${name}(${args.join(', ')})`;
    const use = /^\w/.test(name) ? call : `m ${name} m`;
    expect(refusalOf(guard(`m = (${use})`)).sentence, use).toContain(`does not support the operator ${name};`);
  }
});

describe('a local module', () => {
  const constants = { Nodes: () => true, First: 'a' };
  const start = (edits: Edits, given: object = constants) =>
    monitorsOf({ ...tables, compileMonitor }, edited(edits)).start('a', given);

  it('may have fairness, and ghosts that read everything', () => {
    const { say, variables } = start([
      'Spec == Init',
      tla`Spec == WF_own(Next) /\ (\A n \in Nodes : SF_own(Next)) /\ Init`,
    ]);
    expect(say.wire?.[0]?.(2)).toBeUndefined();
    expect(JSON.stringify(variables)).toBe('{"own":2,"seen":[]}');
  });

  it('gives a monitor that names the action, and the place and text of the false guard', () => {
    const [say] =
      start(guard(tla`m # 1 /\ IsNew(n, m) /\ 6 \div (m - 2) > 0`, 'IsNew(n, m) == m > own[n]')).say.wire ?? [];
    expect([-1, 1, 0, 2].map((m) => say?.(m))).toEqual([
      tla`Say, M.tla:15:39: m \in Nat`,
      'Say, M.tla:8:17: m # 1',
      'Say, M.tla:8:26: IsNew(n, m)',
      tla`Say, M.tla:8:41: 6 \div (m - 2) > 0 (expected an integer below 2^53)`,
    ]);
  });

  it('may use the names of the generated code', () => {
    const names = ['Say(n, m) ==', 'same(n, m) ==', tla`\E m \in Nat : Say(n, m)`, tla`\E 1S \in Nat : same(n, 1S)`];
    const { say } = start([...guard(tla`\A S \in {1}, set \in {m} : {S} # {set}`), ...names]);
    expect([1, 2].map((m) => say.wire?.[0]?.(m) === undefined)).toEqual([false, true]);
  });

  it('tells the link which constant is missing, and passes on what the link throws', () => {
    expect(() => start(guard(tla`m \in Nodes`), { Nodes: ['a'] })).toThrow(
      'must supply Nodes as a function that tests',
    );
    const Nodes = () => {
      throw new RangeError('not known yet');
    };
    expect(() => start(guard(tla`m \in Nodes`), { Nodes }).say.wire?.[0]?.(1)).toThrow(RangeError);
  });

  it.each([
    [tla`m \in Nodes`, { Nodes: 'set' }],
    [tla`m \in Nodes /\ Cardinality(Nodes) > 1`, { Nodes: 'elements' }],
    [tla`m \in Nodes /\ \A k \in Nodes \ {First} : k \in seen[n]`, { Nodes: 'elements', First: 'value' }],
    [tla`\E Q \in Quorums : Q \subseteq seen[n]`, { Quorums: 'quorums' }],
    [tla`\A Q \in Quorums : Q \subseteq seen[n]`, { Quorums: 'elements' }],
  ])('asks the link for the least that %s needs', (text, uses) => {
    expect(compileMonitor(edited(guard(text))).constants).toEqual(uses);
  });

  it('stores only the changed values of a function over an infinite set, whatever their arguments', () => {
    const { say, variables } = start([
      ...['|-> 0]', tla`|-> [k \in STRING \cup Nat |-> 0]]`, tla`m \in Nat`, tla`m \in STRING \cup Nat`],
      ...[...guard('own[n][m] < 2'), ...write("own' = [own EXCEPT ![n][m] = 1 - @]")],
    ]);
    const keys = [1, '1', '#1', '__proto__', 'constructor', 'toJSON'];
    const flipAll = () => keys.map((key) => say.wire?.[0]?.(key));
    expect(flipAll()).toEqual(keys.map(() => undefined));
    const stored = JSON.parse(JSON.stringify(variables.own));
    expect(new Set(Object.keys(stored).map(tables.Table.argumentOf))).toEqual(new Set(keys));
    expect(stored).toEqual(tables.withTables(new Map(keys.map((key) => [key, 1])), []));
    flipAll();
    expect(variables.own).toEqual({});
  });

  it('keeps its digest when a comment moves its places, and not when a guard changes', () => {
    const digestOf = (edits: Edits) => /digest: '\w+'/.exec(compileMonitor(edited(edits)).code)?.[0];
    const moved = guard('m > own[n]', '\n\n');
    expect(digestOf(moved)).toBe(digestOf([]));
    expect(compileMonitor(edited(moved)).version).not.toBe(compileMonitor(edited([])).version);
    expect(digestOf(guard('m >= own[n]'))).not.toBe(digestOf([]));
  });

  it('is checked through an instance', () => {
    const outer = (own: string) =>
      moduleText(
        'Outer',
        `CONSTANTS Nodes, First, Quorums\nVARIABLES wire, asks, mine, seen, past\nINSTANCE M WITH own <- ${own}`,
      );
    const compile = (own: string, edits: Edits) =>
      compileMonitor(join(directoryWith({ 'M.tla': edited(edits).text, 'Outer.tla': outer(own) }), 'Outer.tla'));
    expect(compile('mine', []).variables).toEqual(['mine', 'seen']);
    expect(() => compile('mine', guard('m > own[First]'))).toThrow('this reads mine of another node');
  });
});
