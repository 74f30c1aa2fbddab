/** The members of arrays and sets. */
import * as T from '../logic/terms.js';
import { type Exit, fold, type Next } from './loops.js';
import { arithmetic, same, sameValue } from './operators.js';
import * as P from './paths.js';
import * as R from './rows.js';
import { anyText, toText } from './strings.js';
import * as V from './values.js';

const goOn: Next = { totals: [] };

const exitIn = (result: Next | Exit): Exit | undefined => ('exit' in result ? result : undefined);

/** The first item and the others, or `undefined`. In an unordered collection, any item may be the first. */
export const uncons = (seq: V.Seq): readonly [V.Held, V.Seq] | undefined => {
  const [first, ...others] = seq.parts;
  if (first === undefined) return undefined;
  if (seq.isOrdered && V.isRows(first) && first.span) {
    const { from, to } = first.span;
    if (!P.branch(T.lt(from, to))) return uncons(new V.Seq(others));
    const rest = { ...first, except: [...first.except, from], span: { from: T.add(from, T.ONE), to } };
    return [R.rowAt(first, from), new V.Seq([rest, ...others])];
  }
  const found = exitIn(fold(seq, [], (item, _, where) => ({ exit: item, where })));
  if (found?.where === undefined) return undefined;
  const { part: taken, key } = found.where;
  const without = (part: V.Part): readonly V.Part[] => {
    if (part !== taken) return [part];
    return V.isRows(part) ? [{ ...part, span: undefined, except: [...part.except, key as T.Term] }] : [];
  };
  return [found.exit, new V.Seq(seq.parts.flatMap(without), seq.isOrdered)];
};

/** `seq[index]`. */
export const itemAt = (seq: V.Seq, index: V.Value): V.Held => {
  if (index instanceof V.Position && index.array === seq && index.parts === seq.parts) return index.item;
  if (index === 0 && !R.hasPositions(seq)) return uncons(seq)?.[0];
  let offset = V.wholeTerm(index, 'a position');
  for (const part of R.withPositions(seq).parts) {
    const length = R.lengthOf([part]);
    if (!V.isRows(part) && P.branch(T.eq(offset, T.ZERO))) return part.value;
    if (V.isRows(part) && P.branch(T.inSpan(T.ZERO, offset, length)))
      return R.rowAt(part, T.add((part.span as V.Span).from, offset));
    offset = T.sub(offset, length);
  }
  return undefined;
};

/** So many first items are removed one by one, which keeps what is known about the others. */
const unconsMax = 3;

const slice = (given: V.Seq, from: V.Value = 0, to?: V.Value): V.Seq => {
  if (to === undefined && from === 0) return new V.Seq(given.parts, given.isOrdered);
  if (to === undefined && typeof from === 'number' && Number.isInteger(from) && from > 0 && from <= unconsMax)
    return slice(uncons(given)?.[1] ?? V.array([]), from - 1);
  const { parts } = R.withPositions(given);
  const length = R.lengthOf(parts);
  const positionOf = (term: T.Term): T.Term => (P.branch(T.lt(term, T.ZERO)) ? T.add(length, term) : term);
  const start = positionOf(V.wholeTerm(from, 'a position'));
  const end = to === undefined ? length : positionOf(V.wholeTerm(to, 'a position'));
  const cut = (part: V.Part, i: number): readonly V.Part[] => {
    const offset = R.lengthOf(parts.slice(0, i));
    if (!V.isRows(part)) return P.branch(T.inSpan(start, offset, end)) ? [part] : [];
    const whole = part.span as V.Span;
    const keyOf = (position: T.Term): T.Term => T.min(whole.to, T.add(whole.from, T.sub(position, offset)));
    const first = T.max(whole.from, keyOf(start));
    const span = { from: first, to: T.max(first, keyOf(end)) };
    return [{ ...part, span, at: (key) => (P.branch(T.inSpan(span.from, key, span.to)) ? part.at(key) : V.dropped) }];
  };
  return new V.Seq(parts.flatMap(cut));
};

type Change = (item: V.Held, position: V.Lazy) => V.Held | typeof V.dropped;

const sealed = (result: V.Held | typeof V.dropped, since: number): V.Held | typeof V.dropped =>
  result === V.dropped ? result : V.seal(result, since);

/** Runs `change` on an arbitrary item of each part, to rule out its errors, and effects whose order would matter. */
const screen = (seq: V.Seq, run: (item: V.Held, where: R.Where) => V.Held | typeof V.dropped): ReadonlySet<unknown> =>
  P.pinningReads(() => {
    const screened = seq.parts.map((part) => {
      const paths = R.forAnyItem(part, (item, where) => {
        const since = P.here.clock;
        const result = run(item, where);
        if (V.isRows(part)) sealed(result, since);
      });
      return { part, paths, mayRefuse: paths.some(({ stop }) => stop instanceof P.Refused) };
    });
    // Refusals come first: such a path may run before an exception, and prevent it by a write or by leaving the loop.
    for (const { part, paths } of screened.toSorted((a, b) => Number(b.mayRefuse) - Number(a.mayRefuse)))
      R.excludeErrors(part, paths, true);
    const stops = screened.flatMap(({ paths }) => paths.map(({ stop }) => stop));
    return new Set(stops.filter((stop) => stop instanceof P.Thrown).map(errorKey));
  });

/** Whether `transform` runs its callback once on each item, in JavaScript's order. Otherwise it refuses all writes. */
const isDirect = (seq: V.Seq): boolean => R.hasOrder(seq) && !seq.parts.some(V.isRows);

const errorKey = ({ why, place }: P.Thrown): string => `${JSON.stringify(place?.node.loc)} ${why}`;

/** `map` and `filter`. For rows, `change` runs again whenever a row is read, so what it reads is pinned. */
export const transform = (seq: V.Seq, change: Change, kind: 'map' | 'filter' | 'both'): V.Seq => {
  const positionOf = R.positionsIn(seq);
  const run = (item: V.Held, where: R.Where): V.Held | typeof V.dropped => change(item, positionOf(where));
  const excluded = isDirect(seq) ? new Set() : screen(seq, run);
  const changed = (part: V.Part): readonly V.Part[] => {
    if (!V.isRows(part)) {
      const value = run(part.value, { part });
      return value === V.dropped ? [] : [{ value }];
    }
    const at = (key: T.Term): V.Held | typeof V.dropped => {
      const { place } = P.here;
      try {
        // The first run has made the demands.
        const [result] = P.demanding(() => {
          const item = part.at(key);
          return item === V.dropped ? item : sealed(run(item, { part, key }), 0);
        });
        P.here.place = place;
        return result;
      } catch (stop) {
        // The path's condition rules out the exceptions of the first run. That does not hold for a refusal, which may
        // come from the circumstances of this run, such as the depth of the stack.
        throw stop instanceof P.Thrown && excluded.has(errorKey(stop)) ? new P.Impossible() : stop;
      }
    };
    return [
      { ...part, at, span: kind === 'map' ? part.span : undefined, type: kind === 'filter' ? part.type : undefined },
    ];
  };
  return new V.Seq(seq.parts.flatMap(changed), seq.isOrdered);
};

/** The positions of `seq` from `from` on, in any order. Each remembers its item. */
export const positionsFrom = (seq: V.Seq, from: T.Term): V.Seq => {
  const { parts } = seq;
  const positionOf = R.positionsIn(seq);
  const at = (item: V.Held, where: R.Where): V.Held | typeof V.dropped => {
    const position = V.termOf(V.force(positionOf(where)));
    // An inner loop may start at this position, or at the next.
    for (const start of [position, T.add(position, T.ONE)]) P.note(T.le(T.ZERO, start));
    return P.branch(T.le(from, position)) ? new V.Position(position, parts, seq, item) : V.dropped;
  };
  const positions = parts.flatMap((part): readonly V.Part[] => {
    if (!V.isRows(part)) {
      const value = at(part.value, { part });
      return value === V.dropped ? [] : [{ value }];
    }
    const rowAt = (key: T.Term): V.Held | typeof V.dropped => {
      const item = part.at(key);
      return item === V.dropped ? item : at(item, { part, key });
    };
    return [{ member: part.member, except: part.except, at: rowAt }];
  });
  return new V.Seq(positions, false);
};

const contains = (seq: V.Seq, value: V.Value): T.Term =>
  T.not(R.holdsForAll(seq, (item) => T.not(sameValue(item, value))));

const isRepeated = (parts: readonly V.Part[], index: number): T.Term => {
  const part = parts[index] as V.Part;
  return V.isRows(part)
    ? P.refuse('a loop over a Set of any size is not supported')
    : contains(new V.Seq(parts.slice(0, index)), V.force(part.value));
};

/** A set holds -0 as 0. */
const withoutMinusZero = (part: V.Part): V.Part =>
  !V.isRows(part) && Object.is(V.force(part.value), -0) ? { value: 0 } : part;

/** The items of an array, a set or an iterator, as a new array. */
export const listOf = (seq: V.Seq): V.Seq => {
  const { parts, isOrdered } = P.read(seq);
  if (seq.kind === 'set')
    return new V.Seq(parts.filter((_, i) => !P.branch(isRepeated(parts, i))).map(withoutMinusZero), isOrdered);
  if (seq.kind === 'iterator' && seq.isUsed) P.refuse('an iterator is used twice');
  if (seq.kind === 'iterator') P.write(seq).isUsed = true;
  return new V.Seq(parts, isOrdered);
};

const sizeOfSet = (set: V.Seq): T.Term => {
  const { parts } = set;
  if (!parts.some(V.isRows)) return T.add(...parts.map((_, i) => T.ite(isRepeated(parts, i), T.ZERO, T.ONE)));
  const isSameItem = (a: R.Where, b: R.Where): T.Term =>
    a.part === b.part ? T.eq(a.key ?? T.ZERO, b.key ?? T.ZERO) : T.FALSE;
  const areDistinct = R.holdsForAll(set, (a, first) =>
    R.holdsForAll(new V.Seq(parts.slice(parts.indexOf(first.part))), (b, second) =>
      T.or(isSameItem(first, second), T.not(sameValue(a, b))),
    ),
  );
  const length = R.lengthOf(parts);
  return P.branch(areDistinct) ? length : T.max(T.ONE, T.sub(length, T.add(T.ONE, P.anyCount())));
};

const replaceParts = (seq: V.Seq, parts: readonly V.Part[], isOrdered = seq.isOrdered): V.Seq =>
  Object.assign(P.write(seq), { parts: [...parts], isOrdered, order: undefined });

/** The parts of `seq` with `value` at the position `at`, which must exist. Rows keep their keys. */
const partsWith = (seq: V.Seq, at: T.Term, value: V.Value): readonly V.Part[] => {
  const { parts } = R.withPositions(seq);
  return parts.map((part, i) => {
    const offset = T.sub(at, R.lengthOf(parts.slice(0, i)));
    if (!V.isRows(part)) return P.branch(T.eq(offset, T.ZERO)) ? { value } : part;
    if (!P.branch(T.inSpan(T.ZERO, offset, R.lengthOf([part])))) return part;
    const changed = T.add((part.span as V.Span).from, offset);
    const rowAt: V.Rows['at'] = (key) => (P.branch(T.eq(key, changed)) ? value : part.at(key));
    return { ...part, at: rowAt, type: undefined, singles: [...(part.singles ?? []), value] };
  });
};

/** `seq[at] = value`. */
export const assignItem = (seq: V.Seq, at: T.Term, value: V.Value): void => {
  const length = R.lengthOf(P.write(seq).parts);
  if (P.branch(T.inSpan(T.ZERO, at, length))) replaceParts(seq, partsWith(seq, at, value), true);
  else if (P.branch(T.eq(at, length))) replaceParts(seq, [...seq.parts, { value }]);
  else P.refuse('an assignment outside an array is not supported');
};

/** What `splice` leaves, and what it removes. */
const spliced = (seq: V.Seq, args: readonly V.Value[]): readonly [rest: V.Seq, removed: V.Seq] => {
  const [start, count, ...items] = args;
  const placed = R.withPositions(seq);
  const length = R.lengthOf(placed.parts);
  const clamped = (term: T.Term, max: T.Term): T.Term =>
    P.branch(T.lt(term, T.ZERO)) ? T.ZERO : P.branch(T.le(term, max)) ? term : max;
  const given = V.wholeTerm(start, 'a position');
  const from = clamped(P.branch(T.lt(given, T.ZERO)) ? T.add(length, given) : given, length);
  const to = args.length < 2 ? length : T.add(from, clamped(V.wholeTerm(count, 'a count'), T.sub(length, from)));
  const piece = (a: T.Term, b: T.Term): V.Seq => (a === b ? V.array([]) : slice(placed, V.number(a), V.number(b)));
  return [R.joined([piece(T.ZERO, from), V.array(items), piece(to, length)]), piece(from, to)];
};

const splice = (seq: V.Seq, ...args: V.Value[]): V.Seq => {
  const [rest, removed] = spliced(P.write(seq), args);
  replaceParts(seq, rest.parts, rest.isOrdered);
  return removed;
};

export const setMember = (set: V.Seq, name: string): V.Value => {
  if (name === 'size') return V.number(sizeOfSet(P.read(set)));
  if (name === 'has') return V.method((value) => V.boolean(contains(P.read(set), value)));
  if (name === 'add') return V.method((value) => replaceParts(set, [...set.parts, { value }]));
  return P.refuse(`the member "${name}" of a Set is not supported`);
};

/** Whether a sorted copy has a known order. JavaScript may or may not compare a given pair, so no pair may fail. */
const isOrderedAfterSort = (seq: V.Seq, compare: V.Value): boolean => {
  if (compare !== undefined && !(compare instanceof V.Fn)) P.refuse(`${V.describe(compare)} is not a function`);
  const check = (isFine: boolean, why: string): T.Term => (isFine ? T.TRUE : P.refuse(why));
  const isNumber = (value: V.Value): boolean => ['number', 'fraction'].includes(V.typeOf(value));
  R.holdsForAll(seq, (a) =>
    compare === undefined
      ? check(V.typeOf(a) !== 'object' && V.typeOf(a) !== 'function', 'objects cannot be sorted without a comparison')
      : R.holdsForAll(seq, (b) => check(isNumber(V.invoke(compare, [a, b])), 'a comparison must give a number')),
  );
  return isShort(seq);
};

const isShort = ({ parts }: V.Seq): boolean => parts.length <= 1 && !parts.some(V.isRows);

type Method = (seq: V.Seq, ...args: V.Value[]) => V.Held;

/** Calls a callback of a method of `seq`. JavaScript would visit other items if it changed the array. */
const asking = (seq: V.Seq, fn: V.Value): ((...args: V.Held[]) => V.Value) => {
  const { parts } = seq;
  if (!(fn instanceof V.Fn)) P.refuse(`${V.describe(fn)} is not a function`);
  return (...args) => {
    const result = V.invoke(fn, [...args, seq]);
    return seq.parts === parts ? result : P.refuse('an array is changed during a loop over it');
  };
};

/** `transform` with a callback. For rows, the array may change later, unless the callback reads it and so pins it. */
const transformWith = (
  seq: V.Seq,
  fn: V.Value,
  kind: 'map' | 'filter' | 'both',
  use: (result: V.Value, item: V.Held) => V.Held | typeof V.dropped,
): V.Seq => {
  const checked = asking(seq, fn);
  const ask = isDirect(seq) ? checked : (...args: V.Held[]): V.Value => V.invoke(fn, [...args, seq]);
  return transform(seq, (item, position) => use(ask(item, position), item), kind);
};

/** The first item for which `fn` gives `wanted`. */
const search = (
  seq: V.Seq,
  fn: V.Value,
  wanted: boolean,
  result: (item: V.Held, position: V.Lazy) => V.Held,
): Exit | undefined => {
  const ask = asking(seq, fn);
  const positionOf = R.positionsIn(seq);
  return exitIn(
    fold(seq, [], (item, _, where) =>
      V.test(ask(item, positionOf(where))) === wanted ? { exit: result(item, positionOf(where)) } : goOn,
    ),
  );
};

const reduce: Method = (seq, fn, ...initial) => {
  const ask = asking(seq, fn);
  const [first, rest] =
    initial.length > 0 ? [initial[0], seq] : (uncons(seq) ?? P.fail('reduce of an empty array needs an initial value'));
  const positionOf = R.positionsIn(rest);
  const shifted = (where: R.Where): V.Lazy =>
    new V.Lazy(() => arithmetic('+', V.force(positionOf(where)), initial.length > 0 ? 0 : 1));
  return (
    fold(rest, [V.force(first)], (item, [total], where) => ({ totals: [ask(total, item, shifted(where))] })) as Next
  ).totals[0];
};

/** Whether `concat` and `flatMap` take the items of `value`. An object that is not data may be an array too. */
const isFlattened = (value: V.Value): value is V.Seq =>
  value instanceof V.Foreign ? P.refuse(`${V.describe(value)} cannot be appended`) : V.isArray(value);

const flatMap: Method = (seq, fn) => {
  if (!seq.parts.some(V.isRows)) {
    const mapped = transformWith(seq, fn, 'map', (result) =>
      isFlattened(result) ? listOf(result) : V.array([result]),
    );
    const flat = R.joined(mapped.parts.map((part) => (part as { readonly value: V.Seq }).value));
    return new V.Seq(flat.parts, flat.isOrdered && seq.isOrdered);
  }
  return transformWith(seq, fn, 'both', (result) => {
    if (!isFlattened(result)) return result;
    const [only] = P.read(result).parts;
    if (!isShort(result)) P.refuse('over a collection of any size, flatMap may give at most one item for each');
    return only === undefined || V.isRows(only) ? V.dropped : only.value;
  });
};

const oneArgument = (name: string, args: readonly V.Value[]): V.Value =>
  args.length === 1 ? args[0] : P.refuse(`"${name}" is supported only with one argument`);

const sizeAfter = (seq: V.Seq): V.Value => V.number(R.lengthOf(seq.parts));

const reversed = ({ parts, isOrdered }: V.Seq): readonly [readonly V.Part[], boolean] => [
  parts.toReversed(),
  isOrdered && !parts.some(V.isRows),
];

const methods = new Map<string, Method>(
  Object.entries({
    every: (seq, fn) => search(seq, fn, false, () => false) === undefined,
    some: (seq, fn) => search(seq, fn, true, () => true) !== undefined,
    find: (seq, fn) => search(seq, fn, true, (item) => item)?.exit,
    findIndex: (seq, fn) => search(seq, fn, true, (_, position) => position)?.exit ?? -1,
    indexOf: (seq, ...args) => {
      const value = oneArgument('indexOf', args);
      return (
        search(
          seq,
          new V.Fn(([item]) => V.boolean(same(V.force(item), value)), 'native'),
          true,
          (_, position) => position,
        )?.exit ?? -1
      );
    },
    includes: (seq, ...args) => V.boolean(contains(seq, oneArgument('includes', args))),
    forEach: (seq, fn) => {
      const ask = asking(seq, fn);
      const positionOf = R.positionsIn(seq);
      fold(seq, [], (item, _, where) => {
        ask(item, positionOf(where));
        return goOn;
      });
      return undefined;
    },
    map: (seq, fn) => transformWith(seq, fn, 'map', (result) => result),
    filter: (seq, fn) => transformWith(seq, fn, 'filter', (result, item) => (V.test(result) ? item : V.dropped)),
    entries: (seq) => {
      // The iterator would see later changes of the array.
      seq.isPinned = true;
      const { parts, isOrdered } = transform(seq, (item, position) => V.array([position, item]), 'map');
      return new V.Seq(parts, isOrdered, 'iterator');
    },
    with: (seq, index, value) => {
      const [given, length] = [V.wholeTerm(index, 'a position'), R.lengthOf(seq.parts)];
      const at = P.branch(T.lt(given, T.ZERO)) ? T.add(length, given) : given;
      if (!P.branch(T.inSpan(T.ZERO, at, length))) P.fail('a position is out of range');
      return new V.Seq(partsWith(seq, at, value));
    },
    flatMap,
    reduce,
    at: (seq, index) => {
      const term = V.wholeTerm(index, 'a position');
      return itemAt(seq, P.branch(T.lt(term, T.ZERO)) ? V.number(T.add(R.lengthOf(seq.parts), term)) : index);
    },
    slice: (seq, from, to) => slice(seq, from, to),
    concat: (seq, ...others) =>
      R.joined([seq, ...others.map((other) => (isFlattened(other) ? P.read(other) : V.array([other])))]),
    join: (seq, separator) => {
      R.holdsForAll(seq, (item) => T.bool(toText(item) !== undefined));
      const items = seq.parts.map((part) => (V.isRows(part) ? part : V.force(part.value)));
      const isConstant = seq.isOrdered && items.every((item) => typeof item === 'string' || typeof item === 'number');
      const mark = separator === undefined ? ',' : toText(separator);
      return isConstant && typeof mark === 'string' ? items.join(mark) : anyText();
    },
    toSorted: (seq, compare) => new V.Seq(seq.parts, isOrderedAfterSort(seq, compare)),
    sort: (seq, compare) => replaceParts(seq, seq.parts, isOrderedAfterSort(seq, compare)),
    toReversed: (seq) => new V.Seq(...reversed(seq)),
    reverse: (seq) => replaceParts(seq, ...reversed(seq)),
    push: (seq, ...values) => sizeAfter(replaceParts(seq, [...seq.parts, ...V.array(values).parts])),
    unshift: (seq, ...values) => sizeAfter(replaceParts(seq, [...V.array(values).parts, ...seq.parts])),
    splice,
    toSpliced: (seq, ...args) => spliced(seq, args)[0],
    pop: (seq) => itemAt(splice(seq, -1), 0),
    shift: (seq) => {
      const [first, rest = seq] = uncons(P.write(seq)) ?? [];
      replaceParts(seq, rest.parts);
      return first;
    },
  } satisfies Record<string, Method>),
);

export const arrayMember = (seq: V.Seq, name: string): V.Value => {
  if (name === 'length') return sizeAfter(P.read(seq));
  const run = methods.get(name) ?? P.refuse(`the member "${name}" of an array is not supported`);
  return V.method((...args) => V.force(run(P.read(seq), ...args)));
};

const consumers = new Set(['every', 'some', 'find', 'forEach', 'reduce']);

/** `map` or `filter` of an iterator. JavaScript runs the callback later, if at all, so it must not fail or write. */
const lazyTransform = (items: V.Seq, name: string, fn: V.Value): V.Seq =>
  P.refusingThrows('in the callback of an iterator', () => {
    const { parts } = (methods.get(name) as Method)(new V.Seq(items.parts, false), fn) as V.Seq;
    return new V.Seq(parts, isShort(items), 'iterator');
  });

export const iteratorMember = (iterator: V.Seq, name: string): V.Value => {
  if (!iterator.hasHelpers)
    P.refuse(`the iterator of a PersistentMap has no member "${name}": spread it into an array first`);
  if (name === 'toArray') return V.method(() => listOf(iterator));
  if (name !== 'map' && name !== 'filter' && !consumers.has(name))
    P.refuse(`the member "${name}" of an iterator is not supported: spread it into an array first`);
  return V.method((fn, ...more) => {
    if (!(fn instanceof V.Fn)) P.refuse(`${V.describe(fn)} is not a function`);
    // Unlike that of an array, the callback does not get the collection.
    const callback = new V.Fn((args) => V.invoke(fn, args.slice(0, -1)), 'native');
    if (!consumers.has(name)) return lazyTransform(listOf(iterator), name, callback);
    return V.force((methods.get(name) as Method)(listOf(iterator), callback, ...more));
  });
};
