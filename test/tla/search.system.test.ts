/** The search over TLA+ specs: reductions, fairness, random walks, the queue on disk and the graph. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Random } from '../../src/platform/random.js';
import { Orbits } from '../../src/tla/model/orbits.js';
import { PermutedHashes } from '../../src/tla/model/permuted-hashes.js';
import { StateCodec } from '../../src/tla/model/state-codec.js';
import { symmetryGroup } from '../../src/tla/model/symmetry.js';
import { compare } from '../../src/tla/values/compare.js';
import { asFunction, elementsOf } from '../../src/tla/values/expect.js';
import { entriesOf, functionOfEntries, sequenceOf } from '../../src/tla/values/functions.js';
import { setOf } from '../../src/tla/values/sets.js';
import { show } from '../../src/tla/values/show.js';
import { FunctionValue, SetValue, type Value } from '../../src/tla/values/value.js';
import { directoryWith, moduleText, specOf, termOf, verdictsOf } from './specs.js';

// Worker threads load JavaScript.
const { checkSpec, PreparedSpec } = (await import(
  new URL('../../dist/src/tla/model/check.js', import.meta.url).href
)) as typeof import('../../src/tla/model/check.js');

const fileOf = (body: string, config: string): string =>
  join(
    directoryWith({
      'M.tla': moduleText('M', `EXTENDS Integers, TLC\nVARIABLES x, y\nInit == x = 0 /\\ y = 0\n${body}`),
      'M.cfg': config,
    }),
    'M.tla',
  );

afterEach(() => vi.unstubAllEnvs());

describe('a VIEW', () => {
  const bounded = (): string =>
    fileOf(
      String.raw`Next == (x' = x + 1 /\ y' = y) \/ (x = 0 /\ x' = 2 /\ y' = 1)
Bound == y = 0
Inv == x # 3`,
      'INIT Init NEXT Next VIEW x CONSTRAINT Bound INVARIANT Inv',
    );

  it.each([1, 2])('does not let a state outside the constraint hide one inside, on %i threads', async (workers) => {
    expect(verdictsOf(await checkSpec(bounded(), { workers }))).toEqual(['INVARIANT Inv']);
  });

  it('resumes a current checkpoint, and searches again after one that may lack states', async () => {
    const path = bounded();
    const resume = `${path}.checkpoint`;
    await checkSpec(path, { checkpoint: resume, statesMax: 1 });
    const current = await checkSpec(path, { resume });
    expect([verdictsOf(current), current.warnings]).toEqual([['INVARIANT Inv'], undefined]);
    const text = readFileSync(resume, 'latin1')
      .replace(/"version":\d/, '"version":2')
      .replace('"head":1', '"head":3');
    const finished = Buffer.from(text, 'latin1');
    finished.writeUInt32LE(crc32(finished.subarray(0, -4)), finished.length - 4);
    writeFileSync(resume, finished);
    expect(await checkSpec(path, { resume })).toMatchObject({
      found: [{ rule: 'Inv' }],
      warnings: [expect.stringContaining('searched again')],
    });
  });

  it.each(['A', 'B'])('shows the fair action %s in the cycle, although another has the same effect', async (fair) => {
    const body = String.raw`A == x' = 1 - x /\ y' = 1
B == x' = 1 - x /\ y' = 2
Spec == Init /\ [][A \/ B]_<<x, y>> /\ WF_x(${fair})
Live == <>(x = 2)`;
    const [violation] = (await checkSpec(fileOf(body, 'SPECIFICATION Spec VIEW x PROPERTY Live'))).found;
    expect(violation?.trace.slice((violation.loopFrom as number) + 1).map(({ action }) => action?.name)).toContain(
      fair,
    );
  });

  it('reports a cycle that is longer than the bound of a hidden counter', async () => {
    const body = String.raw`To(n) == x' = n /\ y' = y + 1
Spec == Init /\ [][\E n \in 0..3 : To(n)]_x /\ \A n \in 0..3 : SF_x(To(n))
Bound == y <= 2
Live == <>(x = 9)`;
    const result = await checkSpec(fileOf(body, 'SPECIFICATION Spec VIEW x CONSTRAINT Bound PROPERTY Live'));
    expect(verdictsOf(result)).toEqual(['TEMPORAL_PROPERTY Live']);
  });
});

describe('values in the search', () => {
  const spec = specOf(
    String.raw`EXTENDS Integers, TLC
CONSTANT P
Group == Permutations(P)
Messages == [from : P, to : P, n : {-1, 300, 2^40}]
Kinds == <<SUBSET P, [P -> BOOLEAN], P \X {"s"}, [P -> SUBSET P], SUBSET SUBSET P>>`,
    'CONSTANT P = {a, b, c}',
  );
  const named = (name: string): Value => spec.compiler.value(termOf(spec, name), [], true)([]);
  const [group, messages, kinds] = [
    symmetryGroup(named('Group')),
    elementsOf(named('Messages')),
    asFunction(named('Kinds')).values,
  ];
  const random = new Random(1);
  const bag = (): Value =>
    functionOfEntries(messages.filter(() => random.int(0, 7) === 0).map((key) => [key, random.int(1, 2)]));
  const states = Array.from({ length: 300 }, () =>
    [1, 2, 3].map(() => (random.int(0, 2) === 0 ? bag() : random.pick(elementsOf(random.pick(kinds))))),
  );
  const shown = (state: readonly Value[]): string => show(sequenceOf(state));
  const permuted = (value: Value, by: ReadonlyMap<Value, Value>): Value => {
    if (value instanceof SetValue) return setOf(elementsOf(value).map((item) => permuted(item, by)));
    if (!(value instanceof FunctionValue)) return by.get(value) ?? value;
    return functionOfEntries(entriesOf(value).map(([key, item]) => [permuted(key, by), permuted(item, by)]));
  };

  it('have the least permutation that sorting all permutations gives', () => {
    const orbits = new Orbits(group, [...(states[0] ?? []).keys()]);
    for (const state of states)
      expect(shown(orbits.least(state))).toBe(
        show(group.map((by) => permuted(sequenceOf(state), by)).sort(compare)[0] as Value),
      );
  });

  it('have different symmetric fingerprints where a polynomial hash collides', () => {
    // The Thue-Morse sequence and its complement collide for every odd multiplier.
    const flags = Array.from({ length: 256 }, (_, i) => i.toString(2).replaceAll('0', '').length % 2 === 0);
    const [hashes, a, b] = [new PermutedHashes(group), new Int32Array(2), new Int32Array(2)];
    hashes.fingerprint(flags, a);
    hashes.fingerprint(
      flags.map((flag) => !flag),
      b,
    );
    expect([a[0] === b[0], a[1] === b[1]]).toEqual([false, false]);
  });

  it('come back unchanged from their packed form', () => {
    const codec = new StateCodec();
    expect(codec.decode(codec.encode(states)).map(shown)).toEqual(states.map(shown));
  });
});

describe('fairness', () => {
  const ring = (fairness: string, property: string, config = ''): ReturnType<typeof checkSpec> =>
    checkSpec(
      fileOf(
        String.raw`A(i) == x = i /\ x' = (i + 1) % 24 /\ y' = y
Weak(n) == \A i \in 0..n : WF_x(A(i))
Strong(n) == \A i \in 0..n : SF_x(A(i))
Spec == Init /\ [][\E i \in 0..23 : A(i)]_<<x, y>> /\ ${fairness}
Bound == x < 5
P == ${property}`,
        `SPECIFICATION Spec PROPERTY P ${config}`,
      ),
    );

  it.each([
    'Weak(N) => []<>(x = 0)',
    'Spec /\\ Strong(N) => (x = 1 ~> x = 0) /\\ Weak(23)',
    '[](Weak(N) \\/ Strong(N) => <>(x = 0))',
    '(\\A i \\in 0..N : []<>(x = i) => []<><<A(i)>>_x) => []<>(x = 0)',
    '(\\A i \\in 0..N : [](x = i) ~> <<A(i)>>_x) => []<>(x = 0)',
  ])('may have 24 conditions in the premise of %s', async (property) => {
    const holding = await ring('TRUE', property.replaceAll('N', '23'));
    expect([holding.complete, holding.found, holding.warnings]).toEqual([true, [], undefined]);
    expect(verdictsOf(await ring('TRUE', property.replaceAll('N', '22')))).toEqual(['TEMPORAL_PROPERTY P']);
  });

  it('is an error if only a variable without a value could enable the action', async () => {
    expect(verdictsOf(await ring("WF_<<y, x>>(x' = 1)", '<>(x = 99)'))).toEqual([
      expect.stringContaining('EVALUATION_ERROR the action gives y no value'),
    ]);
    expect(await ring("WF_<<y, x>>(x = 0 /\\ x' = 1)", '<>(x = 1)')).toMatchObject({ complete: true, found: [] });
  });

  it.each([
    ['Weak(23)', '<>(x = 99)', 'CONSTRAINT Bound', 'no behavior that stays within the bounds satisfies the fairness'],
    ['Weak(23)', 'x = 99 ~> x = 98', '', 'vacuously: no fair behavior satisfies the premise'],
    ['Weak(23)', '\\A i \\in 23..24 : x = i ~> x = 0', '', 'in 1 of its 2 conjuncts'],
    ['WF_x(A(4))', 'x = 4 ~> x = 99', 'CONSTRAINT Bound', 'satisfies the premise'],
    ['TRUE', 'Weak(23) => <>(x = 99)', 'CONSTRAINT Bound', 'satisfies the premise'],
  ])('%s makes %s hold vacuously, with a warning', async (fairness, property, config, warning) => {
    expect(await ring(fairness, property, config)).toMatchObject({
      found: [],
      warnings: [expect.stringContaining(warning)],
    });
  });
});

it.each([
  String.raw`(y' \in 1..200 /\ x' = x) \/ (x' = x + 1 /\ y' = y)`,
  String.raw`(\E n \in 1..200 : y' = n /\ x' = x) \/ (x' = x + 1 /\ y' = y)`,
  String.raw`(\E n \in 1..200 : y' = n /\ x' = x + 1) \/ (x' = 0 /\ y' = y)`,
])('random walks starve no action of %s', async (next) => {
  const prepared = new PreparedSpec(fileOf(`Next == ${next}\nInv == x < 15`, 'INIT Init NEXT Next INVARIANT Inv'));
  expect(verdictsOf(await prepared.walk({ walks: 4, steps: 60 }))).toEqual(['INVARIANT Inv']);
});

describe.each([1, 2])('the queue on disk, on %i threads', (workers) => {
  it('stops if it cannot be written, resumes elsewhere, and leaves no file', async () => {
    const path = fileOf(String.raw`Next == y < 11 /\ y' = y + 1 /\ x' \in {2 * x, 2 * x + 1}`, 'INIT Init NEXT Next');
    const [directory, checkpoint] = [directoryWith({}), `${path}.checkpoint`];
    const options = { workers, deadlock: false, queuedInHeapMax: 20 };
    vi.stubEnv('TMPDIR', join(directory, 'missing'));
    expect(await checkSpec(path, { ...options, checkpoint })).toMatchObject({
      complete: false,
      diskFailure: expect.stringMatching(/^the queue of states cannot be stored in .*missing \(ENOENT\)/),
    });
    vi.stubEnv('TMPDIR', directory);
    expect(await checkSpec(path, { ...options, resume: checkpoint })).toMatchObject({
      complete: true,
      distinct: 4_095,
      generated: 4_095,
    });
    expect(readdirSync(directory)).toEqual([]);
  });
});

it('counts a function once, in whichever order its entries were added', async () => {
  const body = String.raw`Start == x = <<>> /\ y = 0
Keys == [n : 1..4]
Next == y' = y /\ \E k \in Keys : x' = x @@ k :> 1 \/ x' = [j \in DOMAIN x \cup {k} |-> 1]`;
  expect(await checkSpec(fileOf(body, 'INIT Start NEXT Next'))).toMatchObject({ complete: true, distinct: 16 });
});

it('writes the graph for Graphviz, also after a violation', async () => {
  const path = fileOf(`Go == x = 0 /\\ x' = 1 /\\ y' = "a"`, 'INIT Init NEXT Go');
  expect(verdictsOf(await checkSpec(path, { dot: `${path}.dot` }))).toEqual(['DEADLOCK no deadlock']);
  expect(readFileSync(`${path}.dot`, 'utf8')).toBe(String.raw`digraph "M" {
  node [shape=box];
  0 [label="x = 0\ly = 0\l", style=filled];
  1 [label="x = 1\ly = \"a\"\l"];
  0 -> 1 [label="Go"];
}
`);
  await expect(checkSpec(path, { dot: join(path, 'graph.dot') })).rejects.toThrow('The graph cannot be written');
});
