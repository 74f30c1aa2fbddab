/**
 * Strings. A string is a code, and each function on strings is uninterpreted, apart from its facts and its values for
 * the literals of a query.
 */
import * as T from '../logic/terms.js';
import { chooser, here, refuse } from './paths.js';
import * as V from './values.js';

type Facts = Pick<T.Unknown, 'range' | 'fact'>;

const functions = new Map<string, T.Unknown>();

/** `name` must determine the function. */
const textFunction = (name: string, text: T.TextFunction, facts: Facts = {}): T.Unknown => {
  const { takes, gives, real } = text;
  const value = (world: T.World, codes: readonly bigint[]): bigint | boolean => {
    const result = real(codes.map((code, i) => (takes[i] === 'string' ? String(world.decode(code)) : Number(code))));
    if (gives === 'boolean') return result === true;
    return gives === 'string' ? world.codeOf(result) : BigInt(result as number);
  };
  const declare = (): T.Unknown => T.declare(gives === 'boolean' ? 'Bool' : 'Int', { text, value, ...facts });
  return functions.getOrInsertComputed(`${name} ${takes}`, declare);
};

const unary = (name: string, gives: T.Scalar, real: (text: string) => unknown, facts?: Facts): T.Unknown =>
  textFunction(
    name,
    { takes: ['string'], gives, real: ([text]) => real(text as string), show: ([text]) => `${text}.${name}` },
    facts,
  );

/** It is far above the longest string, so that it also holds for a concatenation that a path never makes. */
const lengthMax = 2 ** 45;

const lengthFunction = unary('length', 'number', (text) => text.length, {
  range: T.rangeOf(0, lengthMax),
  fact: (length) => T.iff(T.eq(length, T.ZERO), T.eq(T.arg(length, 0), T.text(''))),
});
const wellFormedFunction = unary('isWellFormed()', 'boolean', (text) => text.isWellFormed());

export const lengthOfText = (text: T.Term): T.Term =>
  text.op === 'text' ? T.int(text.value.length) : T.app(lengthFunction, [text]);

const isWellFormed = (text: T.Term): T.Term =>
  text.op === 'text' ? T.bool(text.value.isWellFormed()) : T.app(wellFormedFunction, [text]);

/** What `S.text(max)` allows. */
export const isText = (text: T.Term, max: number): T.Term =>
  T.and(T.le(lengthOfText(text), T.int(max)), isWellFormed(text));

const byteCount = T.declare('Int', {
  range: T.rangeOf(0, lengthMax),
  value: (world, [code]) => BigInt((world.decode(code as bigint, 'bytes') as Uint8Array | undefined)?.length ?? 0),
});

export const lengthOfBytes = (bytes: T.Term): T.Term => T.app(byteCount, [bytes]);

const orderFunction: T.Unknown = textFunction(
  '<',
  {
    takes: ['string', 'string'],
    gives: 'boolean',
    real: ([a, b]) => (a as string) < (b as string),
    show: (args) => args.join(' < '),
  },
  {
    fact: (before) => {
      const [a, b] = before.args as readonly [T.Term, T.Term];
      return T.ite(T.eq(a, b), T.not(before), T.iff(before, T.not(T.app(orderFunction, [b, a]))));
    },
  },
);

export const sortsBefore = (a: T.Term, b: T.Term): T.Term => T.app(orderFunction, [a, b]);

const inverses = new Map<string, T.Unknown>();

/** Says that the result determines each argument. */
const isInjective = (call: T.Application): T.Term =>
  T.and(
    ...call.args.map((argument, i) => {
      const inverse = inverses.getOrInsertComputed(`${call.fn.id} ${i}`, () => T.declare('Int'));
      return T.eq(T.app(inverse, [call]), argument);
    }),
  );

/** The longest text of a safe integer, with its sign. */
const digitsMax = 17;

/** `String(n).padStart(width, '0')`. Removing the leading zeros gives the number back. */
const digitsFunction = (width: number): T.Unknown =>
  textFunction(
    `digits ${width}`,
    {
      takes: ['number'],
      gives: 'string',
      real: ([n]) => String(n).padStart(width, '0'),
      show: ([n]) => (width > 1 ? `String(${n}).padStart(${width}, '0')` : `String(${n})`),
    },
    {
      fact: (text) =>
        T.and(isInjective(text), isText(text, Math.max(width, digitsMax)), T.le(T.int(width), lengthOfText(text))),
    },
  );

const digitsOf = (term: T.Term): T.Term => T.app(digitsFunction(1), [term]);
const isDigits = (term: T.Term): boolean => term.op === 'app' && term.fn === digitsFunction(1);

/** `String(value)`. */
export const toText = (value: V.Value): string | V.Sym => {
  if (V.isPlain(value)) return String(value);
  if (V.typeOf(value) === 'boolean') return String(V.test(value));
  if (V.isInteger(value)) return V.string(digitsOf(V.termOf(value)));
  if (V.typeOf(value) === 'string') return value as V.Sym;
  return V.typeOf(value) === 'fraction' || V.isBigint(value)
    ? anyText()
    : refuse(`${V.describe(value)} cannot be turned into text`);
};

/** A string of which nothing is known. */
export const anyText = (): V.Sym => new V.Sym('string', chooser('text', 'Int')());

/**
 * Whether a template's text determines its holes. That needs at most one hole that is not a number. Each number before
 * it must be followed by a character that cannot continue a number, and each number after it must follow one.
 */
const isUnambiguous = (literals: readonly string[], numbers: readonly boolean[]): boolean =>
  numbers.some((_, free) =>
    numbers.every((isNumber, i) => {
      if (i === free) return true;
      return isNumber && (i < free ? /^\D/.test(literals[i + 1] as string) : /[^\d-]$/.test(literals[i] as string));
    }),
  );

const templateFunction = (literals: readonly string[], numbers: readonly boolean[]): T.Unknown => {
  const fact = (text: T.Application): T.Term => {
    const pieces = text.args.map((hole, i) => (numbers[i] ? digitsOf(hole) : hole));
    const isFormed = T.and(T.bool(literals.every((literal) => literal.isWellFormed())), ...pieces.map(isWellFormed));
    return T.and(
      T.eq(lengthOfText(text), T.add(T.int(literals.join('').length), ...pieces.map(lengthOfText))),
      T.implies(isFormed, isWellFormed(text)),
      isUnambiguous(literals, numbers) ? isInjective(text) : T.TRUE,
    );
  };
  const escaped = literals.map((literal) => JSON.stringify(literal).slice(1, -1).replace(/[`$]/g, '\\$&'));
  const text: T.TextFunction = {
    takes: numbers.map((isNumber) => (isNumber ? 'number' : 'string')),
    gives: 'string',
    real: (holes) => literals.map((literal, i) => `${literal}${holes[i] ?? ''}`).join(''),
    show: (holes) =>
      `\`${escaped.map((literal, i) => (i < holes.length ? `${literal}\${${holes[i]}}` : literal)).join('')}\``,
  };
  return textFunction(JSON.stringify(literals), text, { fact });
};

/** So many real strings are shorter than `lengthMax`. With more, the facts would rule out real lengths. */
const piecesMax = 2 ** 14;

const piecesIn = (term: T.Term): number =>
  term.op === 'app' && term.fn.text ? term.args.reduce((count, part) => count + piecesIn(part), 1) : 1;

/** The text of `term` if each string that it is built from were empty, and each number 0. */
export const skeletonOf = (term: T.Term): string => {
  if (term.op !== 'app' || term.fn.text === undefined) return term.op === 'text' ? term.value : '';
  const { takes, real } = term.fn.text;
  return String(real(term.args.map((part, i) => (takes[i] === 'string' ? skeletonOf(part) : 0))));
};

/** A template, or `+` on strings. A constant number stays a hole, so that all uses of a template share its function. */
export const concat = (values: readonly V.Value[]): V.Value => {
  if (values.every(V.isPlain)) return values.map(String).join('');
  const literals = [''];
  const holes: T.Term[] = [];
  const numbers: boolean[] = [];
  for (const value of values) {
    const piece = V.isInteger(value) ? value : toText(value);
    if (typeof piece === 'string') literals.push(`${literals.pop()}${piece}`);
    else {
      const term = V.termOf(piece);
      holes.push(isDigits(term) ? T.arg(term, 0) : term);
      numbers.push(isDigits(term) || V.isInteger(piece));
      literals.push('');
    }
  }
  const [only] = holes;
  if (only === undefined) return literals.join('');
  if (holes.length === 1 && literals.join('') === '') return V.string(numbers[0] ? digitsOf(only) : only);
  const text = T.app(templateFunction(literals, numbers), holes);
  return piecesIn(text) > piecesMax ? refuse(`a string is built from more than ${piecesMax} pieces`) : V.string(text);
};

const isNoLonger = (call: T.Application): T.Term => T.le(lengthOfText(call), lengthOfText(T.arg(call, 0)));
const staysFormed = (call: T.Application): T.Term => T.implies(isWellFormed(T.arg(call, 0)), isWellFormed(call));
const trimming: Facts = { fact: (call) => T.and(isNoLonger(call), staysFormed(call)) };

/** These methods never throw for strings and numbers, and depend on nothing but their arguments and the locale. */
const methods = new Map<string, readonly [gives: T.Scalar, facts?: Facts]>([
  ['toLowerCase', ['string', { fact: staysFormed }]],
  ['toUpperCase', ['string', { fact: staysFormed }]],
  ['trim', ['string', trimming]],
  ['trimStart', ['string', trimming]],
  ['trimEnd', ['string', trimming]],
  ['slice', ['string', { fact: isNoLonger }]],
  ['substring', ['string', { fact: isNoLonger }]],
  ['charAt', ['string', { fact: isNoLonger }]],
  ['padStart', ['string']],
  ['padEnd', ['string']],
  ['startsWith', ['boolean']],
  ['endsWith', ['boolean']],
  ['includes', ['boolean']],
  ['isWellFormed', ['boolean']],
  ['indexOf', ['number', { range: T.rangeOf(-1, lengthMax) }]],
  ['localeCompare', ['number', { range: T.rangeOf(-1, 1) }]],
]);

const paddingMax = 1_000_000;

const callMethod = (self: V.Value, name: string, args: readonly V.Value[]): V.Value => {
  const [gives, facts] = methods.get(name) as readonly [T.Scalar, Facts?];
  const [first, second] = args;
  if (args.some((one) => !V.isInteger(one) && V.typeOf(one) !== 'string'))
    refuse(`the arguments of "${name}" must be strings and whole numbers`);
  if (name.startsWith('pad') && !(typeof first === 'number' && first < paddingMax))
    refuse('the width of a padding must be a constant');
  if (name === 'localeCompare' && args.length !== 1) refuse('"localeCompare" is supported only with one argument');
  here.usesLocale ||= name === 'localeCompare';
  const run = ([text, ...rest]: readonly unknown[]): V.Plain =>
    Reflect.apply(Reflect.get(String.prototype, name), text, rest);
  if ([self, ...args].every(V.isPlain)) return run([self, ...args]);
  const term = V.termOf(self);
  if (name === 'isWellFormed') return V.boolean(isWellFormed(term));
  if (name === 'padStart' && second === '0' && isDigits(term))
    return V.string(T.app(digitsFunction(Math.max(1, first as number)), term.args));
  const holes = [self, ...args.filter((one) => !V.isPlain(one))];
  const filled = <A>([text, ...given]: readonly A[], constant: (value: V.Plain) => A): A[] => [
    text as A,
    ...args.map((one) => (V.isPlain(one) ? constant(one) : (given.shift() as A))),
  ];
  const show = (given: readonly string[]): string => {
    const [text, ...rest] = filled(given, (value) => JSON.stringify(value));
    return `${text}.${name}(${rest.join(', ')})`;
  };
  const takes = holes.map((hole) => V.typeOf(hole) as T.Scalar);
  const real = (given: readonly unknown[]): unknown => run(filled<unknown>(given, (value) => value));
  const fn = textFunction(show(holes.map(() => '_')), { takes, gives, real, show }, facts);
  return new V.Sym(gives, T.app(fn, holes.map(V.termOf)));
};

export const stringMember = (self: V.Value, name: string): V.Value => {
  if (name === 'length') return V.number(lengthOfText(V.termOf(self)));
  if (!methods.has(name)) refuse(`the member "${name}" of a string is not supported`);
  return V.method((...args) => callMethod(self, name, args));
};
