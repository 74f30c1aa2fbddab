/**
 * Collects the numbers and texts that a service's code mentions, for the search to try as arguments. A random argument
 * almost never equals a threshold or an error code.
 */
import { MapValue } from '../protocol/maps/map-value.js';
import { scopesOf } from './captured.js';
import type { Definition } from './definition.js';
import { tokensOf } from './modules/write-hiding.js';
import { unseededService } from './readings.js';

export interface Constants {
  readonly numbers: readonly number[];
  readonly bigints: readonly bigint[];
  readonly texts: readonly string[];
}

export interface CodeConstants {
  /** Those of each request, by its name. */
  readonly byRequest: ReadonlyMap<string, Constants>;
  /** Those of all requests and claims. One request often has to prepare the state for the constant of another. */
  readonly all: Constants;
}

/** The nearest values come first, so these bounds cut off the inside of a library or the end of a large table. */
const valuesMax = 400;
const entriesMax = 64;
const sourceLengthMax = 50_000;

const isName = (word = ''): boolean => /^[\p{L}_$][\p{L}\d_$]*$/u.test(word);

const numberIn = (word = ''): number => (/^\.?\d/.test(word) ? Number(word.replaceAll('_', '')) : Number.NaN);

const unescaped = (text: string): string => {
  try {
    return JSON.parse(`"${text}"`);
  } catch {
    return text;
  }
};

/** The tokens of a function or a method; none of a built-in function. */
const wordsOf = (source: string): readonly string[] => {
  for (const text of source.length > sourceLengthMax ? [] : [`(${source})`, `({${source}})`]) {
    try {
      return tokensOf(text, false).map(({ start, end }) => text.slice(start, end));
    } catch {
      // It may be a method, which parses only inside an object.
    }
  }
  return [];
};

const isObject = (value: unknown): value is object => Object(value) === value;

/** Runs no getter, except those by which a test runner imitates a module's exports. */
const fieldOf = (value: unknown, name: string): unknown => {
  if (!isObject(value)) return undefined;
  try {
    const isModule = Reflect.get(value, Symbol.toStringTag) === 'Module';
    return isModule ? Reflect.get(value, name) : Object.getOwnPropertyDescriptor(value, name)?.value;
  } catch {
    // The export is not initialized.
    return undefined;
  }
};

/** The value of the name at `words[at]`, such as `limits` or `limits.seats`, if the function has captured it. */
const capturedAt = (words: readonly string[], at: number, scopes: readonly object[]): unknown => {
  const name = words[at] as string;
  let value = fieldOf(
    scopes.find((scope) => Object.hasOwn(scope, name)),
    name,
  );
  for (let i = at + 1; words[i] === '.'; i += 2) {
    // The prototype of a class of maps passes for a map, but has no entries to read.
    if (words[i + 1] === 'prototype') return undefined;
    const field = fieldOf(value, words[i + 1] as string);
    if (field === undefined) break;
    value = field;
  }
  return value;
};

/** The literals of a function, and the captured values that it names. */
const mentionsIn = (fn: unknown): readonly unknown[] => {
  const words = wordsOf(Function.prototype.toString.call(fn));
  const scopes = words.length === 0 ? [] : scopesOf(fn);
  const values = words.map((word, i): unknown => {
    const [before, after] = [words[i - 1], words[i + 1]];
    // The text of a refusal is no input.
    const isError = (start: number): boolean => words[start - 1] === ':' && words[start - 2] === 'error';
    if (before === '`' && (after === '`' || after === '${')) return isError(i - 1) ? undefined : unescaped(word);
    if (/^['"]/.test(word)) return isError(i) ? undefined : unescaped(word.slice(1, -1));
    if (/^(\d[\d_]*|0x[\da-fA-F][\da-fA-F_]*)n$/.test(word)) return BigInt(word.slice(0, -1).replaceAll('_', ''));
    return isName(word) ? (before === '.' ? undefined : capturedAt(words, i, scopes)) : numberIn(word);
  });
  // A limit is often written as a product, as in `days * 24 * 60` or `2 ** 16`.
  let product = Number.NaN;
  return values.flatMap((value, i) => {
    if (typeof value !== 'number' || Number.isNaN(value)) return value === undefined ? [] : [value];
    const operator = typeof values[i - 2] === 'number' ? words[i - 1] : undefined;
    if (operator === '**') product **= value;
    else product = operator === '*' ? product * value : value;
    return [value, product, ...(words[i - 1] === '-' ? [-value] : [])];
  });
};

const partsOf = (value: object): readonly unknown[] => {
  if (ArrayBuffer.isView(value)) return [];
  if (value instanceof Map || value instanceof MapValue)
    return Iterator.from<readonly unknown[]>(value).take(entriesMax).toArray().flat();
  if (value instanceof Set || Array.isArray(value))
    return Iterator.from<unknown>(value.values()).take(entriesMax).toArray();
  // The keys of a table may be numbers, such as status codes.
  return Object.keys(value)
    .slice(0, entriesMax)
    .flatMap((key) => [key, numberIn(key), fieldOf(value, key)]);
};

const mentions = new WeakMap<object, readonly unknown[]>();

const constantsIn = (functions: readonly unknown[]): Constants => {
  const reached = new Set(functions);
  for (const value of reached) {
    if (reached.size >= functions.length + valuesMax) break;
    if (!isObject(value)) continue;
    const parts = mentions.getOrInsertComputed(value, typeof value === 'function' ? mentionsIn : partsOf);
    for (const part of parts) reached.add(part);
  }
  return {
    numbers: [...reached].filter((value): value is number => Number.isFinite(value)),
    bigints: [...reached].filter((value) => typeof value === 'bigint'),
    texts: [...reached].filter((value) => typeof value === 'string'),
  };
};

const known = new WeakMap<Definition, CodeConstants>();

/** The constants of one version of a service, also those in the functions and tables that its code refers to. */
export const constantsOf = (service: Definition): CodeConstants =>
  known.getOrInsertComputed(unseededService(service), ({ requests, invariants, transitions = {} }) => {
    const byRequest = new Map(
      [...requests].map(([tag, { apply, ensures = {} }]) => [tag, constantsIn([apply, ...Object.values(ensures)])]),
    );
    const parts = [...byRequest.values(), constantsIn([...Object.values(invariants), ...Object.values(transitions)])];
    const numbers = [...new Set(parts.flatMap((part) => part.numbers))];
    const bigints = [...new Set(parts.flatMap((part) => part.bigints))];
    return { byRequest, all: { numbers, bigints, texts: [...new Set(parts.flatMap((part) => part.texts))] } };
  });
