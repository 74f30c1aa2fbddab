/** Remembered results and interned values change no result, even if hashes collide, and have a bounded size. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import * as tables from '../../src/refinement/monitor/table.js';
import { O } from '../../src/spec/prelude.js';
import { compileMonitor } from '../../src/tla/monitor/compile.js';
import { Cache } from '../../src/tla/runtime/cache.js';
import { Interner } from '../../src/tla/runtime/interner.js';
import { Results } from '../../src/tla/runtime/results.js';
import { tlaService } from '../../src/tla/service/service.js';
import { Source } from '../../src/tla/syntax/source.js';
import { sequenceOf } from '../../src/tla/values/functions.js';
import { hashA, hashB } from '../../src/tla/values/hash.js';
import { show } from '../../src/tla/values/show.js';
import type { Value } from '../../src/tla/values/value.js';
import { JudgedCluster, systemWith } from '../mpcal/judged-cluster.js';
import { monitorsOf } from './monitor/comparison.js';
import { checked, directoryWith, moduleText, specOf, termOf, verdictsOf } from './specs.js';

const tla = String.raw;

/** Two pairs with one 64-bit fingerprint. The second was found by inverting the hash. */
const zeros = [0, 0];
const twin = [1_770, 1_250_935_555_301_299];
const isZero = tla`IsZero(pair) == \A i \in 1..2 : pair[i] = 0`;

describe('two values with one fingerprint', () => {
  it('collide in both lanes', () => {
    const lanes = (pair: number[]): number[] => [hashA(sequenceOf(pair)), hashB(sequenceOf(pair))];
    expect(lanes(twin)).toEqual(lanes(zeros));
  });

  it('stay apart when they are interned, also as parts', () => {
    const { intern } = new Interner();
    const wrapped = (pair: number[]): Value => intern(sequenceOf([sequenceOf([...pair])]));
    expect(wrapped(zeros)).toBe(wrapped(zeros));
    expect([zeros, twin, zeros].map((pair) => show(wrapped(pair)))).toEqual(
      [zeros, twin, zeros].map((pair) => `<<<<${pair.join(', ')}>>>>`),
    );
  });

  it('get their own results in the model checker', () => {
    const spec = specOf(`EXTENDS Naturals VARIABLE x\n${isZero}\nInv == IsZero(x)`);
    const holds = spec.compiler.predicate(termOf(spec, 'Inv'));
    expect([zeros, twin, zeros].map((pair) => holds([sequenceOf(pair)]))).toEqual([true, false, true]);
  });

  it("get their own results in a node's service", () => {
    const body = tla`EXTENDS Naturals VARIABLE x
${isZero}
Init == x = 0
Count(pair) == IsZero(pair) /\ x' = x + 1
Next == \E pair \in Nat \X Nat : Count(pair)
Spec == Init /\ [][Next]_x`;
    const path = join(directoryWith({ 'M.tla': moduleText('M', body) }), 'M.tla');
    const service = tlaService<{ x: number }, number>(path, { init: { x: 0 } });
    const allows = (pair: number[]): boolean =>
      O.isSome(service.next({ x: 0 }, { action: { name: 'Count', args: [pair] }, next: { x: 1 } }));
    expect([zeros, twin, zeros].map(allows)).toEqual([true, false, true]);
  });

  it('get their own results on a node that runs PlusCal', async () => {
    const calls = [zeros, twin, zeros].map((pair) => `IsZero(<<${pair.join(', ')}>>)`);
    const body = `EXTENDS Naturals\n${isZero}
(* --mpcal spec { archetype A() variable results = <<>>; { a: results := <<${calls.join(', ')}>>; }
process (P = 1) == instance A(); } *)`;
    const system = await systemWith(moduleText('spec', body), 'deployment: { processes: { P: 1 } }');
    const cluster = await JudgedCluster.start(system, 1);
    cluster.run();
    expect(cluster.stateOf(1).processes[0]?.locals.results).toEqual([true, false, true]);
  });

  it('get their own results in a monitor', () => {
    const body = tla`EXTENDS Naturals CONSTANT Nodes VARIABLES wire, seen
Channels == <<wire>>
Init == wire = {} /\ seen = [n \in Nodes |-> {}]
Add(n, a, b) == /\ \A pair \in seen[n] : pair # <<a, b>>
                /\ seen' = [seen EXCEPT ![n] = @ \cup {<<a, b>>}] /\ UNCHANGED wire
Next == \E n \in Nodes : \E a, b \in Nat : Add(n, a, b)
Spec == Init /\ [][Next]_<<wire, seen>>`;
    const { start } = monitorsOf({ ...tables, compileMonitor }, new Source('M.tla', moduleText('M', body)));
    const { take } = start('a', { Nodes: ['a'] });
    expect([zeros, twin, zeros, twin].map((pair) => take.Add?.(...pair) === undefined)).toEqual([
      true,
      true,
      false,
      false,
    ]);
  });
});

describe('a remembered result', () => {
  it('is not computed again for equal values of the variables that it reads', () => {
    const spec = specOf(tla`EXTENDS Naturals VARIABLES x, y
Inv == y >= 0 /\ \A i \in 1..100 : i > x[1]`);
    const holds = spec.compiler.predicate(termOf(spec, 'Inv'));
    for (let y = 0; y < 50; y++) expect(holds([sequenceOf([0]), y])).toBe(true);
    expect(spec.compiler.shared.results?.steps).toBe(100);
    expect(holds([sequenceOf([1]), 0])).toBe(false);
  });

  it.each([
    ['a definition', tla`Big(i) == i + y > 4  Inv == \A i \in 1..2 : ~Big(i)`],
    ['a LET around the loop', tla`Inv == LET z == y + 1 IN x = 0 => \A i \in 1..2 : i + z < 6`],
    ['an argument that is not yet computed', tla`Small(z) == \A i \in 1..2 : i + z < 5  Inv == Small(y + 0)`],
    ['an operator argument', tla`All(P(_)) == \A i \in 1..2 : P(i)  Inv == All(LAMBDA i : i + y < 5)`],
    ['a lazy set', tla`Out(S) == \A i \in 1..2 : i \notin S  Inv == Out({n \in Nat : n + y > 4})`],
    ['ENABLED', tla`Inv == \A i \in 1..2 : ENABLED (i + y < 5 /\ x' = x /\ y' = y)`],
    ['an instance', tla`I == INSTANCE Inner WITH z <- y + x  Inv == \A i \in 1..2 : I!Small(i)`],
    ['a type', tla`Inv == <<<<x>>, <<y>>>> \in Seq(Seq(0..2))`],
  ])('follows a variable that it reads through %s', async (_, definitions) => {
    const result = await checked(
      tla`EXTENDS Naturals, Sequences VARIABLES x, y
Init == x = 0 /\ y = 0
Next == y' = (y + 1) % 5 /\ UNCHANGED x
${definitions}`,
      'INIT Init NEXT Next INVARIANT Inv',
      { Inner: 'EXTENDS Naturals VARIABLE z\nSmall(i) == i + z < 5' },
    );
    expect([verdictsOf(result), result.found[0]?.trace.length]).toEqual([['INVARIANT Inv'], 4]);
  });

  it('tells the next state from the current one', async () => {
    const body = tla`EXTENDS Naturals VARIABLE y
Small == \A i \in 1..2 : i + y < 5
Init == y = 0
Next == Small /\ y' = y + 1 /\ Small'`;
    expect((await checked(body, 'INIT Init NEXT Next CHECK_DEADLOCK FALSE')).distinct).toBe(3);
  });

  it('pauses its look-ups while they miss', () => {
    const site = new Results().newSite();
    let lookUps = 0;
    for (let n = 0; n < 100_000; n++) {
      const entry = --site.pause < 0 ? site.lookUp([n]) : undefined;
      if (entry === undefined) continue;
      lookUps++;
      site.store(entry, true);
    }
    expect(lookUps).toBeLessThan(10_000);
  });
});

describe('a cache', () => {
  it.each([
    ['entries', 1, 1_024],
    ['words', 100, 64],
  ])('keeps to its limit of %s', (_, weight, kept) => {
    const cache = new Cache({ entriesMax: 1_024, wordsMax: 6_400 });
    const hashes = Array.from({ length: 5_000 }, (_, i) => i);
    for (const hash of hashes) cache.add(hash, { weight });
    expect(hashes.filter((hash) => cache.find(hash) !== undefined)).toHaveLength(kept);
    expect(cache.words).toBe(kept * weight);
  });

  it('does not keep a large entry', () => {
    const cache = new Cache({ entriesMax: 1_024, wordsMax: 6_400 });
    cache.add(7, { weight: 101 });
    expect(cache.find(7)).toBeUndefined();
  });
});
