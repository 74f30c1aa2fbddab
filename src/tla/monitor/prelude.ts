/**
 * The helpers at the start of every generated monitor. JavaScript would convert a value of the wrong kind, or round a
 * large integer. A monitor instead treats the action as not enabled, because the model checker reports an error there.
 */
export const prelude: readonly string[] = `const Table = set([]).constructor;
class Undefined extends Error {}
const fail = (why) => { throw new Undefined(why); };
const missing = () => fail('a record lacks a field');
const undefinedAt = (at, error) => { if (error instanceof Undefined) return at + ' (' + error.message + ')'; throw error; };
const isSet = (x) => x instanceof Table;
const isRecord = (x) => typeof x === 'object' && x !== null && !isSet(x) && !Array.isArray(x);
const isScalar = (x) => typeof x === 'string' || typeof x === 'boolean' || Number.isSafeInteger(x);
const fieldCount = (x) => { let count = 0; if (isRecord(x)) for (const _ in x) count++; return count; };
const asBoolean = (x) => (typeof x === 'boolean' ? x : fail('expected a Boolean'));
const asInteger = (x) => (Number.isSafeInteger(x) ? x : fail('expected an integer below 2^53'));
const asRecord = (x) => (isRecord(x) ? x : fail('expected a record'));
const asSet = (x) => (isSet(x) ? x : fail('expected a set'));
const defined = (x) => (isScalar(x) || isSet(x) || isRecord(x) ? x : fail('the link gives no value for a constant'));
const apply = (f, x) => (typeof f === 'function' ? f(x) : typeof x === 'string' && Object.hasOwn(asRecord(f), x) ? f[x] : missing());
const copy = (x) => (isSet(x) ? set(x.toJSON()) : x);
const modulo = (a, b) => (b > 0 ? (a % b < 0 ? (a % b) + b : a % b) : fail('expected a positive divisor'));`.split(
  '\n',
);

/**
 * The helpers for functions and ranges. A monitor has them only if it uses one, so the digests of the others stay.
 * `sparse` serves a variable that stores only the values that differ from the initial ones.
 */
export const functionPrelude: readonly string[] = `const { fieldOf, argumentOf } = Table;
const outside = () => fail('an argument is outside the domain of a function');
const inDomain = (f, x) => Object.hasOwn(asRecord(f), fieldOf(x));
const valueAt = (f, x) => (inDomain(f, x) ? f[fieldOf(x)] : outside());
const except = (f, x, change) => (inDomain(f, x) ? { ...f, [fieldOf(x)]: change(f[fieldOf(x)]) } : f);
const functionOf = (domain, at) => Object.fromEntries(domain.map((x) => [fieldOf(x), at(x)]));
const domainOf = (f) => set(Object.keys(asRecord(f)).map(argumentOf));
const isFunctionOn = (f, domain, test) => isRecord(f) && same(domainOf(f), domain) && Object.values(f).every(test);
const range = (a, b) => (b - a < 1e6 ? set(Array.from({ length: b - a + 1 }, (_, i) => a + i)) : fail('a range has over a million elements'));
const sparse = (has, initial) => {
  const at = (f, x) => (!has(x) ? outside() : inDomain(f, x) ? f[fieldOf(x)] : initial(x));
  const edit = (f, edits, x, change) => {
    if (!has(x)) return;
    const value = change(edits.has(fieldOf(x)) ? edits.get(fieldOf(x)).value : at(f, x));
    edits.set(fieldOf(x), { value, isInitial: same(value, initial(x)) });
  };
  const store = (f, edits) => { for (const [field, { value, isInitial }] of edits) if (isInitial) delete f[field]; else f[field] = value; };
  return { at, edit, store };
};`.split('\n');

/**
 * The helpers of a module that uses sequences. A sequence is a function, so `lists` extends the helpers for functions,
 * and a function on 1..n is accepted wherever a sequence is.
 */
export const sequencePrelude: readonly string[] = `const { Sequence } = Table;
const isList = (x) => x instanceof Sequence;
const asSequence = (x) => Sequence.from(x) ?? fail(isSet(x) || Array.isArray(x) ? 'expected a sequence, which a link makes with linked.sequence' : 'expected a sequence');
const asFields = (x) => (isList(x) ? x.toRow() : asRecord(x));
const lists = {
  of: Sequence.of,
  tail: (s) => (s.length > 0 ? s.slice(2, s.length) : fail('expected a sequence that is not empty')),
  slice: (s, a, b) => (b < a || (s.has(a) && s.has(b)) ? s.slice(a, b) : outside()),
  isSequence: (x, test) => { const s = Sequence.from(x); return s !== undefined && test(s.toArray()); },
  rangeOf: (f) => set(isList(f) ? f.toArray() : Object.values(asRecord(f))),
  inDomain: (f, x) => (isList(f) ? f.has(x) : inDomain(f, x)),
  valueAt: (f, x) => (!isList(f) ? valueAt(f, x) : f.has(x) ? f.get(x) : outside()),
  apply: (f, x) => (isList(f) ? lists.valueAt(f, x) : apply(f, x)),
  except: (f, x, change) => (!isList(f) ? except(f, x, change) : f.has(x) ? f.with(x, change(f.get(x))) : f),
  domainOf: (f) => (isList(f) ? set(Array.from({ length: f.length }, (_, i) => i + 1)) : domainOf(f)),
  isFunctionOn: (f, domain, test) => isFunctionOn(isList(f) ? f.toRow() : f, domain, test),
};`.split('\n');

/** The helpers that `lists` extends. */
export const extendedHelpers: readonly string[] = [
  'inDomain',
  'valueAt',
  'apply',
  'except',
  'domainOf',
  'isFunctionOn',
];
