/** Converts JavaScript values to TLA+ values. */
import { TlaError } from '../syntax/source.js';
import type { Atoms } from '../values/atoms.js';
import { type Entry, functionOfEntries, sequenceOf } from '../values/functions.js';
import { settled } from '../values/hash.js';
import { integers, strings } from '../values/ranges.js';
import { setOf } from '../values/sets.js';
import type { Value } from '../values/value.js';

const isMap = (value: object): value is Iterable<readonly [unknown, unknown]> =>
  'get' in value && typeof value.get === 'function' && Symbol.iterator in value;

const converted = (value: unknown, atoms: Atoms, path: string): Value => {
  if (typeof value === 'boolean') return value;
  if (typeof value === 'string') return atoms.string(value);
  if ((typeof value === 'number' || typeof value === 'bigint') && Number.isSafeInteger(Number(value)))
    return Number(value) + 0;
  if (typeof value === 'object' && value !== null) {
    const item = (part: unknown, i: number): Value => converted(part, atoms, `${path}[${i}]`);
    if (Array.isArray(value) || value instanceof Uint8Array) return sequenceOf(Array.from<unknown, Value>(value, item));
    if (value instanceof Set) return setOf(Array.from(value, item));
    if (isMap(value))
      return functionOfEntries(Array.from(value, ([key, part], i): Entry => [item(key, i), item(part, i)]));
    if (Object.getPrototypeOf(value) === Object.prototype) {
      const fields = Object.entries(value).filter(([, part]) => part !== undefined);
      return functionOfEntries(
        fields.map(([key, part]): Entry => [atoms.string(key), converted(part, atoms, `${path}.${key}`)]),
      );
    }
  }
  const found = typeof value === 'object' && value !== null ? 'an instance of a class' : String(value);
  throw new TlaError(
    undefined,
    `${path} is ${found}, which has no TLA+ value; expected a boolean, integer, string, array, Set, Map or plain object`,
  );
};

/** Arrays become sequences, maps functions, and plain objects records. `path` names the value in a `TlaError`. */
export const fromJavaScript = (value: unknown, atoms: Atoms, path: string): Value =>
  settled(converted(value, atoms, path));

/** Like `fromJavaScript`, for the constant `name`. `String` and `Number` become the sets `STRING` and `Int`. */
export const constantFromJavaScript = (value: unknown, atoms: Atoms, name: string): Value =>
  value === String ? strings : value === Number ? integers : fromJavaScript(value, atoms, `the constant ${name}`);
