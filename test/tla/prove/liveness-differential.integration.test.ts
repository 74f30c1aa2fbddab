/** Random small specs with random liveness proofs: the model checker accepts whatever the prover proves. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { checkTla, proveTla } from '../../../src/tla/index.js';
import { sized } from '../../campaign-size.js';
import { moduleText } from '../specs.js';

const tla = String.raw;

let seed = 1;

const below = (n: number): number => {
  seed = (seed * 48271) % 2147483647;
  return seed % n;
};

const oneOf = <T>(...list: T[]): T => list[below(list.length)] as T;

const predicate = (): string => oneOf(`x = ${below(3)}`, `x # ${below(3)}`, `y = ${below(2)}`, 'x > y', 'TRUE');

const change = (): string => {
  const x = oneOf(
    `x' = ${below(3)}`,
    tla`x > 0 /\ x' = x - 1`,
    tla`x' \in 0..x - 1`,
    'UNCHANGED x',
    tla`(\E k \in y..1 : x' = k)`,
  );
  return tla`${x} /\ ${oneOf('UNCHANGED y', 'UNCHANGED y', "y' = 1 - y", `y' = ${below(2)}`)}`;
};

const action = (): string =>
  oneOf(
    change(),
    tla`${predicate()} /\ ${change()}`,
    `IF ${predicate()} THEN ${change()} ELSE ${change()}`,
    `CASE ${predicate()} -> ${change()} [] OTHER -> ${change()}`,
  );

const steps = (given: readonly string[], depth: number): string => {
  const kinds = [
    (): string => oneOf('Decreases(x)', 'Decreases(2 - x)', 'Decreases(y)', 'Shrinks(1..x)'),
    (): string => oneOf(...given.filter((formula) => !formula.startsWith('WF'))),
    (): string => `Stage(${predicate()}, ${steps(given, depth - 1)})`,
    (): string => tla`(\A n \in 0..2 : Stage(${oneOf('x', 'y')} = n, ${steps(given, depth - 1)}))`,
    (): string => `By(${predicate()} ~> ${predicate()}, ${steps(given, depth - 1)})`,
  ].slice(0, depth > 0 ? undefined : 2);
  const first = Array.from({ length: below(2) }, () => oneOf(...kinds)());
  return [...first, below(4) > 0 ? oneOf(...given) : oneOf(...kinds)()].join(tla` /\ `);
};

const randomModule = (): string => {
  const given = ['A', 'B'].map((name) => `${oneOf('W', 'S')}F_${oneOf('vars', 'vars', 'x', 'y')}(${name})`);
  given.push(oneOf(tla`SF_vars(A \/ B)`, `<>[](y = ${below(2)})`, `[]<>(y = ${below(2)})`));
  const goal = oneOf('x = 0', `x # ${below(3)}`, 'x <= y', '~ENABLED <<A>>_x');
  const claim = oneOf(`${predicate()} ~> ${goal}`, `[]<>(${goal})`, `<>(${goal})`);
  const body = tla`EXTENDS Integers, LivenessProofs
VARIABLES x, y
vars == <<x, y>>
A == ${action()}
B == ${action()}
Inv == x \in 0..2 /\ y \in 0..1
Spec == Inv /\ ${predicate()} /\ [][A \/ B]_vars /\ ${given.join(tla` /\ `)}
Claim == By(${claim}, ${steps(given, 1)})`;
  return moduleText('M', body);
};

it('proves only what the model checker accepts', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-liveness-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'M.tla');
  const outcomes: string[] = [];
  for (let i = 0; i < sized(10, 200); i++) {
    const text = randomModule();
    writeFileSync(path, text);
    const { result } = await proveTla(path, { invariant: 'Inv', liveness: 'Claim' });
    const { violations } = await checkTla(path, { configText: 'SPECIFICATION Spec PROPERTY Claim', deadlock: false });
    outcomes.push(`${violations.length === 0}, ${result}`);
    expect(outcomes.at(-1), text).not.toMatch(/false, proved|unknown/);
  }
  expect(outcomes).toEqual(expect.arrayContaining(['true, proved', 'false, counterexample']));
});
