/** The operators that every module has without EXTENDS, and the modules Naturals, Integers and FiniteSets. */
import { equal } from '../values/compare.js';
import { asBoolean, asInteger, asSet, elementsOf, mismatch } from '../values/expect.js';
import { domainOf } from '../values/functions.js';
import { powerSet } from '../values/products.js';
import { booleans, integers, naturals, range, strings } from '../values/ranges.js';
import { cardinality, difference, intersection, isMember, isSubset, union, unionOf } from '../values/sets.js';
import { brief } from '../values/show.js';
import { type Value, ValueError } from '../values/value.js';
import { type BuiltInModule, type Natives, natives, refused } from './native.js';

export const coreOperators: Natives = natives({
  BOOLEAN: () => booleans,
  STRING: () => strings,
  '=': equal,
  '#': (a, b) => !equal(a, b),
  '<=>': (a, b) => asBoolean(a) === asBoolean(b),
  '\\in': isMember,
  '\\notin': (value, set) => !isMember(value, set),
  '\\subseteq': isSubset,
  '\\cup': union,
  '\\cap': intersection,
  '\\': difference,
  SUBSET: powerSet,
  UNION: (sets) => unionOf(elementsOf(sets)),
  DOMAIN: domainOf,
});

/** `n`, unless it has lost precision. Adding 0 turns -0 into 0. */
export const exact = (n: number): number => {
  if (n <= Number.MAX_SAFE_INTEGER && n >= Number.MIN_SAFE_INTEGER) return n + 0;
  throw new ValueError('the result is outside the range of integers, which is -(2^53 - 1) to 2^53 - 1');
};

const quotient = (a: Value, b: Value): number =>
  b === 0 ? mismatch(b, 'a divisor other than 0') : Math.floor(asInteger(a) / asInteger(b)) + 0;

const remainder = (a: Value, b: Value): number => {
  const divisor = asInteger(b) > 0 ? asInteger(b) : mismatch(b, 'a positive divisor');
  const rest = asInteger(a) % divisor;
  return rest < 0 ? rest + divisor : rest + 0;
};

const power = (a: Value, b: Value): number => {
  const base = asInteger(a);
  const exponent = asInteger(b) >= 0 ? asInteger(b) : mismatch(b, 'an exponent of at least 0');
  if (base === 0 && exponent === 0) throw new ValueError('0^0 is undefined');
  if (Math.abs(base) <= 1) return base ** exponent;
  let result = 1;
  for (let i = 0; i < exponent; i++) result = exact(result * base);
  return result;
};

const isFiniteSet = (value: Value): boolean => {
  const { rule } = asSet(value);
  if (rule === undefined || Number.isFinite(rule.sizeMax)) return true;
  if (rule.isSizeExact) return false;
  throw new ValueError(`it is not known whether ${brief(value)} is finite`);
};

export const coreModules: Readonly<Record<string, BuiltInModule>> = {
  Naturals: {
    natives: natives({
      Nat: () => naturals,
      '+': (a, b) => exact(asInteger(a) + asInteger(b)),
      '-': (a, b) => exact(asInteger(a) - asInteger(b)),
      '*': (a, b) => exact(asInteger(a) * asInteger(b)),
      '^': power,
      '\\div': quotient,
      '%': remainder,
      '<': (a, b) => asInteger(a) < asInteger(b),
      '>': (a, b) => asInteger(a) > asInteger(b),
      '<=': (a, b) => asInteger(a) <= asInteger(b),
      '>=': (a, b) => asInteger(a) >= asInteger(b),
      '..': (a, b) => range(asInteger(a), asInteger(b)),
    }),
  },
  Integers: { extends: ['Naturals'], natives: natives({ Int: () => integers, '-.': (a) => 0 - asInteger(a) }) },
  Reals: { extends: ['Integers'], natives: refused('there are no real numbers', { Real: 0, Infinity: 0, '/': 2 }) },
  FiniteSets: { natives: natives({ Cardinality: cardinality, IsFiniteSet: isFiniteSet }) },
};
