import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkSpec } from '../../src/tla/model/check.js';
import { checked, directoryWith, moduleText, specOf, verdictsOf } from './specs.js';

/** The algorithm starts on line 3. */
const bodyOf = (algorithm: string, after = ''): string =>
  `EXTENDS Integers, Sequences, FiniteSets\n(* ${algorithm} *)\n${after}`;
const run = (algorithm: string, config = '', after = ''): ReturnType<typeof checked> =>
  checked(bodyOf(algorithm, after), `SPECIFICATION Spec ${config}`);
const verdicts = async (...args: Parameters<typeof run>): Promise<string[]> => verdictsOf(await run(...args));

describe('PlusCal', () => {
  it('gives both syntaxes the same states', async () => {
    const c = `--algorithm A { variables x = 0; macro Add(v, n) { v := v + n }
      process (P \\in 1..2) variables k \\in 1..self; {
        a: while (k > 0) { either Add(x, 1) or { with (n \\in {2, 3}, m = n) Add(x, m) }; k := k - 1 };
        b: if (x = 1) skip else if (x = 2) goto a else x := 0 } }`;
    const p = `--algorithm A variables x = 0; macro Add(v, n) begin v := v + n end macro;
      process P \\in 1..2 variables k \\in 1..self; begin
        a: while k > 0 do either Add(x, 1) or with n \\in {2, 3}, m = n do Add(x, m) end with end either; k := k - 1 end while;
        b: if x = 1 then skip elsif x = 2 then goto a else x := 0 end if end process end algorithm`;
    const [first, second] = [await run(c), await run(p)];
    expect(first).toMatchObject({ complete: true, found: [], distinct: second.distinct, generated: second.generated });
    expect(first.distinct).toBeGreaterThan(50);
  });

  it('names the label and its line in a trace, even if two processes share it', async () => {
    const { found } = await run(`--algorithm A { variables x = 0;
      process (P = 1) { a: x := 1 }
      process (Q \\in {2}) { a: await x = 1;
        b: assert x = 2 } }`);
    expect(found[0]).toMatchObject({ code: 'ASSERTION', rule: 'x = 2', failedAction: { name: 'b(2)' } });
    const steps = found[0]?.trace.slice(1).map(({ action }) => `${action?.name} ${action?.at.split(':').at(-2)}`);
    expect(steps).toEqual(['a 4', 'a(2) 5']);
  });

  it('runs statements in order, assigns simultaneously, and lets definitions see the old state', async () => {
    const algorithm = `--algorithm A { variables x = 1, y = 2, f = <<1, 2>>; define { Sum == x + f[1] }
      { a: x := y || y := x; f[1] := @ + x || f[2] := f[1]; assert <<x, y, f, Sum, Sum'>> = <<2, 1, <<3, 1>>, 2, 5>> } }`;
    expect(await run(algorithm)).toMatchObject({ distinct: 2, found: [] });
  });

  it('keeps the arguments of a macro from being captured', async () => {
    const algorithm = `--algorithm A { define { i == 5 } macro M(v) { with (i = 1) assert \\A i \\in {2} : v = 5 } { a: M(i) } }`;
    expect(await verdicts(algorithm)).toEqual([]);
  });

  it('adds labels to an algorithm that has none, and needs none after a loop', async () => {
    const algorithm =
      '--algorithm A { variables x = 0; { x := 1; x := 2; while (x < 3) { x := x + 1 }; assert x = 3 } }';
    expect(await run(algorithm)).toMatchObject({ distinct: 5, found: [] });
    expect(await verdicts('--algorithm A { { a: while (FALSE) { b: skip }; assert FALSE } }')).toEqual([
      'ASSERTION FALSE',
    ]);
  });

  it('restores variables after a recursive call, and replaces the frame in a tail call', async () => {
    const factorial = `--algorithm A { variables r = 1;
      procedure F(n) variables m = n; { f: if (n = 0) return else call F(n - 1); g: r := r * m; return }
      { a: call F(3); b: assert r = 6 /\\ n = defaultInitValue /\\ stack = <<>> } }`;
    expect(await run(factorial)).toMatchObject({ distinct: 10, found: [] });
    const tail = `--algorithm A { procedure G() { a: assert Len(stack[self]) = 1; return }
      procedure F(n) variables m = 7; { a: call G(); return }
      process (P \\in {1, 2}) { a: call F(3); b: assert n = 3 /\\ m = 7 } }`;
    expect(await run(tail)).toMatchObject({ distinct: 25, found: [] });
  });

  it.each([
    ['process', '', false],
    ['fair process', '', false],
    ['fair process', '+', true],
    ['fair+ process', '', true],
    ['fair+ process', '-', false],
  ])('decides whether "%s" passes a flickering guard at "a:%s"', async (head, modifier, passes) => {
    const algorithm = `--algorithm A { variables on = FALSE;
      fair process (Flip = 0) { f: while (TRUE) { on := ~on } } ${head} (P = 1) { a:${modifier} await on } }`;
    expect(await verdicts(algorithm, 'PROPERTY Ends', 'Ends == <>(pc[1] = "Done")')).toEqual(
      passes ? [] : ['TEMPORAL_PROPERTY Ends'],
    );
  });

  it('is fair to a process and its procedures, but not to one choice', async () => {
    const ends = (algorithm: string, after = ''): Promise<string[]> =>
      verdicts(algorithm, 'PROPERTY Termination', after);
    expect(await ends('--algorithm A { procedure F() { f: return } fair process (P = 1) { a: call F() } }')).toEqual(
      [],
    );
    expect(await ends('--algorithm A { process (P = 1) { a: skip } }', '\\* PlusCal options (wf)')).toEqual([]);
    expect(await ends('--fair algorithm A { { a: skip } }')).toEqual([]);
    expect(
      await ends('--fair algorithm A { variables x = 0; { a: either { x := 1 - x; goto a } or skip } }'),
    ).toHaveLength(1);
  });

  it('has no pc if each process repeats one step', () => {
    const { modules } = specOf(bodyOf('--algorithm A { variables x = 0; { a: while (TRUE) { x := 1 - x } } }'));
    expect(modules.variables.map(({ name }) => name)).toEqual(['x']);
  });

  it.each([
    ['nof', '--algorithm A { fair process (P = 1) { a: skip } }', false],
    ['nof', '--fair algorithm A { process (P = 1) { a: skip } }', false],
    ['nof', '--fair algorithm A { { a: skip } }', true],
    ['wf', '--algorithm A { { a:- skip } }', true],
  ])('applies the option %s to "%s" as the standard translator does', async (option, algorithm, ends) => {
    expect(await verdicts(algorithm, 'PROPERTY Termination', `(* PlusCal options (${option}) *)`)).toEqual(
      ends ? [] : ['TEMPORAL_PROPERTY Termination'],
    );
  });

  it('refuses a checked formula that names one of two variables with the same name', async () => {
    const algorithm = `--algorithm A { process (P = 1) variable n = 0; { a: n := n + 1 }
      process (Q = 2) variable n = 0; { b: n := 5 } }`;
    const check = (definitions: string): Promise<string[]> => verdicts(algorithm, 'INVARIANT Inv', definitions);
    await expect(check('Inv == n <= 1')).rejects.toThrow(/M.tla:5:8: .*several variables named n/);
    expect(await check('Unused == n <= 1  Inv == [n |-> TRUE].n')).toEqual([]);
    expect(await check('Inv == n <= 1 /\\ n0 <= 5')).toEqual([]);
  });

  it('allows a label with the name of a variable', async () => {
    expect(await run('--algorithm A { variable x = 0; { x: x := x + 1 } }')).toMatchObject({ distinct: 2, found: [] });
  });

  it('counts the states of a stored translation unless translation is requested', async () => {
    const stored = "\\* BEGIN TRANSLATION\nVARIABLE x\nSpec == x = 0 /\\ [][x' = x]_x\n\\* END TRANSLATION";
    const text = moduleText('M', bodyOf('--algorithm A { variables x = 0; { a: x := 1 } }', stored));
    const path = join(directoryWith({ 'M.tla': text, 'M.cfg': 'SPECIFICATION Spec' }), 'M.tla');
    expect([(await checkSpec(path)).distinct, (await checkSpec(path, { translate: true })).distinct]).toEqual([1, 2]);
  });
});

const counter =
  'mapping macro Count { read { $variable := $variable + 1; yield $variable } write { yield $variable + $value } }';
const modular = (body: string, instance = '(ref g[_]) mapping g[_] via Count', more = ''): string =>
  `--mpcal A { ${counter} ${more} archetype T(ref r[_]) variables v = 0; { ${body} }
   variables g = <<0, 10>>; process (P \\in {1}) == instance T${instance}; }`;

describe('Modular PlusCal', () => {
  it('runs each mapped read once, from left to right, even behind a false conjunct', async () => {
    const body =
      'a: assert <<r[1], r[1], r[2]>> = <<1, 2, 11>>; v := FALSE /\\ r[1] = 0; r[1] := 5; v := r[1]; assert v = 9';
    expect(await run(modular(body))).toMatchObject({ distinct: 2, found: [] });
    expect(await verdicts(modular('a: assert r[1] = r[1]'))).toEqual(['ASSERTION r[1] = r[1]']);
  });

  it('makes an expression argument a variable, and maps it by position', async () => {
    const after = 'Inv == g = <<0, 10>> /\\ rLocal = r /\\ r[1] \\in {<<1>>, <<4>>}';
    expect(await run(modular('a: r[1] := 3', '(<<P>>) mapping @1[_] via Count'), 'INVARIANT Inv', after)).toMatchObject(
      { distinct: 2, found: [] },
    );
  });

  it('passes references and their mappings to procedures', async () => {
    const more = 'procedure F(ref s[_], ref out) { f: out := s[2]; return }';
    expect(await run(modular('a: call F(ref r[_], ref v); b: assert v = 11', undefined, more))).toMatchObject({
      distinct: 4,
      found: [],
    });
  });

  it('branches in a macro, and reports a read that yields nothing', async () => {
    const withRead = (read: string): string =>
      modular('a: v := r[1]', '(ref g[_]) mapping g[_] via M', `mapping macro M { read { ${read} } write { skip } }`);
    expect(await run(withRead('either yield 1 or yield 2 or await FALSE'))).toMatchObject({ distinct: 3, found: [] });
    expect(await verdicts(withRead('either yield 1 or skip'))).toEqual(['ASSERTION the read macro must yield a value']);
  });
});

describe('a mistake in an algorithm', () => {
  const plain = (body: string, more = ''): string =>
    `--algorithm A { variables x = 0; ${more} process (P = 1) { ${body} } }`;

  it('is reported with its location, its line and what was expected', () => {
    expect(() => specOf(bodyOf(plain('a: skip;\nwhile (TRUE) skip')))).toThrow(
      'M.tla:4:1: found a statement without a label; expected one, because every "while" needs one\n  while (TRUE) skip } } *)\n  ^^^^^',
    );
  });

  it.each([
    [plain('skip'), 'the first statement of P'],
    [plain('a: x := 1; x := 2'), 'assigns x a second time'],
    [plain('a: goto a; skip'), 'follows a "goto"'],
    [plain('a: if (TRUE) { b: skip }; skip'), 'the "if" before it'],
    [plain('a: with (y = 1) { b: skip }'), 'label b inside a "with"'],
    [plain('a: skip', 'macro M() { b: skip }'), 'label b in the macro M'],
    [plain('a: skip; a: skip'), 'label a is already declared'],
    [plain('Done: skip'), 'Done is reserved'],
    [plain('a: goto b'), 'P has no label b'],
    [plain('a: x := 1 x := 2'), 'expected ";" or "}"'],
    [plain('a: x := y'), '"y" is not defined'],
    [plain('a: y := 1'), 'y is not a variable'],
    [plain('a: x := 1 || x := 2'), 'assigns x twice'],
    [plain('a: with (x = 1) x := 2'), 'x is bound by "with"'],
    [plain('a: return'), 'found "return" in P'],
    [plain('a: call F()'), 'there is no procedure F'],
    [plain('a: M(1)', 'macro M() { skip }'), 'M is given 1 argument; expected 0'],
    [plain('a: skip', 'macro M() { M() }'), 'the macro M calls itself'],
    [modular('a: v := r'), 'r is used with too few indices'],
    [modular('a: r[1][2] := 1'), 'hides a read'],
    [modular('a: v := {r[i] : i \\in {1}}'), 'runs before the expression that binds i'],
    [modular('a: v := g'), 'T uses the global variable g'],
    [modular('a: yield 1'), 'found "yield" in T'],
    [modular('a: v := $value'), '$value outside a mapping macro'],
    [modular('a: skip', '(ref g)'), 'expected "ref g[_]"'],
    [modular('a: skip', '(ref h[_])'), 'there is no global variable h'],
    [modular('a: skip', '(ref g[_]) mapping g via Count'), 'expected "mapping g[_]"'],
    [modular('a: skip', '(ref g[_]) mapping @2 via Count'), 'the instance has 1 argument'],
    [modular('a: skip', '(ref g[_]) mapping g[_] via Count mapping @1[_] via Count'), 'is mapped twice'],
    [
      modular('a: skip', undefined, 'mapping macro M { read { b: skip } write { skip } }'),
      'label b in the mapping macro M',
    ],
    [modular('a: skip', undefined, 'procedure F(ref s) variables t; { f: call F(ref t) }'), 'in a recursive call'],
  ])('%s is refused: %s', (algorithm, sentence) => {
    expect(() => specOf(bodyOf(algorithm))).toThrow(sentence);
  });
});
