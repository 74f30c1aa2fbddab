/** The Community Modules for bits, numbers and vector clocks. */

import { asInteger, mismatch } from '../values/expect.js';
import { binomial } from '../values/products.js';
import type { Value } from '../values/value.js';
import { exact } from './core.js';
import { type BuiltInModule, natives } from './native.js';

const bitsOf = (value: Value): bigint =>
  asInteger(value) >= 0 ? BigInt(asInteger(value)) : mismatch(value, 'a natural number');

export const otherModules: Readonly<Record<string, BuiltInModule>> = {
  Bitwise: {
    natives: natives({
      '&': (a, b) => Number(bitsOf(a) & bitsOf(b)),
      '|': (a, b) => Number(bitsOf(a) | bitsOf(b)),
      '^^': (a, b) => Number(bitsOf(a) ^ bitsOf(b)),
      Not: (a) => (a === 0 ? 0 : 2 ** bitsOf(a).toString(2).length - 1 - asInteger(a)),
      shiftR: (a, places) => Number(bitsOf(a) >> bitsOf(places)),
    }),
  },
  Combinatorics: {
    extends: ['Naturals'],
    natives: natives({ choose: (n, k) => exact(Number(binomial(Number(bitsOf(n)), Number(bitsOf(k))))) }),
    overrides: ['choose'],
    text: String.raw`
      LOCAL INSTANCE FiniteSetsExt
      factorial == [n \in Nat |-> ProductSet(1..n)]`,
  },
  DyadicRationals: {
    overrides: [],
    text: String.raw`
      LOCAL INSTANCE SequencesExt
      LOCAL Lowest(n, d) ==
        LET RECURSIVE Gcd(_, _)
            Gcd(a, b) == IF b = 0 THEN a ELSE Gcd(b, a % b)
        IN  [num |-> n \div Gcd(n, d), den |-> d \div Gcd(n, d)]
      IsDyadicRational(r) == r.den \in {2 ^ i : i \in 0..52}
      Zero == Lowest(0, 1)
      One == Lowest(1, 1)
      Add(p, q) == LET d == Max({p.den, q.den}) IN Lowest(p.num * (d \div p.den) + q.num * (d \div q.den), d)
      Half(p) == Lowest(p.num, 2 * p.den)
      PrettyPrint(p) == ToString(p.num) \o (IF p \in {Zero, One} THEN "" ELSE "/" \o ToString(p.den))`,
  },
  VectorClocks: {
    extends: ['Sequences', 'Functions'],
    overrides: ['CausalOrder'],
    // An event's clock has a larger sum than the clock of each of its causes.
    text: String.raw`
      LOCAL INSTANCE TLC
      IsCausalOrder(log, Clock(_)) ==
        \A j \in DOMAIN log : \A i \in 1..(j - 1) : \E n \in DOMAIN Clock(log[j]) :
          Clock(log[j])[n] > (Clock(log[i]) @@ n :> 0)[n]
      CausalOrder(log, Clock(_), Node(_), Domain(_)) ==
        LET Time(e) == SumFunctionOnSet(Clock(e), Domain(Clock(e)))
        IN  SortSeq(log, LAMBDA a, b : Time(a) < Time(b))`,
  },
};
