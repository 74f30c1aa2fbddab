/** Small specs whose numbers of states and verdicts follow from TLC's rules. */
import { describe, expect, it } from 'vitest';
import { behaviorOf } from '../../src/tla/model/behavior.js';
import { compileModel } from '../../src/tla/model/model.js';
import { traceLines } from '../../src/tla/model/report.js';
import { loadSpec } from '../../src/tla/model/spec.js';
import { showState } from '../../src/tla/model/traces.js';
import { Source } from '../../src/tla/syntax/source.js';
import { checked, moduleText, verdictsOf } from './specs.js';

const counter = String.raw`EXTENDS Naturals, TLC
VARIABLE x
Init == x = 0
Add(n) == x < 3 /\ x' = x + n
Next == \E n \in {1, 2} : Add(n)
`;

const plain = 'INIT Init NEXT Next CHECK_DEADLOCK FALSE ';

describe('safety', () => {
  it('reports a shortest trace, with each action, its arguments and its line', async () => {
    const result = await checked(`${counter}Small == x < 4`, `${plain}INVARIANT Small`);
    expect(verdictsOf(result)).toEqual(['INVARIANT Small']);
    const lines = result.found.flatMap(traceLines).map((line) => line.replace(/ at .*M\.tla/, ' at M.tla'));
    expect(lines).toEqual([
      'State 1: initial state',
      '  /\\ x = 0',
      'State 2: Add(2) at M.tla:5:1',
      '  /\\ x = 2',
      'State 3: Add(2) at M.tla:5:1',
      '  /\\ x = 4',
    ]);
  });

  it('counts a state without steps as a deadlock, but not one whose step changes nothing', async () => {
    expect(verdictsOf(await checked(counter, 'INIT Init NEXT Next'))).toEqual(['DEADLOCK no deadlock']);
    expect(await checked(`${counter}Idle == Next \\/ UNCHANGED x`, 'INIT Init NEXT Idle')).toMatchObject({
      distinct: 5,
      complete: true,
    });
  });

  it.each([
    ['CONSTRAINT', 'x < 2'],
    ['ACTION_CONSTRAINT', "x' < 2"],
  ])('does not count the states outside a %s, but checks them', async (section, bound) => {
    const body = `${counter}Bound == ${bound}\nNot3 == x # 3\nNot4 == x # 4\nSlow == [][x' # 3]_x`;
    const config = `INIT Init NEXT Next ${section} Bound `;
    expect(await checked(body, `${config}INVARIANT Not4`)).toMatchObject({ distinct: 2, complete: true });
    expect(verdictsOf(await checked(body, `${config}INVARIANT Not3`))).toEqual(['INVARIANT Not3']);
    expect(verdictsOf(await checked(body, `${config}PROPERTY Slow`))).toEqual(['STEP_INVARIANT Slow']);
  });

  it('merges states by SYMMETRY and by VIEW', async () => {
    const body = String.raw`EXTENDS TLC
CONSTANT P
VARIABLES seen, last
Init == seen = [p \in P |-> {}] /\ last = 0
Next == \E p, q \in P : p # q /\ seen' = [seen EXCEPT ![p] = @ \cup {q}] /\ last' \in {0, 1}
Symmetry == Permutations(P)
Live == <>(last = 1)`;
    const count = async (more: string): Promise<number> =>
      (await checked(body, `CONSTANT P = {a, b, c} ${plain}${more}`)).distinct;
    // There are 64 directed graphs on three nodes, and 16 up to isomorphism.
    expect([
      await count(''),
      await count('VIEW seen'),
      await count('SYMMETRY Symmetry'),
      await count('SYMMETRY Symmetry VIEW seen'),
    ]).toEqual([127, 64, 31, 16]);
    await expect(count('SYMMETRY Symmetry PROPERTY Live')).rejects.toThrow(
      'SYMMETRY can hide violations of the liveness property Live',
    );
  });

  it('reports a false assumption, and checks nothing else without a behavior', async () => {
    expect(verdictsOf(await checked('ASSUME 1 = 2', ''))).toEqual(['ASSUMPTION this assumption is false']);
    expect(await checked('ASSUME 1 = 1', '')).toMatchObject({ distinct: 0, complete: true });
  });

  it('lists an action that is never taken', async () => {
    const { actions } = await checked(
      `${counter}Never == x > 9 /\\ x' = 0\nBoth == Next \\/ Never`,
      'INIT Init NEXT Both',
    );
    expect(actions).toMatchObject([{ action: 'Add' }, { action: 'Never', generated: 0 }]);
  });

  it('composes actions', async () => {
    expect(
      await checked(`${counter}Twice == Add(2) \\cdot Add(1)`, 'INIT Init NEXT Twice CHECK_DEADLOCK FALSE'),
    ).toMatchObject({ distinct: 2 });
  });

  it('shows the fields of an ALIAS', async () => {
    const { found } = await checked(
      `${counter}Zero == x = 0\nShown == [double |-> 2 * x]`,
      `${plain}INVARIANT Zero ALIAS Shown`,
    );
    expect(found[0]?.trace.map(showState)).toEqual(['double = 0', 'double = 2']);
  });
});

describe('an error during the search', () => {
  it.each([
    ['an action', "Bad == Next /\\ <<1>>[x' - x] = 1 /\\ x \\in 0..9", 'INIT Init NEXT Bad', ['x = 0']],
    ['an invariant', 'Bad == x = 0 \\/ <<TRUE>>[x]', `${plain}INVARIANT Bad`, ['x = 0', 'x = 2']],
    ['a constraint', 'Bad == x = 0 \\/ <<TRUE>>[x]', `${plain}CONSTRAINT Bad`, ['x = 0', 'x = 2']],
    ['a view', 'Bad == x = 0 \\/ <<FALSE>>[x]', `${plain}VIEW Bad`, ['x = 0', 'x = 2']],
    ['a temporal property', 'Bad == <>(x = 0 \\/ <<TRUE>>[x])', `${plain}PROPERTY Bad`, ['x = 0', 'x = 2']],
    ['the initial predicate', 'Bad == x = <<1>>[2]', 'INIT Bad NEXT Next', []],
  ])('in %s has the expression and the trace', async (_, definition, config, trace) => {
    const { found } = await checked(counter + definition, config);
    expect(found).toMatchObject([
      {
        code: 'EVALUATION_ERROR',
        rule: expect.stringContaining('2 is not in the domain'),
        evidence: { at: expect.stringContaining('M.tla:7:') },
      },
    ]);
    expect(found[0]?.trace.map(showState)).toEqual(trace);
  });

  it('names the variable that an action leaves open', async () => {
    const result = await checked("VARIABLES x, y\nInit == x = 0 /\\ y = 0\nSet == x' = 1\nNext == Set", plain);
    expect(verdictsOf(result)).toEqual([
      "EVALUATION_ERROR Set gives the variable y no value; add y' = ... or UNCHANGED y",
    ]);
  });

  it('is a violation if it is a failed assertion', async () => {
    const { found } = await checked(`${counter}Checked == Assert(x # 1, "x is 1") /\\ Next`, 'INIT Init NEXT Checked');
    expect(found).toMatchObject([
      { code: 'ASSERTION', rule: 'x is 1', failedAction: { name: 'Checked' }, trace: { length: 2 } },
    ]);
  });
});

describe('refinement through INSTANCE', () => {
  const Ticker = String.raw`EXTENDS Naturals
CONSTANT Top
VARIABLE t
Tick == t < Top /\ t' = t + 1
Spec == t = 0 /\ [][Tick]_t /\ WF_t(Tick)`;
  const body = (mapping: string): string => String.raw`EXTENDS Naturals
VARIABLE x
Next == x < 4 /\ x' = x + 1
Unfair == x = 0 /\ [][Next]_x
Fair == Unfair /\ WF_x(Next)
T(top) == INSTANCE Ticker WITH Top <- top, t <- ${mapping}
Refines == T(1 + 1)!Spec`;

  it.each([
    ['x \\div 2', 'Fair', []],
    ['x \\div 2', 'Unfair', ['TEMPORAL_PROPERTY Refines']],
    ['x', 'Fair', ['STEP_INVARIANT Refines']],
    ['1', 'Fair', ['INITIAL_PREDICATE Refines']],
    // ENABLED is about the instance's variable: Tick stays enabled, although no value of x' would make it true.
    ['x \\div 4', 'Fair', ['TEMPORAL_PROPERTY Refines']],
  ])('with t <- %s under %s', async (mapping, spec, verdicts) => {
    const result = await checked(body(mapping), `SPECIFICATION ${spec} PROPERTY Refines CHECK_DEADLOCK FALSE`, {
      Ticker,
    });
    expect(verdictsOf(result)).toEqual(verdicts);
  });
});

describe('liveness', () => {
  const body = String.raw`VARIABLES open, done
vars == <<open, done>>
Toggle == open' = ~open /\ UNCHANGED done
Enter(p) == open /\ done' = done \cup {p} /\ UNCHANGED open
Base == open = FALSE /\ done = {} /\ [][Toggle \/ \E p \in {1, 2} : Enter(p)]_vars
Weak == Base /\ WF_vars(Toggle) /\ \A p \in {1, 2} : WF_vars(Enter(p))
Strong == Base /\ WF_vars(Toggle) /\ \A p \in {1, 2} : SF_vars(Enter(p))
Assumed == Base /\ []<>(1 \in done) /\ <>(2 \in done)
All == \A p \in {1, 2} : open ~> p \in done`;

  it('needs strong fairness for an action that is only enabled again and again', async () => {
    expect(await checked(body, 'SPECIFICATION Strong PROPERTY All')).toMatchObject({ found: [], complete: true });
    const { found } = await checked(body, 'SPECIFICATION Weak PROPERTY All');
    expect(found.flatMap(traceLines).at(-1)).toMatch(/^Back to state \d: Toggle/);
  });

  it('lets a behavior without fairness stutter', async () => {
    const { found } = await checked(body, 'SPECIFICATION Base PROPERTY All');
    expect(found.flatMap(traceLines).at(-1)).toBe('State 2 stutters forever');
  });

  it('assumes the other temporal conjuncts of the specification', async () => {
    expect(await checked(body, 'SPECIFICATION Assumed PROPERTY All')).toMatchObject({ found: [], complete: true });
  });
});

it('a random walk hashes no state under the permutations of a SYMMETRY', () => {
  const body = String.raw`EXTENDS TLC
CONSTANT P
VARIABLE x
Init == x \in P
Next == x' \in P
Symmetry == Permutations(P)`;
  const source = new Source('M.tla', moduleText('M', body));
  const keysWith = (walks?: { count: number; steps: number }): number => {
    const spec = loadSpec(source, { configText: `CONSTANT P = {a, b, c} ${plain}SYMMETRY Symmetry`, walks });
    const { model } = compileModel(spec, behaviorOf(spec));
    return new Set([...model.init()].map((state) => String(model.key(state)))).size;
  };
  expect([keysWith(), keysWith({ count: 1, steps: 1 })]).toEqual([1, 3]);
});
