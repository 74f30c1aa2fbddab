/** A state that the search has generated is checked, even if VIEW, SYMMETRY or a key merges it with an earlier one. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type ActionModel, always, explore } from '../../src/checks/explorer/index.js';
import { checkSpec } from '../../src/tla/model/check.js';
import { isFinerThanKey, mergingOf } from '../../src/tla/model/merging.js';
import { show } from '../../src/tla/values/show.js';
import { checked, directoryWith, moduleText, specOf, termOf, verdictsOf } from './specs.js';

const lock = String.raw`EXTENDS Naturals, TLC, FiniteSets, SequencesExt
CONSTANTS a, b, none
VARIABLES holder, grants
P == {a, b}
Init == holder = none /\ grants = 0
AnyStart == holder = none /\ grants \in 0..2
Next == \E p \in P \ {holder} : holder' = p /\ grants' = (grants + 1) % 3
Swaps == Permutations(P)
OneGrant == grants <= 1
NotSecond == holder # b \/ grants # 1
NotChosen == grants = 1 => holder = CHOOSE p \in P : TRUE
NotLast == grants = 1 => holder # SetToSeq(P)[2]
Held == Cardinality({p \in P : holder = p}) <= 1
Shown == [owner |-> holder]`;
const constants = 'CONSTANTS a = a b = b none = none NEXT Next';

describe('a merged state', () => {
  it.each([
    ['INIT Init VIEW holder INVARIANT OneGrant', 'INVARIANT OneGrant', ['none 0', 'a 1', 'b 2']],
    ['INIT AnyStart VIEW holder INVARIANT OneGrant', 'INVARIANT OneGrant', ['none 2']],
    ['INIT AnyStart VIEW holder PROPERTY OneGrant', 'INITIAL_PREDICATE OneGrant', ['none 2']],
    ['INIT Init SYMMETRY Swaps INVARIANT NotSecond', 'INVARIANT NotSecond', ['none 0', 'b 1']],
    ['INIT Init SYMMETRY Swaps INVARIANT NotChosen', 'INVARIANT NotChosen', ['none 0', 'b 1']],
    ['INIT Init SYMMETRY Swaps VIEW Shown INVARIANT NotLast', 'INVARIANT NotLast', ['none 0', 'b 1']],
  ])('is checked, and ends the trace: %s', async (config, verdict, trace) => {
    const result = await checked(lock, `${constants} ${config}`);
    expect(verdictsOf(result)).toEqual([verdict]);
    expect(result.found[0]?.trace.map(({ variables }) => [...variables.values()].map(show).join(' '))).toEqual(trace);
  });

  it('is checked again when a search resumes', async () => {
    const path = join(directoryWith({ 'M.tla': moduleText('M', lock) }), 'M.tla');
    const configText = `${constants} INIT Init VIEW holder`;
    const checkpoint = `${path}.checkpoint`;
    await checkSpec(path, { configText, checkpoint, statesMax: 2 });
    const resumed = await checkSpec(path, {
      configText: `${configText} INVARIANT NotSecond OneGrant`,
      resume: checkpoint,
    });
    expect(resumed.found).toHaveLength(1);
  });

  it('is not checked against an invariant that the view and the symmetry decide', () => {
    const spec = specOf(lock, `${constants} INIT Init SYMMETRY Swaps VIEW Shown`);
    const finer = ['Held', 'OneGrant'].map((name) => isFinerThanKey(termOf(spec, name), mergingOf(spec)));
    expect(finer).toEqual([false, true]);
  });

  it('of a TypeScript model is checked, unless the model says that its key decides the property', async () => {
    const model: ActionModel<number, string> = {
      name: 'parity',
      init: () => [0],
      actions: () => ['add'],
      next: (n) => n + 1,
      key: (n) => n % 2,
      properties: [always('small', (n) => n < 2)],
    };
    expect((await explore(model)).found[0]?.trace.map(({ value }) => value)).toEqual([0, 1, 2]);
    expect((await explore({ ...model, finerThanKey: [] })).found).toEqual([]);
  });
});

describe('VIEW with SYMMETRY', () => {
  const body = (variables: string, hidden: string): string => String.raw`EXTENDS TLC
CONSTANT P
VARIABLES ${variables}
Init == seen = [p \in P |-> {}] /\ ${hidden} \in P
Next == \E p, q \in P : p # q /\ seen' = [seen EXCEPT ![p] = @ \cup {q}] /\ ${hidden}' = p
Swaps == Permutations(P)
View == seen`;
  const config = 'CONSTANT P = {a, b, c} INIT Init NEXT Next SYMMETRY Swaps VIEW View';

  // TLC's counts, with one worker. They follow from the hash codes of the names.
  it.each([
    ['last', 16],
    ['a1', 27],
  ])("counts TLC's states for a hidden variable %s, in any order of declaration", async (hidden, count) => {
    for (const variables of [`seen, ${hidden}`, `${hidden}, seen`])
      expect((await checked(body(variables, hidden), config)).distinct).toBe(count);
  });
});

describe('a constant that the configuration gives twice', () => {
  const body = 'CONSTANTS N, F(_)\nFive == 5\nId(x) == x';
  it.each(['N <- Five N = 2', 'N = 2 N <- Five', 'N = 1 N = 2', 'F(1) = 1 F(1) = 2', 'F <- Id F(1) = 2'])(
    'is refused: %s',
    (lines) => expect(() => specOf(body, `CONSTANTS ${lines}`)).toThrow(/already has another value, at .*; remove one/),
  );

  it('is accepted if both lines agree', () => {
    expect(specOf(body, 'CONSTANTS N = 2 N = 2 F(1) = 1 F(2) = 2').config.overrides).toHaveLength(4);
  });
});
