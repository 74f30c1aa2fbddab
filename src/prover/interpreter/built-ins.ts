/** The global functions and constructors that are modeled, by their identity. */
import crypto from 'node:crypto';
import { types } from 'node:util';
import { MapValue } from '../../protocol/maps/map-value.js';
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { unwatched } from '../../protocol/purity/ambient.js';
import * as T from '../logic/terms.js';
import { transform } from './arrays.js';
import { toBigint } from './bigints.js';
import { fold, type Next } from './loops.js';
import { dictOf, iterate, withChangedValues } from './maps.js';
import { dividendMax } from './operators.js';
import * as P from './paths.js';
import { interval } from './rows.js';
import { anyText, isText, toText } from './strings.js';
import * as V from './values.js';

/** About 300 years. The proof assumes that no clock exceeds it. */
export const timeMsMax = 1e13;

const clockReading = (): V.Value => {
  const term = P.chooser('clock', 'Int', {
    range: T.rangeOf(0, timeMsMax),
    value: (world) => BigInt(world.input('clock') as number),
  })();
  P.here.readings.push({ source: 'clock', term });
  return V.number(term);
};

/** From 0 to below the positive `scale`. The product of a double below 1 and an integer never rounds up to it. */
const randomBelow = (scale: T.Term): V.Value => {
  const term = P.chooser('random', 'Int', {
    range: T.rangeOf(0, V.safeMax),
    fact: (draw) => T.lt(draw, T.max(T.ONE, T.arg(draw, 0))),
    value: (world, [n]) => BigInt(Math.floor((world.input('random') as number) * Number(n))),
  })(scale);
  P.here.readings.push({ source: 'random', term, scale });
  return V.number(term);
};

/** Two UUIDs may be equal, so code that needs a new key must check it. */
const randomUuid: V.Native = (...args) =>
  args.length > 0
    ? P.refuse('randomUUID is supported only without options')
    : V.string(P.chooser('UUID', 'Int', { fact: (id) => isText(id, 36) })());

const ceiling = (top: T.Term, bottom: T.Term): T.Term => T.neg(T.div(T.neg(top), bottom));

const roundings = {
  floor: T.div,
  ceil: ceiling,
  trunc: (top: T.Term, bottom: T.Term): T.Term =>
    P.branch(T.le(T.ZERO, top)) ? T.div(top, bottom) : ceiling(top, bottom),
  round: (top: T.Term, bottom: T.Term): T.Term => {
    P.demand('exact', T.between(-dividendMax, top, dividendMax), 'a rounded quotient may be inexact');
    return T.div(T.add(top, top, bottom), T.add(bottom, bottom));
  },
};

const rounding =
  (name: keyof typeof roundings): V.Native =>
  (value) => {
    if (V.isPlain(value)) return Math[name](value as number);
    if (value instanceof V.Chance && value.scale && (name === 'floor' || name === 'trunc'))
      return randomBelow(value.scale);
    if (!(value instanceof V.Ratio))
      return V.isInteger(value) ? value : P.refuse(`Math.${name} of ${V.describe(value)} is not supported`);
    const minusZero = name === 'floor' ? value.minusZero : T.or(value.minusZero, T.lt(value.top, T.ZERO));
    return V.number(roundings[name](value.top, value.bottom), minusZero);
  };

/** `Math.min` or `Math.max` of a sequence, which may be of any size if it starts with a whole number. */
const extreme = (name: 'min' | 'max', seq: V.Seq): V.Value => {
  const neutral = Math[name]();
  const better = (a: V.Value, b: V.Value): V.Value => {
    if (V.isPlain(a) && V.isPlain(b)) return Math[name](a as number, b as number);
    const terms = [a, b].filter((one) => one !== neutral).map((one) => V.wholeTerm(one, `an argument of Math.${name}`));
    return V.number(
      terms.reduce((x, y) => (name === 'min' ? T.min(x, y) : T.max(x, y))),
      T.or(V.minusZeroOf(a), V.minusZeroOf(b)),
    );
  };
  const items = seq.parts.flatMap((part) => (V.isRows(part) ? [] : [V.force(part.value)]));
  const start = items.reduce(better, neutral);
  const rows = new V.Seq(seq.parts.filter(V.isRows));
  if (rows.parts.length > 0 && !V.isInteger(start))
    P.refuse(`Math.${name} of a collection of any size needs a whole number as a further argument`);
  return (fold(rows, [start], (item, [best]) => ({ totals: [better(best, V.force(item))] })) as Next).totals[0];
};

/** These take a spread collection of any size. */
export const variadics: ReadonlyMap<unknown, (args: V.Seq) => V.Value> = new Map([
  [Math.min, (args: V.Seq) => extreme('min', args)],
  [Math.max, (args: V.Seq) => extreme('max', args)],
]);

const wholeTest =
  (test: (value: unknown) => boolean): V.Native =>
  (value) => {
    if (V.isPlain(value)) return test(value);
    if (V.typeOf(value) === 'fraction') return P.refuse(`${test.name} of a fraction is not supported`);
    // A loop's sum is not marked as rounded. If it counted as safe, a true invariant could be false as a hypothesis.
    const mayOverflow = test === Number.isSafeInteger && value instanceof V.Sym && value.type === 'number';
    return mayOverflow ? V.boolean(T.between(-V.safeMax, value.unchecked, V.safeMax)) : V.isInteger(value);
  };

const fieldsOf = (object: V.Value): ReadonlyMap<string, V.Held> =>
  object instanceof V.Obj ? P.read(object).fields : P.refuse(`the fields of ${V.describe(object)} cannot be listed`);

/** A stored object does not keep the order of its fields. */
const listing =
  (make: (name: string, value: V.Held) => V.Held): V.Native =>
  (object) => {
    const items = [...fieldsOf(object)].map(([name, value]) => ({ value: make(name, value) }));
    return new V.Seq(items, items.length <= 1);
  };

/** So many items of `Array.from({ length })` are modeled one by one. */
const listedMax = 8;

const blanks = (source: V.Obj): V.Seq => {
  if (P.read(source).fields.size !== 1) P.refuse('Array.from needs a collection, or { length }');
  const length = V.force(source.fields.get('length'));
  const to = T.max(T.ZERO, V.wholeTerm(length, 'a length'));
  if (to.op === 'int' && (to.value <= listedMax || P.here.isSearching) && to.value <= 1000)
    return V.array(Array.from({ length: Number(to.value) }, () => undefined));
  return new V.Seq([interval({ from: T.ZERO, to }, () => undefined)]);
};

const arrayFrom: V.Native = (source, fn) => {
  const items = source instanceof V.Obj ? blanks(source) : iterate(source);
  if (fn === undefined) return items;
  // JavaScript reads the source while the callback runs, so that must not change it.
  if (V.isContainer(source) && !source.isFixed) source.isPinned = true;
  if (!(fn instanceof V.Fn)) P.refuse(`${V.describe(fn)} is not a function`);
  return transform(items, (item, position) => V.invoke(fn, [item, position]), 'map');
};

const hasOwn: V.Native = (object, name) =>
  typeof name === 'string'
    ? fieldsOf(object).has(name)
    : P.refuse('a property name that comes from data is not supported: use a PersistentMap');

const functions = new Map<unknown, V.Native>([
  ...(['floor', 'ceil', 'trunc', 'round'] as const).map((name) => [Math[name], rounding(name)] as const),
  ...[...variadics].map(([real, run]): [unknown, V.Native] => [real, (...args) => run(V.array(args))]),
  ...[Number.isInteger, Number.isSafeInteger, Number.isFinite].map((test) => [test, wholeTest(test)] as const),
  [
    Math.abs,
    (value) => {
      if (V.isPlain(value)) return Math.abs(value as number);
      const term = V.wholeTerm(value, 'the argument of Math.abs');
      return V.number(T.max(term, T.neg(term)));
    },
  ],
  [
    Number.isNaN,
    (value) =>
      V.typeOf(value) === 'fraction' ? P.refuse('isNaN of a fraction is not supported') : Number.isNaN(value),
  ],
  [Math.random, () => new V.Chance()],
  [Date.now, clockReading],
  [unwatched(crypto.randomUUID), randomUuid],
  [String, (...args) => (args.length === 0 ? '' : toText(args[0]))],
  [BigInt, toBigint],
  [Boolean, (value) => V.boolean(V.truth(value))],
  [
    Number,
    (...args) => {
      const [value] = args;
      if (args.every(V.isPlain)) return args.length === 0 ? 0 : Number(value);
      if (V.typeOf(value) === 'boolean') return V.number(T.ite(V.termOf(value), T.ONE, T.ZERO));
      if (V.isBigint(value))
        return V.number(V.termOf(new V.Sym('number', V.termOf(value), T.FALSE, { place: P.here.place })));
      return V.isInteger(value) ? value : P.refuse(`Number of ${V.describe(value)} is not supported`);
    },
  ],
  [Array.isArray, (value) => (value instanceof V.Foreign ? Array.isArray(value.real) : V.isArray(value))],
  [Array.from, arrayFrom],
  [Object.keys, listing((name) => name)],
  [Object.values, listing((_, value) => value)],
  [Object.entries, listing((name, value) => V.array([name, value]))],
  [Object.hasOwn, hasOwn],
  [PersistentMap.empty, () => new V.Dict('PersistentMap', undefined, [])],
  [PersistentMap.of, (entries) => dictOf('PersistentMap', iterate(entries))],
  [PersistentMap.mapValues, withChangedValues],
  [OrderedMap.empty, () => new V.Dict('OrderedMap', undefined, [])],
  [OrderedMap.of, (entries) => dictOf('OrderedMap', iterate(entries))],
]);

/** The checks of purity replace `randomUUID` with a wrapper. */
export const builtInFunction = (real: object): V.Native | undefined => functions.get(unwatched(real));

/** Functions whose result does not depend on `this`. */
const namespaces = new Set<unknown>([Math, Number, Array, Object, Date, PersistentMap, OrderedMap, crypto]);

/** Whether the members of `real` can be read like variables. */
export const isNamespace = (real: object): boolean => namespaces.has(real) || types.isModuleNamespaceObject(real);

const webUuid = (): object => unwatched(globalThis.crypto?.randomUUID);

/** A module may replace a global, so only the values from before it was loaded are modeled. */
const original = {
  Date,
  Map,
  Set,
  errors: new Set<unknown>([Error, RangeError, TypeError]),
  webCrypto: globalThis.crypto,
  webUuid: webUuid(),
};

/** The global `crypto`. Its `randomUUID` throws if it is called on another object. */
export const webCrypto = (): V.Namespace =>
  globalThis.crypto === original.webCrypto && webUuid() === original.webUuid
    ? new V.Namespace('crypto', new Map([['randomUUID', V.method(randomUuid)]]))
    : P.refuse('a module has replaced crypto or its randomUUID');

const newDate = (): V.Value => {
  const nowMs = clockReading();
  const members = { getTime: V.method(() => nowMs), toISOString: V.method(() => anyText()) };
  return new V.Namespace('a Date', new Map(Object.entries(members)));
};

/** `new`. */
export const construct = (real: unknown, args: readonly V.Value[]): V.Value => {
  const [source] = args;
  if (real === original.Date && args.length === 0) return newDate();
  if (original.errors.has(real))
    return args.length < 2 && toText(source) !== undefined
      ? new V.Namespace('an Error', new Map())
      : P.refuse('the options of an Error are not supported');
  if (real !== original.Set && real !== original.Map)
    return P.refuse(`"new ${typeof real === 'function' ? real.name : ''}" is not supported`);
  const items = V.isNullish(source) ? V.array([]) : iterate(source);
  return real === original.Set ? new V.Seq(items.parts, items.isOrdered, 'set') : dictOf('Map', items);
};

const classes = [Array, String, Object, Map, Set, Number, Function, Iterator, Date, Uint8Array];
const maps = [MapValue, PersistentMap, OrderedMap];
const iterators = [[], new Map(), new Set(), PersistentMap.empty(), OrderedMap.empty()].map((items) => items.values());

const chainOf = (object: object | null): readonly object[] =>
  object === null ? [] : [object, ...chainOf(Object.getPrototypeOf(object))];

/** The objects whose members the models stand for, or that the prover calls to compute with constants. */
const modeled: ReadonlySet<object> = new Set(
  [
    ...[...classes, ...maps].map(({ prototype }) => prototype),
    ...[...iterators, [].values().map(String)].map(Object.getPrototypeOf),
    Array,
    Date,
    Math,
    Number,
    Object,
    ...maps,
  ].flatMap(chainOf),
);

/** The prover and a node use these globals themselves. */
const membersOf = (): readonly unknown[] => [
  Array,
  BigInt,
  Boolean,
  Map,
  Math,
  Number,
  Object,
  Set,
  String,
  ...[...modeled].flatMap((object) => [
    Object.getPrototypeOf(object),
    ...Reflect.ownKeys(object).flatMap((key) => {
      // An assignment throws if the object inherits a read-only property of that name.
      const { get, set, value, writable } = Object.getOwnPropertyDescriptor(object, key) as PropertyDescriptor;
      return [key, get, set, value, writable];
    }),
  ]),
];

const originalMembers = membersOf();

/** Whether some code has changed a modeled class since this module was loaded. */
export const areBuiltInsChanged = (): boolean => {
  const members = membersOf();
  return (
    members.length !== originalMembers.length || members.some((member, i) => !Object.is(member, originalMembers[i]))
  );
};
