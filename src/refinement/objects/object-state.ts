/**
 * The state of all independent parts of an object, as one immutable value. Checks use it to run a system on top of the
 * object's spec instead of an implementation.
 */
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { equalValues } from '../values/index.js';
import { type AtomicObject, isInRange, type PartRange, singleCalls } from './object.js';

/** The state of a whole object. */
export interface ObjectState {
  /** The parts that calls have changed. */
  readonly parts: PersistentMap<number | string, { readonly state: unknown }>;
  /** The calls on ranges that have taken effect. They determine the state of the other parts. */
  readonly ranges: readonly { readonly call: unknown; readonly result: unknown }[];
}

/**
 * A call that has not returned. `results` has one entry for each call in a batch, or just one for any other call. An
 * entry is `null` until its call takes effect.
 */
export interface OpenCall {
  readonly call: unknown;
  readonly results: readonly ({ readonly result: unknown } | null)[];
}

/** An object before its first call. */
export const initialObject: ObjectState = { parts: PersistentMap.empty(), ranges: [] };

const endingWith = (object: AtomicObject, state: unknown, call: unknown, result: unknown) =>
  object.outcomes(state, call).find(([, other]) => equalValues(other, result));

const unusedPart = (object: AtomicObject, { ranges }: ObjectState, name: number | string): unknown =>
  ranges
    .filter(({ call }) => isInRange(object.partOf(call) as PartRange, name))
    .reduce((state, { call, result }) => endingWith(object, state, call, result)?.[0] ?? state, object.init);

const partAt = (object: AtomicObject, whole: ObjectState, name: number | string): unknown =>
  (whole.parts.get(name) ?? { state: unusedPart(object, whole, name) }).state;

/**
 * Sets the state of a part. If that is the state that it would have without an entry, the entry is removed, so that
 * each state of the object has only one representation.
 */
const withPart = (object: AtomicObject, whole: ObjectState, name: number | string, state: unknown): ObjectState => ({
  ...whole,
  parts: equalValues(state, unusedPart(object, whole, name))
    ? whole.parts.delete(name)
    : whole.parts.set(name, { state }),
});

/** A call on a range takes effect in all of its parts at once, which is one of the orders that the spec allows. */
const afterRange = (object: AtomicObject, whole: ObjectState, range: PartRange, call: unknown, result: unknown) => {
  const isKnown = equalValues(whole.ranges.at(-1), { call, result });
  let next: ObjectState = { ...whole, ranges: isKnown ? whole.ranges : [...whole.ranges, { call, result }] };
  for (const [name, { state }] of whole.parts) {
    if (!isInRange(range, name)) continue;
    const ending = endingWith(object, state, call, result);
    if (ending === undefined) return undefined;
    next = withPart(object, next, name, ending[0]);
  }
  return next;
};

const firstPartOf = (where: number | string | PartRange): number | string =>
  typeof where === 'object' ? where.from : where;

const outcomesOf = (object: AtomicObject, whole: ObjectState, call: unknown): (readonly [ObjectState, unknown])[] => {
  const where = object.partOf(call);
  const name = firstPartOf(where);
  const before = partAt(object, whole, name);
  return object.outcomes(before, call).flatMap(([state, result]) => {
    if (typeof where !== 'object') return [[state === before ? whole : withPart(object, whole, name, state), result]];
    const next = afterRange(object, whole, where, call, result);
    return next === undefined ? [] : [[next, result] as const];
  });
};

/** `call` before any of it has taken effect. */
export const openCall = (object: AtomicObject, call: unknown): OpenCall => ({
  call,
  results: singleCalls(object, call).map(() => null),
});

/** Every way in which one more single call of `open` can take effect, the usual one first. */
export const effectsOf = (
  object: AtomicObject,
  whole: ObjectState,
  { call, results }: OpenCall,
): readonly (readonly [ObjectState, OpenCall])[] =>
  singleCalls(object, call).flatMap((single, i) =>
    results[i] === null
      ? outcomesOf(object, whole, single).map(
          ([next, result]) => [next, { call, results: results.with(i, { result }) }] as const,
        )
      : [],
  );

/** The result of a call that has taken effect completely; otherwise `undefined`. */
export const resultOf = ({ batch }: AtomicObject, { call, results }: OpenCall): { result: unknown } | undefined => {
  if (results.includes(null)) return undefined;
  const singles = results.map((single) => single?.result);
  return { result: batch?.calls(call) === undefined ? singles[0] : batch.result(call, singles) };
};

/**
 * The states that the object can reach by one `happens` step. There are endlessly many parts, so only those take steps
 * that have an entry, or that one of the `open` calls can observe. The latter come last, because saved counterexamples
 * name a step by its index.
 */
export const spontaneousStates = (
  object: AtomicObject,
  whole: ObjectState,
  open: readonly OpenCall[] = [],
): readonly ObjectState[] => {
  if (object.happens === undefined) return [];
  const changed = [...whole.parts.keys()].sort((a, b) => (String(a) < String(b) ? -1 : 1));
  const observed = open
    .flatMap(({ call, results }) => singleCalls(object, call).filter((_, i) => results[i] === null))
    .map((single) => firstPartOf(object.partOf(single)));
  return [...new Set([...changed, ...observed])].flatMap((name) =>
    (object.happens?.(partAt(object, whole, name)) ?? []).map((next) => withPart(object, whole, name, next)),
  );
};
