/** Specs that a careless model checker would pass in silence, each beside one that must pass. */
import { join, relative } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkSpec } from '../../src/tla/model/check.js';
import { directoryWith, moduleText, verdictsOf } from './specs.js';

const r = String.raw;
type Options = Parameters<typeof checkSpec>[1];

const check = async (body: string, config: string, options: Options = {}, files: Record<string, string> = {}) => {
  const directory = directoryWith({ ...files, 'M.tla': moduleText('M', `EXTENDS Integers, TLC, Json\n${body}`) });
  const settings = { configText: config, deadlock: false, ...options };
  const result = await checkSpec(join(directory, 'M.tla'), settings);
  return { warnings: [], ...result, verdicts: verdictsOf(result) };
};

describe('an assertion in a branch that assigns nothing', () => {
  const run = (limit: number, next: string, init = 'x = 0') =>
    check(
      r`VARIABLE x
Ok(n) == Assert(n <= ${limit}, "large")
Either(a, b) == a \/ b
Some(P(_)) == \E n \in 1..2 : P(n)
RECURSIVE From(_)
From(n) == n <= 2 /\ (Ok(n) \/ From(n + 1))
Init == ${init}
Next == ${next}`,
      'INIT Init NEXT Next',
    );

  it.each([
    r`\E n \in 1..2 : Ok(n + x)`,
    r`x = 0 \/ Ok(2)`,
    r`IF x = 0 THEN TRUE \/ Ok(2) ELSE TRUE`,
    r`CASE x = 0 -> (x = 0 => (TRUE \/ Ok(2)))`,
    r`LET Both == Ok(1) \/ Ok(2) IN Both`,
    r`\A m \in 1..20000 : \E n \in 1..2 : Ok(n)`,
    'Either(TRUE, Ok(2))',
    'Some(Ok)',
    'From(1)',
  ])('is checked in %s', async (guard) => {
    expect((await run(1, r`(${guard}) /\ x' = x`)).verdicts).toEqual(['ASSERTION large']);
    expect(await run(2, r`(${guard}) /\ x' = x`)).toMatchObject({ verdicts: [], generated: 2 });
  });

  it('is checked in the initial predicate', async () => {
    expect((await run(1, "x' = x", r`Some(Ok) /\ x = 0`)).verdicts).toEqual(['ASSERTION large']);
  });

  it.each([r`x' = x /\ (x = 0 \/ Ok(2))`, r`(ENABLED Some(Ok)) /\ x' = x`, r`Some(Ok) = TRUE /\ x' = x`])(
    'is skipped in %s, which only needs a truth value',
    async (next) => expect((await run(1, next)).verdicts).toEqual([]),
  );

  it.each([r`with (n \in 1..2) { assert n < 2 }`, 'either skip or assert x > 1'])('is checked in %s', async (step) => {
    const algorithm = `(* --algorithm A { variable x = 0; { l: while (TRUE) { x := 1; ${step} } } } *)`;
    expect((await check(algorithm, 'SPECIFICATION Spec')).found[0]?.code).toBe('ASSERTION');
  });
});

describe('constraints', () => {
  const grid = r`VARIABLES x, y
ASSUME TLCSet(1, 0) /\ TLCSet(2, 0)
Init == (x = 0 \/ x = 0) /\ y = 0
Next == (x < 2 /\ x' = x + 1 /\ y' = y) \/ (y < 2 /\ y' = y + 1 /\ x' = x) \/ UNCHANGED <<x, y>>
State == TLCSet(1, TLCGet(1) + 1) /\ TLCSet(3, x) /\ x < 2
Step == TLCSet(2, TLCGet(2) + 1)
Latest == TLCGet(3) = x
Counts == PrintT(<<TLCGet(1), TLCGet(2)>>)`;

  it('run for each generated state, before the action constraints and the invariants', async () => {
    const printed: string[] = [];
    const config = 'INIT Init NEXT Next CONSTRAINT State ACTION_CONSTRAINT Step INVARIANT Latest POSTCONDITION Counts';
    const result = await check(grid, config, { print: (line) => printed.push(line) });
    expect({ ...result, printed }).toMatchObject({ verdicts: [], distinct: 6, generated: 18, printed: ['<<18, 13>>'] });
  });

  it.each([
    ['Assert(x < 2, "seen")', "x' < 2", ['ASSERTION seen']],
    ['x < 2', `Assert(x' < 2, "seen")`, []],
    ['x < 3', `Assert(x' < 2, "seen")`, ['ASSERTION seen']],
  ])('%s and %s run in that order', async (state, step, verdicts) => {
    const body = `VARIABLE x Init == x = 0 Next == x' = x + 1 State == ${state} Step == ${step}`;
    expect(await check(body, 'INIT Init NEXT Next CONSTRAINT State ACTION_CONSTRAINT Step')).toMatchObject({
      verdicts,
    });
  });
});

describe('a liveness property', () => {
  const ring = (starts: string): string => r`VARIABLE x
Next == x' = IF x < 40 THEN x + 1 ELSE 2
Spec == x \in ${starts} /\ [][Next]_x /\ WF_x(Next)
Live == <>(x = 1)
Exit == TLCSet("exit", x > 5)`;
  const config = 'SPECIFICATION Spec PROPERTY Live';

  it('is not listed as checked if the search ends early', async () => {
    expect((await check(ring('{0}'), config)).checked).toContain('Live');
    const exited = await check(ring('{2}'), `${config} CONSTRAINT Exit`);
    for (const { checked, notChecked } of [exited, await check(ring('{2}'), config, { statesMax: 5 })]) {
      expect(checked).not.toContain('Live');
      expect(notChecked).toEqual([expect.stringContaining('Live')]);
    }
  });

  it('is not decided from a checkpoint with other initial states', async () => {
    const file = join(directoryWith({}), 'saved');
    await check(ring('{0, 1}'), config, { statesMax: 10, checkpoint: file });
    for (const starts of ['{0, 1, 2}', '{0, 2}', '{0}'])
      await expect(check(ring(starts), config, { resume: file })).rejects.toThrow('different initial states');
    expect(await check(ring('{0, 1}'), config, { resume: file })).toMatchObject({ complete: true, verdicts: [] });
  });
});

describe('a sample beside the spec', () => {
  // The name exists in the working directory, which is the root of this project.
  const run = (options: Options) =>
    check('ASSUME DOMAIN JsonDeserialize("package.json") = {"sample"}', '', options, {
      'package.json': '{"sample": 1}',
    });

  it.each(['.', './package.json', process.cwd()])('gives way to --data %s', async (path) => {
    expect((await run({ data: [path] })).found[0]?.code).toBe('ASSUMPTION');
  });

  it('is read with a warning about each file that the user may have meant', async () => {
    const real = relative('.', join(directoryWith({ 'real.json': '1' }), 'real.json'));
    expect(await run({ data: [real] })).toMatchObject({
      verdicts: [],
      warnings: [expect.stringContaining(`and not ${process.cwd()}`), expect.stringContaining(`from --data ${real}`)],
    });
  });
});

it.each([
  ['only in the initial states', 'v == <<x, y>> P == x = 0', 'v == <<x, y>> P == [](x = 0)'],
  ['subscript leaves out y', 'v == <<x>> P == [](x = 0)', 'w == <<y>> v == <<x, w>> P == [](x = 0)'],
  [
    'same names: P;',
    'v == <<x, y>> INSTANCE Cell WITH c <- x, N <- 0 INSTANCE Cell WITH c <- y, N <- 0',
    'v == <<x, y>> INSTANCE Cell WITH c <- x, N <- 0 Y == INSTANCE Cell WITH c <- y, N <- 0',
  ],
  [
    'constant N of Cell',
    'v == <<x, y>> INSTANCE Cell WITH c <- y, N <- y',
    'v == <<x, y>> INSTANCE Cell WITH c <- x, N <- 0',
  ],
])('a warning says "%s"', async (sentence, suspect, sound) => {
  const run = (definitions: string) =>
    check(
      r`VARIABLES x, y ${definitions} Spec == x = 0 /\ y = 0 /\ [][x' = x /\ y' = 1]_v`,
      'SPECIFICATION Spec PROPERTY P',
      {},
      { 'Cell.tla': moduleText('Cell', 'CONSTANT N VARIABLE c Zero == 0 P == [](c = N)') },
    );
  expect(await run(suspect)).toMatchObject({ verdicts: [], warnings: [expect.stringContaining(sentence)] });
  expect(await run(sound)).toMatchObject({ verdicts: [], warnings: [] });
});

it('reports an invariant whose operator takes an action', async () => {
  const body = r`VARIABLE x Spec == x = 2 /\ [][x > 0 /\ x' = x - 1]_x
    Can(action) == ENABLED action  Inv == Can(x' = x - 1 /\ x > 0)`;
  expect((await check(body, 'SPECIFICATION Spec INVARIANT Inv')).verdicts).toEqual(['INVARIANT Inv']);
});

it.each(['a <- x + 0, b <- x', 'a <- x, b <- x'])(
  'ENABLED in a helper instance is not affected by %s',
  async (mapping) => {
    const files = {
      'Helper.tla': moduleText('Helper', 'Can(action) == ENABLED action'),
      'Pair.tla': moduleText('Pair', r`VARIABLES a, b H == INSTANCE Helper Stuck == ~H!Can(a' = 0 /\ b' = 1)`),
    };
    const body = r`VARIABLE x Spec == x = 0 /\ [][x' = x]_x  I == INSTANCE Pair WITH ${mapping}  Inv == I!Stuck`;
    expect((await check(body, 'SPECIFICATION Spec INVARIANT Inv', {}, files)).verdicts).toEqual(['INVARIANT Inv']);
  },
);
