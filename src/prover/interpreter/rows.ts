/** Reasoning about an arbitrary item of a collection of any size. */
import * as T from '../logic/terms.js';
import * as P from './paths.js';
import * as V from './values.js';

/** Which item of a sequence a callback is running on. */
export interface Where {
  readonly part: V.Part;
  /** The key of a row. A single item has none. */
  readonly key?: T.Term | undefined;
}

/** The variable that the next loop binds. */
export const nextKey = (): T.Term => T.variable(P.currentRun().depth);

export const isCounted = (rows: V.Rows, key: T.Term): T.Term =>
  T.and(...rows.except.map((other) => T.not(T.eq(key, other))));

/** The paths of `body` for an arbitrary item of `part`. */
export const forAnyItem = <A>(
  part: V.Part,
  body: (item: V.Held, where: Where) => A,
  options: Pick<P.ExploreOptions, 'binds' | 'writable'> = {},
): P.Path<A | typeof V.dropped>[] => {
  if (!V.isRows(part)) return P.explore(() => body(part.value, { part }), { binds: 1, ...options });
  const key = nextKey();
  const visit = (): A | typeof V.dropped => {
    const item = part.at(key);
    return item === V.dropped ? item : body(item, { part, key });
  };
  return P.explore(visit, { binds: 1, ...options, isKeyed: true, assumed: [part.member(key), isCounted(part, key)] });
};

/** Says that `claim`, a term about `nextKey()`, holds for each item of `part`. */
export const forEvery = (part: V.Part, claim: T.Term): T.Term => {
  if (!V.isRows(part)) return claim;
  return T.all(P.currentRun().depth, part.member(nextKey()), T.implies(isCounted(part, nextKey()), claim));
};

/** If `test` is an equation of the next loop's variable and a term from outside that loop: that term. */
const keyIn = (test: T.Term): T.Term | undefined => {
  if (test.op !== 'eq') return undefined;
  const [key, difference] = [nextKey(), T.arg(test, 0)];
  return [T.sub(key, difference), T.add(key, difference)].find(({ free }) => free < key.free);
};

/** A row that `amount` treats specially is added separately, so that the sums before and after a write share a term. */
const sumOfRows = (rows: V.Rows, amount: T.Term): T.Term => {
  const { depth } = P.currentRun();
  const key = amount.op === 'ite' ? keyIn(T.arg(amount, 0)) : undefined;
  if (key === undefined) return T.sum(depth, rows.member(nextKey()), amount);
  const [special, usual] = [T.arg(amount, 1), T.arg(amount, 2)];
  const correction = T.ite(rows.member(key), T.substitute(T.sub(special, usual), depth, key), T.ZERO);
  return T.add(sumOfRows(rows, usual), correction);
};

/** The sum of `amount`, a term about `nextKey()`, over the items of `part`. It must be 0 for a dropped row. */
export const sumOver = (part: V.Part, amount: T.Term): T.Term => {
  if (!V.isRows(part)) return amount;
  if (part.span && amount.op === 'int') return T.mul(amount, T.sub(part.span.to, part.span.from));
  const { depth } = P.currentRun();
  const excluded = part.except.map((key) => T.ite(part.member(key), T.substitute(amount, depth, key), T.ZERO));
  return T.sub(sumOfRows(part, amount), T.add(...excluded));
};

/** The largest of 0 and `amount` over the items of `part`. */
export const peakOver = (part: V.Part, amount: T.Term): T.Term => {
  if (!V.isRows(part)) return T.max(amount, T.ZERO);
  return T.peak(P.currentRun().depth, part.member(nextKey()), T.ite(isCounted(part, nextKey()), amount, T.ZERO));
};

export const isError = (stop: P.Stop | undefined): stop is P.Thrown | P.Refused =>
  stop instanceof P.Thrown || stop instanceof P.Refused;

/**
 * Goes on only if no item of `part` takes a path that ends in one of `errors`. The other side is refused, unless each
 * error is an exception and `isEager` says that JavaScript runs the callback on every item.
 */
export const excludeErrors = (part: V.Part, paths: readonly P.Path<unknown>[], isEager: boolean): void => {
  const errors = paths.map(({ stop }) => stop).filter(isError);
  const error = errors.find((one) => one instanceof P.Refused) ?? errors[0];
  if (error === undefined) return;
  const isFine = P.merge(paths, ({ stop }) => T.bool(!isError(stop)), T.TRUE);
  if (!P.branch(forEvery(part, isFine))) throw isEager ? error : new P.Refused(error.why, error.place);
};

/** Says that `claim` holds for each item. */
export const holdsForAll = (seq: V.Seq, claim: (item: V.Value, where: Where) => T.Term): T.Term =>
  T.and(
    ...seq.parts.map((part) => {
      const paths = forAnyItem(part, (item, where) => claim(V.force(item), where));
      excludeErrors(part, paths, false);
      return forEvery(
        part,
        P.merge(paths, ({ value }) => (value === V.dropped ? T.TRUE : (value ?? T.TRUE)), T.TRUE),
      );
    }),
  );

export const lengthOf = (parts: readonly V.Part[]): T.Term =>
  T.add(
    ...parts.map((part) => {
      if (!V.isRows(part) || part.span) return sumOver(part, T.ONE);
      const paths = forAnyItem(part, () => T.ONE);
      excludeErrors(part, paths, false);
      return sumOver(
        part,
        P.merge(paths, ({ value }) => (value === T.ONE ? T.ONE : T.ZERO), T.ZERO),
      );
    }),
  );

/** The row at `key`, which must exist on this path. */
export const rowAt = (rows: V.Rows, key: T.Term): V.Held => {
  const item = P.branch(T.and(rows.member(key), isCounted(rows, key))) ? rows.at(key) : V.dropped;
  return item === V.dropped ? P.impossible() : item;
};

const intervalLength = ([from, to]: readonly T.Term[]): T.Term =>
  T.max(T.ZERO, T.min(T.sub(to as T.Term, from as T.Term), T.int(T.rowsMax)));

/** Its arguments are the start, the end and the key. It is cut off, so that it is no larger than any collection. */
const intervalTable: T.Unknown = T.declare('Bool', {
  isInterval: true,
  length: intervalLength,
  fact: (member) => {
    const from = T.arg(member, 0);
    return T.iff(member, T.inSpan(from, T.arg(member, 2), T.add(from, intervalLength(member.args))));
  },
  value: (_, [from = 0n, to = 0n, key = 0n]) => from <= key && key < to,
  keys: (_, [from = 0n, to = 0n]) => Array.from({ length: Number(to - from) }, (_, i) => from + BigInt(i)),
});
intervalTable.tables = [undefined, undefined, intervalTable];

const longRange = 'a range may have more than 2^32 items';

/** Unless such a demand holds, two encodings of one claim may contradict each other. */
export const limitsRange = ({ why }: P.Demand): boolean => why === longRange;

/** One row for each of the positions `span`, which must not be reversed. */
export const interval = (span: V.Span, at: V.Rows['at']): V.Rows => {
  P.demand('exact', T.lt(T.sub(span.to, span.from), T.int(T.rowsMax)), longRange);
  return { member: (key) => T.app(intervalTable, [span.from, span.to, key]), at, except: [], span };
};

export const hasOrder = (seq: V.Seq): boolean => seq.isOrdered || P.here.isSearching;

/** Whether `parts` gives the position of each item. */
export const hasPositions = (seq: V.Seq): boolean =>
  hasOrder(seq) && seq.parts.every((part) => !V.isRows(part) || part.span !== undefined);

const partOfPosition = T.declare('Int');
const keyOfPosition = T.declare('Int');

/** Of the positions in a filtered or unordered array, the proof knows only that different items have different ones. */
const anyOrder = (): NonNullable<V.Seq['order']> =>
  P.chooser('position', 'Int', {
    range: T.rangeOf(0, T.rowsMax),
    fact: (position) => {
      const outer = position.args.slice(2).reduce((all, key) => T.app(pairing, [all, key]), T.int(position.fn.id));
      const inverse = (fn: T.Unknown): T.Term => T.app(fn, [position, outer]);
      return T.and(T.eq(inverse(partOfPosition), T.arg(position, 0)), T.eq(inverse(keyOfPosition), T.arg(position, 1)));
    },
    value: (world, [part = 0n, key = 0n]) =>
      BigInt(world.choose(2)) + 2n * (((key % 4096n) + 4096n) % 4096n) + 8192n * part,
  });

/** Combines the keys of the enclosing loops into one number, so that each turn of them may have its own order. */
const pairing = T.declare('Int');

/** Gives the position of an item. All loops over one array agree on it. */
export const positionsIn = (seq: V.Seq): ((where: Where) => V.Lazy) => {
  const { parts } = seq;
  if (hasPositions(seq))
    return ({ part, key }) =>
      new V.Lazy(() => {
        const offset = V.isRows(part) && part.span && key ? T.sub(key, part.span.from) : T.ZERO;
        return V.number(T.add(lengthOf(parts.slice(0, parts.indexOf(part))), offset));
      });
  const order = seq.order ?? anyOrder();
  // An older array outlives this path, so it must not keep one of the path's unknowns.
  if (seq.born >= P.currentRun().start) seq.order = order;
  return ({ part, key = T.ZERO }) => new V.Lazy(() => V.number(order(T.int(parts.indexOf(part)), key)));
};

/** An array of the same length that has positions. Of each item, the proof knows only that it is one of `seq`. */
export const withPositions = (seq: V.Seq): V.Seq => {
  if (hasPositions(seq)) return seq;
  const { parts } = seq;
  const length = lengthOf(parts);
  // The path then knows this, which the solver would otherwise have to derive from the sums.
  P.presume(T.inSpan(T.ZERO, length, T.int(T.rowsMax)), 'an array has more than 2^32 items');
  const partAt = P.chooser('part', 'Int');
  const keyAt = P.chooser('key', 'Int');
  const at = (position: T.Term): V.Held | typeof V.dropped => {
    const part = parts.find((_, i) => i === parts.length - 1 || P.branch(T.eq(partAt(position), T.int(i))));
    if (part === undefined || !V.isRows(part)) return part === undefined ? V.dropped : part.value;
    const key = keyAt(position);
    return P.branch(T.and(part.member(key), isCounted(part, key))) ? part.at(key) : V.dropped;
  };
  return new V.Seq([{ ...interval({ from: T.ZERO, to: length }, at), singles: V.singlesIn(parts) }]);
};

/** A new array with the items of several sequences. */
export const joined = (seqs: readonly V.Seq[]): V.Seq =>
  new V.Seq(
    // A part is told from the others by its identity, also if an array is spread twice.
    seqs.flatMap(({ parts }) => parts.map((part) => ({ ...part }))),
    seqs.every(({ isOrdered }) => isOrdered),
  );
