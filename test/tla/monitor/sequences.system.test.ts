/** A monitor computes random expressions over sequences as the model checker's evaluator does. */
import { expect, it } from 'vitest';
import * as tables from '../../../src/refinement/monitor/table.js';
import type { State } from '../../../src/tla/compiler/emitter.js';
import { compileMonitor } from '../../../src/tla/monitor/compile.js';
import { fromJavaScript } from '../../../src/tla/service/from-javascript.js';
import { LoadedModule } from '../../../src/tla/service/loaded-module.js';
import { Source, TlaError } from '../../../src/tla/syntax/source.js';
import { isSame } from '../../../src/tla/values/compare.js';
import { show } from '../../../src/tla/values/show.js';
import { sized } from '../../campaign-size.js';
import { Choices, firstSeed } from '../generated/choices.js';
import { moduleText } from '../specs.js';
import { type Compiler, monitorsOf } from './comparison.js';
import { mutant } from './mutant.js';

const r = String.raw;

/** A `list` is a sequence of integers, `lists` a set of those, and a `book` a sequence of sets of integers. */
type Type = 'int' | 'bool' | 'ints' | 'list' | 'lists' | 'book';

const variables = { log: 'list', other: 'list', seen: 'ints', logs: 'lists', book: 'book' } as const;

const leaves: Readonly<Record<Type, readonly string[]>> = {
  int: ['0', '1', '1', '2', 'Len(log[n])', 'marks[n][<<1>>]'],
  bool: ['TRUE', 'FALSE'],
  ints: ['seen[n]', '{1, 2}'],
  list: ['log[n]', 'log[n]', 'other[n]', 'm', '<<>>', 'Order'],
  lists: ['logs[n]', '{}'],
  book: ['book[n]'],
};

/**
 * `%type` stands for an expression of that type, and `X` for a new bound name. `%!type` is never undefined: a monitor
 * tests membership without listing the set, so it skips a part that cannot change the result, as in `<<>> \in Seq(S)`.
 */
const forms: Readonly<Record<Type, readonly string[]>> = {
  int: ['Len(%list)', 'Head(%list)', 'Last(%list)', '%list[%int]', 'Cardinality(%lists)', 'marks[n][%list]'],
  bool: [
    '%list = %list',
    '%list # %list',
    '%book = %book',
    '%lists = %lists',
    r`%list \in %!lists`,
    r`%list \in Seq(%!ints)`,
    r`%list \in %!ints \X Nat`,
    r`%list \in [%!ints -> 0..1]`,
    r`%int \in DOMAIN %list`,
    'IsPrefix(%list, %list)',
    'IsSuffix(%list, %list)',
    r`\E X \in %lists : Len(X) = %int`,
  ],
  ints: ['DOMAIN %list', 'Range(%list)', 'ToSet(%list)', 'Head(%book)', r`%ints \cup {%int}`],
  list: [
    'Append(%list, %int)',
    'Append(%list, %int)',
    '<<%int, %int>>',
    r`%list \o %list`,
    'Tail(%list)',
    'Front(%list)',
    'SubSeq(%list, %int, %int)',
    'SelectSeq(%list, LAMBDA X : X # %int)',
    'SelectSeq(%list, IsOdd)',
    '[%list EXCEPT ![%int] = (@ + 1) % 3]',
    r`[X \in 1..%int |-> X % 2]`,
    '(1 :> %int) @@ %list',
    'IF %bool THEN %list ELSE %list',
  ],
  lists: ['{%list, %list}', r`%lists \cup {%list}`, r`%lists \ {%!list}`],
  book: ['Append(%book, %ints)', '<<%ints>>', r`[%book EXCEPT ![%int] = @ \cup %ints]`],
};

/** The forms that can be undefined. */
const partialForm = /^(Head|Last|Tail|Front|SubSeq)\(|\[%(int|list)\]$/;

const actionCount = 10;

const randomModule = (random: Choices): string => {
  let names = 0;
  const of = (type: Type, depth: number, isTotal = false): string => {
    if (depth === 0 || random.chance(0.2)) return random.pick(leaves[type]);
    const name = `x${names++}`;
    const allowed = forms[type].filter((form) => !(isTotal && partialForm.test(form)));
    const form = random.pick(allowed).replace(/(?<!\\)\bX\b/g, name);
    return `(${form.replace(/%(!?)([a-z]+)/g, (_, mark, part: Type) => of(part, depth - 1, isTotal || mark === '!'))})`;
  };
  const updates = [
    ...Object.entries(variables).map(([name, type]) => () => [name, `![n] = ${of(type, 2)}`]),
    () => ['seen', r`![n] = @ \cup {${of('int', 1)}}`],
    () => ['log', `![n][${of('int', 1)}] = ${of('int', 1)}`],
    () => ['marks', `![n][${of('list', 1)}] = ${of('int', 1)}`],
  ];
  const all = [...Object.keys(variables), 'marks'];
  const actions = Array.from({ length: actionCount }, (_, i) => {
    const [name, update] = random.pick(updates)();
    const guard = r`Len(log[n]) + Len(other[n]) < 500 /\ ${of('bool', 3)}`;
    const kept = all.filter((other) => other !== name).join(', ');
    return r`A${i}(n, m) == ${guard} /\ ${name}' = [${name} EXCEPT ${update}] /\ UNCHANGED <<${kept}>>`;
  });
  const initial = { log: '<<1>>', other: '<<>>', seen: '{}', logs: '{}', book: '<<{}>>', marks: r`[s \in Keys |-> 0]` };
  return r`EXTENDS Integers, Sequences, FiniteSets, TLC, SequencesExt, Functions
CONSTANTS Nodes, Order
VARIABLES ${all.join(', ')}
Channels == <<>>
IsOdd(k) == k % 2 = 1
Keys == {<<>>, <<1>>, <<1, 1>>, <<1, 0>>, <<2, 0, 2>>}
${actions.join('\n')}
Start(n, m) == Len(Order) > 0 /\ UNCHANGED <<${all.join(', ')}>>
Init == ${Object.entries(initial)
    .map(([name, value]) => r`${name} = [n \in Nodes |-> ${value}]`)
    .join(r` /\ `)}
Next == \E n \in Nodes, m \in Seq(Nat) : Start(n, m) \/ ${actions.map((_, i) => `A${i}(n, m)`).join(r` \/ `)}
Spec == Init /\ [][Next]_<<${all.join(', ')}>>`;
};

/** A monitor's value in the form that `fromJavaScript` takes. */
const plainOf = (compiler: Compiler, value: unknown): unknown => {
  const { Table } = compiler;
  const plain = (part: unknown): unknown => plainOf(compiler, part);
  if (value instanceof Table.Sequence) return value.toArray().map(plain);
  if (value instanceof Table) return new Set(value.toJSON().map(plain));
  if (typeof value !== 'object') return value;
  return new Map(Object.entries(value as object).map(([field, part]) => [plain(Table.argumentOf(field)), plain(part)]));
};

const compareOn = (compiler: Compiler, seed: number, outcomes: Record<string, number>): void => {
  const { Sequence } = compiler.Table;
  const random = new Choices(seed);
  const source = new Source('M.tla', moduleText('M', randomModule(random)));
  const Order = [2, 0, 2];
  const reference = new LoadedModule(source as never, { constants: { Nodes: new Set(['a']), Order } });
  const { keys, start } = monitorsOf(compiler, source);
  const monitor = start('a', { Order: Sequence.of(Order) });
  const { atoms, variables: slots } = reference.spec.modules;
  let state: State = [];
  reference.initialStates([], (initial) => {
    state = initial;
    return true;
  });
  for (let step = 0; step < 100; step++) {
    const action = `A${random.int(0, actionCount - 1)}`;
    const m = Array.from({ length: random.int(0, 3) }, () => random.int(0, 2));
    let outcome = 'disabled';
    try {
      const found: State[] = [];
      reference.successors(action)?.(state, (next) => found.push(next) < 0, reference.argumentsOf(action, ['a', m]));
      if (found.length > 0) outcome = 'taken';
      state = found[0] ?? state;
    } catch (error) {
      if (!(error instanceof TlaError)) throw error;
      outcome = 'undefined';
    }
    outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    const refusal = monitor.take[action]?.(random.chance(0.8) ? Sequence.of(m) : Sequence.of(m).toRow());
    const context = `seed ${seed}: ${action}(<<${m}>>) is ${outcome}, and the monitor returned ${refusal}`;
    if ((refusal === undefined) !== (outcome === 'taken')) throw new Error(`${context}\n${source.text}`);
    for (const name of Object.keys(variables)) {
      const found = fromJavaScript(new Map([['a', plainOf(compiler, monitor.variables[name])]]), atoms, name);
      const expected = state[slots.findIndex((slot) => slot.name === name)];
      if (!isSame(found, expected))
        throw new Error(`${context}; ${name} is ${show(found)} instead of ${show(expected)}\n${source.text}`);
    }
    // A node restarts from a checkpoint.
    if (random.chance(0.05))
      Object.assign(monitor.variables, compiler.withTables(JSON.parse(JSON.stringify(monitor.variables)), keys));
  }
};

it('a monitor with sequences takes exactly the steps that the evaluator takes, to the same states', () => {
  const outcomes: Record<string, number> = {};
  const count = sized(60, 1500);
  for (let seed = firstSeed; seed < firstSeed + count; seed++) compareOn({ ...tables, compileMonitor }, seed, outcomes);
  for (const outcome of ['taken', 'disabled', 'undefined']) expect(outcomes[outcome]).toBeGreaterThan(10 * count);
});

it.each([
  ['an empty sequence has a tail', 'prelude', 's.length > 0 ?', 'true ?'],
  ['SubSeq may start before the sequence', 'prelude', 's.has(a) && s.has(b)', 's.has(b)'],
  ['EXCEPT does not change a sequence', 'prelude', 'f.with(x, change(f.get(x)))', 'f'],
  ['@@ takes a sequence for an empty function', 'prelude', 'x.toRow() : asRecord(x)', 'x : asRecord(x)'],
  ['a sequence differs from its function', 'table', 'Sequence.from(b))', 'b instanceof Sequence ? b : undefined)'],
  ['a checkpoint reverses a sequence', 'table', 'of(items.map(convert))', 'of(items.map(convert).reverse())'],
  ['every sequence is the same argument', 'table', 'textOf(value.toRow())', "'{}'"],
])('the comparison fails if %s', async (_, file, find, replacement) => {
  const compiler = await mutant(file, find, replacement);
  expect(() => {
    for (let seed = 1; seed <= 300; seed++) compareOn(compiler, seed, {});
  }).toThrow(/^seed \d+: .*the monitor returned/);
});
