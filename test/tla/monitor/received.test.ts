/** A guard may read a channel only if no packet that its node has missed could make it false. */
import { expect, it } from 'vitest';
import * as tables from '../../../src/refinement/monitor/table.js';
import { compileMonitor } from '../../../src/tla/monitor/compile.js';
import { Source } from '../../../src/tla/syntax/source.js';
import { sized } from '../../campaign-size.js';
import { Choices, firstSeed } from '../generated/choices.js';
import { moduleText } from '../specs.js';
import { type Compiler, monitorsOf } from './comparison.js';
import { mutant } from './mutant.js';

const tla = String.raw;
const real: Compiler = { ...tables, compileMonitor };

const moduleWith = (guard: string, definitions = ''): Source => {
  const text = tla`EXTENDS Integers, FiniteSets
CONSTANTS Nodes, Quorums
VARIABLES wire, out
Channels == <<wire, out>>
${definitions}
Init == wire = {} /\ out = {}
Say(n, m) == wire' = wire \cup {m} /\ UNCHANGED out
Act(n, m) == (${guard}) /\ out' = out \cup {m} /\ UNCHANGED wire
Next == \E n \in Nodes : (\E m \in 0..2 : Say(n, m)) \/ (\E m \in Nat : Act(n, m))
Spec == Init /\ [][Next]_<<wire, out>>`;
  return new Source('M.tla', moduleText('M', text));
};

const constants = { Quorums: { within: (test: (k: number) => boolean) => [0, 1, 2].filter(test).length >= 2 } };

/** Whether the monitor takes `Act(1)`, given the packets that it has received. */
const guardOf = (compiler: Compiler, source: Source) => {
  const { variables, say } = monitorsOf(compiler, source).start('a', constants);
  return (received: readonly number[]): boolean => {
    variables.wire = new compiler.Table([], received);
    return say.out?.[0]?.(1) === undefined;
  };
};

it.each<readonly [guard: string, enough: number[], tooFew: number[], definitions?: string]>([
  [tla`m \in wire`, [1], [0, 2]],
  [tla`\E p \in wire : p > m`, [2], [0, 1]],
  [tla`~(\A p \in wire : p # m)`, [1], [0]],
  [tla`{0, m} \subseteq wire`, [0, 1], [1, 2]],
  [tla`{p \in wire : p >= m} # {}`, [2], [0]],
  [tla`2 * Cardinality({p + 1 : p \in wire}) > 3`, [0, 2], [1]],
  [tla`\E Q \in Quorums : Q \subseteq wire`, [0, 2], [1]],
  [tla`Backs(wire)`, [0, 2], [1], tla`Backs(S) == \E Q \in Quorums : \A k \in Q : k \in S`],
  [tla`LET heard == wire IN IF m = 1 THEN 0 \in heard ELSE TRUE`, [0], [1]],
])('%s waits for its packets', (guard, enough, tooFew, definitions) => {
  const holds = guardOf(real, moduleWith(guard, definitions));
  expect([holds([]), holds(tooFew), holds(enough)]).toEqual([false, false, true]);
});

it.each<readonly [guard: string, definitions?: string]>([
  [tla`~\E p \in wire : p > m`],
  [tla`m \in wire => m > 1`],
  [tla`wire = {0, 1}`],
  [tla`Cardinality(wire) = 2`],
  [tla`(m \in wire) <=> (m > 0)`],
  [tla`IF m \in wire THEN m > 1 ELSE TRUE`],
  [tla`\E S \in {wire} : m \notin S`],
  [tla`m \notin [all |-> wire].all`],
  [tla`(0 - 1) * Cardinality(wire) > 0 - 2`],
  [tla`IsHighest(wire, m)`, tla`IsHighest(S, x) == x \in S /\ \A y \in S : y <= x`],
  [tla`Not(LAMBDA p : p \in wire)`, 'Not(P(_)) == ~P(0)'],
])('%s is refused, because a further packet could make it false', (guard, definitions) => {
  expect(() => compileMonitor(moduleWith(guard, definitions))).toThrow(
    /M\.tla:\d+:\d+: a packet of wire that the node has not received could make this guard false/,
  );
});

const randomGuard = (random: Choices): string => {
  let names = 0;
  const bound = (make: (name: string) => string): string => make(`x${++names}`);
  const set = (depth: number): string =>
    depth <= 0
      ? random.oneOf('wire', 'wire', '{0, 1}', '{2}')
      : random.either(
          () => set(0),
          () => `(${set(depth - 1)} ${random.oneOf('\\cup', '\\cap', '\\')} ${set(depth - 1)})`,
          () => bound((x) => tla`{${x} \in ${set(depth - 1)} : ${truth(depth - 1, x)}}`),
          () => bound((x) => tla`{${x} + ${number(depth - 1)} : ${x} \in ${set(depth - 1)}}`),
        );
  const number = (depth: number): string =>
    random.either(
      () => random.oneOf('0', '1', '2', '(-1)'),
      () => `Cardinality(${set(depth - 1)})`,
      depth > 0 && (() => `(${number(depth - 1)} ${random.oneOf('+', '-', '*')} ${number(depth - 1)})`),
    );
  const truth = (depth: number, x: string): string => {
    const inner = (): string => truth(depth - 1, x);
    return `(${random.either(
      () => `${random.oneOf(x, number(0))} ${random.oneOf('\\in', '\\notin')} ${set(depth)}`,
      () => tla`${set(depth)} \subseteq ${set(depth)}`,
      () => `${set(depth)} ${random.oneOf('=', '#')} ${random.oneOf('{}', '{1}')}`,
      () => `${number(depth)} ${random.oneOf('<', '<=', '>', '>=', '=')} ${number(depth)}`,
      depth > 0 && (() => `~${inner()}`),
      depth > 0 && (() => `${inner()} ${random.oneOf('/\\', '\\/', '=>', '<=>')} ${inner()}`),
      depth > 0 && (() => `IF ${inner()} THEN ${inner()} ELSE ${inner()}`),
      depth > 0 && (() => bound((y) => tla`${random.oneOf('\\E', '\\A')} ${y} \in ${set(0)} : ${truth(depth - 1, y)}`)),
    )})`;
  };
  return truth(random.int(0, 2), 'm');
};

const subsets = Array.from({ length: 8 }, (_, bits) => [0, 1, 2].filter((packet) => bits & (1 << packet)));

/** Returns how many accepted guards depend on the channel. Throws for one that a further packet makes false. */
const tryGuards = (compiler: Compiler, first: number, count: number): number => {
  let dependent = 0;
  for (let seed = first; seed < first + count; seed++) {
    const guard = randomGuard(new Choices(seed));
    let holds: ReturnType<typeof guardOf>;
    try {
      holds = guardOf(compiler, moduleWith(guard));
    } catch (error) {
      if (String(error).includes('could make this guard false')) continue;
      throw error;
    }
    const enabling = subsets.filter(holds);
    for (const received of enabling)
      if (![0, 1, 2].every((further) => holds([...received, further]))) throw new Error(`unsound: ${guard}`);
    if (enabling.length > 0 && enabling.length < subsets.length) dependent++;
  }
  return dependent;
};

const guardsInCi = 600;

it('no accepted guard becomes false through a further packet', () => {
  const count = sized(guardsInCi, 20_000);
  expect(tryGuards(real, firstSeed, count)).toBeGreaterThan(count / 20);
});

it.each([
  ['a negation keeps the direction', "=== 'not')\n        return -1", "=== 'not')\n        return 1"],
  ['\\A is taken for \\E', 'forall: [-1, 1]', 'forall: [1, 1]'],
  ['a subset may grow', "subseteq': [-1, 1]", "subseteq': [1, 1]"],
  ['any set may be compared', "=== '#')\n        return isEmptySet(other()) ? 1 : 0", "=== '#')\n        return 1"],
])('that test fails if %s', async (_, find, replacement) => {
  const compiler = await mutant('received', find, replacement);
  expect(() => tryGuards(compiler, 1, guardsInCi)).toThrow(/^unsound/);
});
