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
