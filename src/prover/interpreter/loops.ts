/**
 * Loops over a collection of any size. The body runs once, on an arbitrary row. Its exits give a quantifier, and what
 * it adds to a number gives a sum. A loop that builds other values needs an invariant, which a `LoopRule` supplies.
 */
import { evaluate } from '../logic/evaluate.js';
import * as T from '../logic/terms.js';
import * as P from './paths.js';
import { forAnyItem, forEvery, hasOrder, nextKey, peakOver, rowAt, sumOver, type Where } from './rows.js';
import * as V from './values.js';

/** The loop goes on, with these values of its variables. */
export interface Next {
  readonly totals: readonly V.Value[];
}

/** The loop ends early. */
export interface Exit {
  readonly exit: V.Held;
  readonly how?: 'return' | 'break';
  readonly where?: Where;
}

export type Step = (item: V.Held, totals: readonly V.Value[], where: Where) => Next | Exit;

/** The variables of a loop at the start of an arbitrary turn, about which the proof may assume an invariant. */
export interface LoopHead {
  /** `undefined` for a variable that the invariant does not cover. */
  readonly values: readonly (V.Held | undefined)[];
  /** Ends the path, and obliges the proof to show the invariant for the values after a turn. */
  close(values: readonly V.Value[]): never;
}

/** Obliges the proof to show an invariant for the initial values. Returns `undefined` if it has none for them. */
export type LoopRule = (initial: readonly V.Value[]) => LoopHead | undefined;

const rules = new WeakMap<object, LoopRule>();

/** Applies to the rest of this path, but not inside a loop over a collection of any size. */
export const useLoopRule = (rule: LoopRule): void => void rules.set(P.currentRun(), rule);

const notAdditive =
  'a loop over a collection of any size may only add to numbers, keep a maximum, leave early, or update the state or its fields';

/** A turn adds `amount` to a number, or raises or lowers it to the start plus or minus `amount`. */
interface Change {
  readonly how: 'add' | 'raise' | 'lower';
  readonly amount: T.Term;
}

interface Summary {
  readonly part: V.Part;
  /** Whether the loop goes on after each item. */
  readonly stays: T.Term;
  readonly exits: readonly P.Path<Exit>[];
  /** For each variable. */
  readonly changes: readonly Change[];
  readonly demands: readonly P.Demand[];
}

const standInFor = (index: number): T.Term => T.variable(P.currentRun().depth + 1 + index);
const noChange: Change = { how: 'add', amount: T.ZERO };

/** How one turn has changed the variable that had the value `standIn`. `mask` has the bits of all stand-ins. */
const changeOf = (start: V.Value, standIn: V.Value, after: V.Value, mask: number): Change => {
  if (Object.is(after, standIn)) return noChange;
  // Unlike `notAdditive`, this refuses only the collections that have such a row, which a lemma may exclude.
  if (Number.isNaN(after)) P.refuse('a sum may be NaN');
  if (!V.isWhole(standIn) || !V.isWhole(after) || V.isBigint(standIn) !== V.isBigint(after))
    return P.refuse(notAdditive);
  if (V.minusZeroOf(standIn) === T.FALSE) P.demand('exact', V.isNotMinusZero(after), 'a sum may be -0');
  const [before, term] = [V.termOf(standIn), V.termOf(after)];
  const amount = T.sub(term, before);
  if (!(amount.free & mask)) return { how: 'add', amount };
  const other = term.op === 'ite' ? term.args.slice(1).find((side) => !(side.free & mask)) : undefined;
  const isResultOf = (keep: typeof T.max): boolean =>
    other !== undefined && [keep(before, other), keep(other, before)].includes(term);
  if (other !== undefined && isResultOf(T.max)) return { how: 'raise', amount: T.sub(other, V.termOf(start)) };
  if (other !== undefined && isResultOf(T.min)) return { how: 'lower', amount: T.sub(V.termOf(start), other) };
  return P.refuse(notAdditive);
};

type Turn = Exit | { readonly changes: readonly Change[] } | typeof V.dropped;

const changesIn = ({ value }: P.Path<Turn>): readonly Change[] | undefined =>
  value === V.dropped ? [] : value && 'changes' in value ? value.changes : undefined;

/** What `step` does for all items of `part`. Returns `undefined` if a turn needs more than a `Change` can say. */
const summarize = (
  part: V.Part,
  totals: readonly V.Value[],
  step: Step,
  writable: readonly P.Holder[],
): Summary | undefined => {
  const mask = totals.reduce<number>((bits, _, i) => bits | standInFor(i).free, 0);
  const standIns = totals.map((total, i) =>
    V.isWhole(total)
      ? new V.Sym(V.isBigint(total) ? 'bigint' : 'number', standInFor(i), T.bool(V.minusZeroOf(total) !== T.FALSE))
      : total,
  );
  const turn = (item: V.Held, where: Where): Turn => {
    const result = step(item, standIns, where);
    if (!('totals' in result)) return result;
    return { changes: result.totals.map((after, i) => changeOf(totals[i], standIns[i], after, mask)) };
  };
  const [paths, demands] = P.demanding(() => forAnyItem(part, turn, { binds: 1 + totals.length, writable }));
  const refusal = paths.map(({ stop }) => stop).find((stop) => stop instanceof P.Refused);
  const needsMore = ({ conditions, stop }: P.Path<Turn>): boolean =>
    conditions.some(({ free }) => free & mask) || (stop instanceof P.Refused && stop.why === notAdditive);
  const kinds = totals.map((_, i) => new Set(paths.flatMap((path) => kindOf(changesIn(path)?.[i]))));
  if (paths.some(needsMore) || kinds.some(({ size }) => size > 1)) return undefined;
  // A refusal may come from the summary itself, so running the step again would not reproduce it.
  const isSupported = P.merge(paths, ({ stop }) => T.bool(!(stop instanceof P.Refused)), T.TRUE);
  if (refusal !== undefined && !P.branch(forEvery(part, isSupported))) throw refusal;
  const goesOn = (path: P.Path<Turn>): boolean => changesIn(path) !== undefined || path.stop instanceof P.Refused;
  return {
    part,
    stays: forEvery(
      part,
      P.merge(paths, (path) => T.bool(goesOn(path)), T.TRUE),
    ),
    exits: paths.filter((path) => !goesOn(path) && !(path.stop instanceof P.Impossible)) as P.Path<Exit>[],
    changes: kinds.map(([how = 'add'], i) => ({
      how,
      amount: P.merge(paths, (path) => changesIn(path)?.[i]?.amount ?? T.ZERO, T.ZERO),
    })),
    demands,
  };
};

const kindOf = (change: Change | undefined): readonly Change['how'][] =>
  change === undefined || (change.how === 'add' && change.amount === T.ZERO) ? [] : [change.how];

/** A variable after the whole loop, and what holds for its value in any turn. */
interface Total {
  readonly after: T.Term;
  readonly isPartial: (value: T.Term) => T.Term;
}

const totalOf = (start: T.Term, summaries: readonly Summary[], index: number): Total | undefined => {
  const changes = summaries.map(({ part, changes }) => ({ part, ...(changes[index] as Change) }));
  const how = changes.flatMap(kindOf)[0];
  if (how === undefined) return undefined;
  const isWithin = (from: T.Term, value: T.Term, to: T.Term): T.Term => T.and(T.le(from, value), T.le(value, to));
  if (how !== 'add') {
    const peak = changes.map(({ part, amount }) => peakOver(part, amount)).reduce(T.max);
    const after = how === 'raise' ? T.add(start, peak) : T.sub(start, peak);
    return {
      after,
      isPartial: (value) => (how === 'raise' ? isWithin(start, value, after) : isWithin(after, value, start)),
    };
  }
  const sum = (weigh: (amount: T.Term) => T.Term): T.Term =>
    T.add(...changes.map(({ part, amount }) => sumOver(part, weigh(amount))));
  const after = T.add(
    start,
    sum((amount) => amount),
  );
  const rises = T.and(...changes.map(({ part, amount }) => forEvery(part, T.le(T.ZERO, amount))));
  const spread = sum((amount) => T.max(amount, T.neg(amount)));
  const isPartial = (value: T.Term): T.Term =>
    T.and(
      T.implies(rises, isWithin(start, value, after)),
      rises === T.TRUE ? rises : isWithin(T.sub(start, spread), value, T.add(start, spread)),
    );
  return { after, isPartial };
};

/** Passes on the demands of the turns, with the bounds of the partial results that they may mention. */
const passDemands = (
  summaries: readonly Summary[],
  start: readonly V.Value[],
  totals: readonly (Total | undefined)[],
): void => {
  for (const { demands, changes } of summaries)
    for (const demand of demands) {
      const known = start.map((value, i) => {
        const standIn = standInFor(i);
        if (!V.isWhole(value) || !((demand.claim.free | demand.given.free) & standIn.free)) return T.TRUE;
        const { how, amount } = changes[i] as Change;
        const isPartial = totals[i]?.isPartial ?? ((term: T.Term): T.Term => T.eq(term, V.termOf(value)));
        return T.and(isPartial(standIn), how === 'add' ? isPartial(T.add(standIn, amount)) : T.TRUE);
      });
      P.here.demands.push({ ...demand, given: T.and(demand.given, ...known) });
    }
};

/** Runs the turn at which the loop ends early. In an unordered collection, that may be any turn that would. */
const exitOf = (seq: V.Seq, summaries: readonly Summary[], totals: readonly V.Value[], step: Step): Exit => {
  const exits = summaries.flatMap((summary) => summary.exits.map(({ value }) => value));
  const [first] = exits;
  const isConstant = (one: Exit | undefined): boolean =>
    one !== undefined &&
    V.isPlain(one.exit) &&
    !one.where &&
    one.how === first?.how &&
    Object.is(one.exit, first?.exit);
  if (first !== undefined && totals.length === 0 && exits.every(isConstant)) return first;
  const { part, stays } = summaries.find((summary, i) => {
    const later = T.and(...summaries.slice(i + 1).map((other) => other.stays));
    return later === T.TRUE || (!P.branch(summary.stays) && (P.branch(later) || P.branch(P.anyBoolean())));
  }) as Summary;
  const key = V.isRows(part) ? witness(stays, seq) : undefined;
  const item = V.isRows(part) ? part.at(key as T.Term) : part.value;
  const result = item === V.dropped ? { totals } : step(item, totals, { part, key });
  return 'totals' in result ? P.impossible() : result;
};

const witness = (stays: T.Term, seq: V.Seq): T.Term => P.witness(stays, seq.isOrdered);

/** Runs the loop over `parts`, whose items may be in any order. Returns `undefined` if it needs an invariant. */
const summarized = (
  seq: V.Seq,
  parts: readonly V.Part[],
  start: readonly V.Value[],
  step: Step,
  cells: readonly P.Holder[],
): Next | Exit | undefined => {
  const summaries = parts.map((part) => summarize(part, start, step, cells));
  if (!summaries.every((summary) => summary !== undefined)) return undefined;
  if (start.some((_, i) => new Set(summaries.flatMap(({ changes }) => kindOf(changes[i]))).size > 1)) return undefined;
  const totals = start.map((value, i) => (V.isWhole(value) ? totalOf(V.termOf(value), summaries, i) : undefined));
  passDemands(summaries, start, totals);
  const valued = (term: T.Term, i: number): V.Value =>
    V.isBigint(start[i]) ? V.bigint(term) : V.number(term, T.bool(V.minusZeroOf(start[i]) !== T.FALSE));
  // Adding 0 counts as no change, but it may flip the sign of a zero, as `t + 0` and `-(0 - t)` do. `changeOf` rules
  // that out only for a start that is never -0, so what is known about the sign of any other start no longer holds.
  const unchanged = (i: number): V.Value =>
    V.isInteger(start[i]) && V.minusZeroOf(start[i]) !== T.FALSE ? valued(V.termOf(start[i]), i) : start[i];
  if (P.branch(T.and(...summaries.map(({ stays }) => stays))))
    return { totals: totals.map((total, i) => (total ? valued(total.after, i) : unchanged(i))) };
  const partial = totals.map((total, i) => {
    if (total === undefined) return unchanged(i);
    const value = P.anyInteger();
    return P.branch(total.isPartial(value)) ? valued(value, i) : P.impossible();
  });
  return exitOf(seq, summaries, partial, step);
};

/** Runs one arbitrary turn from `head`. It may not change anything but the loop's variables. */
const turnFrom = (
  head: LoopHead,
  parts: readonly V.Part[],
  values: readonly V.Value[],
  step: Step,
  cells: readonly P.Holder[],
): Exit => {
  const run = P.currentRun();
  const { start, writable = [] } = run;
  const rule = rules.get(run) as LoopRule;
  const part = parts.find((_, i) => i === parts.length - 1 || P.branch(P.anyBoolean())) as V.Part;
  const key = V.isRows(part) ? P.anyInteger() : undefined;
  const item = V.isRows(part) ? rowAt(part, key as T.Term) : part.value;
  const since = ++P.here.clock;
  Object.assign(run, { start: since, writable: cells });
  rules.delete(run);
  const result = step(item, values, { part, key });
  Object.assign(run, { start, writable });
  rules.set(run, rule);
  if (!('totals' in result)) return result;
  for (const [i, after] of result.totals.entries()) {
    const before = values[i];
    const counts = V.isInteger(before) && V.isInteger(after) && V.minusZeroOf(after) === T.FALSE;
    if (head.values[i] !== undefined) V.seal(after, since);
    else if (!Object.is(after, before) && !(counts && T.isWithin(T.sub(V.termOf(after), V.termOf(before)), 0, 1)))
      P.refuse(notAdditive);
  }
  return head.close(result.totals);
};

/** The loop as an induction over its turns. A number that the invariant does not cover may count some of the turns. */
const inductive = (
  parts: readonly V.Part[],
  start: readonly V.Value[],
  step: Step,
  cells: readonly P.Holder[],
): Next | Exit => {
  const head = rules.get(P.currentRun())?.(start) ?? P.refuse(notAdditive);
  const values = start.map((value, i) => {
    // After the loop, the variable may still hold this object, or a part of it.
    if (head.values[i] !== undefined) V.seal(value, 0);
    if (head.values[i] !== undefined) return V.force(head.values[i]);
    return V.isInteger(value) ? arithmeticCount(value) : value;
  });
  return P.branch(P.anyBoolean()) ? turnFrom(head, parts, values, step, cells) : { totals: values };
};

const arithmeticCount = (start: V.Value): V.Value =>
  new V.Sym('number', T.add(V.termOf(start), P.anyCount()), V.minusZeroOf(start), { place: P.here.place });

/** The rows of `part` in `world`, one by one. */
export const rowsIn = (part: V.Part, world: T.World): readonly { readonly item: V.Held; readonly where: Where }[] => {
  if (!V.isRows(part)) return [{ item: part.value, where: { part } }];
  const { fn, args } = part.member(nextKey()) as T.Application;
  const except = part.except.map((key) => evaluate(key, world));
  const outer = args.slice(0, -1).map((key) => evaluate(key, world) as bigint);
  return world.keys(fn, outer).flatMap((code) => {
    const key = T.int(code);
    const item = except.includes(code) ? V.dropped : part.at(key);
    return item === V.dropped ? [] : [{ item, where: { part, key } }];
  });
};

const oneByOne = (rows: ReturnType<typeof rowsIn>, start: readonly V.Value[], step: Step): Next | Exit => {
  let result: Next | Exit = { totals: start };
  for (const { item, where } of rows) if ('totals' in result) result = step(item, result.totals, where);
  return result;
};

/** Runs `step` on each item. It changes the variables `cells`, whose first values are `start`. */
export const fold = (
  seq: V.Seq,
  start: readonly V.Value[],
  step: Step,
  cells: readonly P.Holder[] = [],
): Next | Exit => {
  const { world } = P.currentRun();
  let result: Next | Exit = { totals: start };
  for (const parts of hasOrder(seq) || seq.parts.length < 2 ? seq.parts.map((part) => [part]) : [seq.parts]) {
    if (!('totals' in result)) break;
    const { totals }: Next = result;
    const [only] = parts;
    const { place } = P.here;
    const direct: Next | Exit | undefined =
      parts.length === 1 && only && !V.isRows(only)
        ? step(only.value, totals, { part: only })
        : summarized(seq, parts, totals, step, cells);
    if (direct === undefined) P.here.place = place;
    if (direct === undefined && world !== undefined && !seq.isOrdered) world.choose(2);
    result =
      direct ??
      (world
        ? oneByOne(
            parts.flatMap((part) => rowsIn(part, world)),
            totals,
            step,
          )
        : inductive(parts, totals, step, cells));
  }
  return result;
};
