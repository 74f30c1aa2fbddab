/**
 * A linearizability monitor for an object whose spec is nondeterministic. For each part it keeps every state that the
 * part may be in, so an implementation names no linearization points. All values are immutable and canonical, which
 * lets the model checker keep them in its states.
 */
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { showValue, toPlain } from '../values/index.js';
import { type AtomicObject, isInRange, type PartRange, singleCalls } from './object.js';

/** One explanation of a part's history so far. The keys of both records are those of open calls. */
interface Possibility<S> {
  readonly state: S;
  /** The result of each call that has changed the state. */
  readonly effects: Readonly<Record<string, string>>;
  /**
   * The results that each other call may have had without changing the state. Keeping them as a set, instead of one
   * possibility each, keeps concurrent reads from multiplying the possibilities.
   */
  readonly observed: Readonly<Record<string, readonly string[]>>;
}

interface Part<S, C> {
  readonly open: Readonly<Record<string, C>>;
  readonly possible: readonly Possibility<S>[];
}

/** The start of a single call, or its return with the result as a canonical text. */
interface CallEvent<C> {
  readonly key: string;
  readonly call: C;
  readonly result: string | null;
}

/** What a monitor knows of a history. */
export interface MonitorState<S = unknown, C = unknown> {
  readonly open: PersistentMap<string, C>;
  readonly parts: PersistentMap<number | string, Part<S, C>>;
  /** The starts and returns of all calls on ranges, in order. */
  readonly ranges: readonly CallEvent<C>[];
  /** The evidence of the first return that no order of the calls explains; `null` while there is none. */
  readonly broken: Readonly<Record<string, string>> | null;
}

/** A pure monitor. A `key` identifies one call, such as its sender and ID. */
export interface Monitor<S, C, R> {
  readonly init: MonitorState<S, C>;
  /** A call begins. A key that is already open is a retransmission, and changes nothing. */
  called(state: MonitorState<S, C>, key: string, call: C): MonitorState<S, C>;
  /** A call ends. A key that is not open breaks the history. */
  returned(state: MonitorState<S, C>, key: string, result: R): MonitorState<S, C>;
}

const byKey = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => (a < b ? -1 : 1);

/** Equal values have equal texts, whatever the order of their fields. */
export const canonicalText = (value: unknown): string =>
  JSON.stringify(toPlain(value), (_, item: unknown) =>
    typeof item === 'object' && item !== null && !Array.isArray(item)
      ? Object.fromEntries(Object.entries(item).sort(byKey))
      : item,
  );

const sorted = <V>(record: Readonly<Record<string, V>>): Readonly<Record<string, V>> =>
  Object.fromEntries(Object.entries(record).sort(byKey));

const without = <V>(record: Readonly<Record<string, V>>, key: string): Readonly<Record<string, V>> => {
  const { [key]: _, ...others } = record;
  return others;
};

const distinct = <S>(possible: readonly Possibility<S>[]): readonly Possibility<S>[] =>
  possible.length < 2
    ? possible
    : [...new Map(possible.map((one) => [canonicalText(one), one]))].sort(byKey).map(([, one]) => one);

/** Every possibility that the open calls and the object's own steps can lead to. */
const closure = <S, C, R>(
  object: AtomicObject<string, S, C, R>,
  { open, possible }: Part<S, C>,
): readonly Possibility<S>[] => {
  const found = new Map<string, Possibility<S>>();
  const queue = [...possible];
  for (const { state, effects, observed: earlier } of queue) {
    const text = canonicalText(state);
    const observed: Record<string, readonly string[]> = {};
    const changes: { readonly key: string; readonly next: S; readonly result: string }[] = [];
    for (const [key, call] of Object.entries(open)) {
      if (key in effects) continue;
      const results = new Set(earlier[key]);
      for (const [next, result] of object.outcomes(state, call)) {
        if (next === state || canonicalText(next) === text) results.add(canonicalText(result));
        else changes.push({ key, next, result: canonicalText(result) });
      }
      observed[key] = [...results].sort();
    }
    const name = text + JSON.stringify([effects, observed]);
    if (found.has(name)) continue;
    found.set(name, { state, effects, observed });
    for (const next of object.happens?.(state) ?? []) queue.push({ state: next, effects, observed });
    for (const { key, next, result } of changes)
      queue.push({ state: next, effects: sorted({ ...effects, [key]: result }), observed: without(observed, key) });
  }
  return [...found.values()];
};

const opened = <S, C>({ open, possible }: Part<S, C>, key: string, call: C): Part<S, C> => ({
  open: sorted({ ...open, [key]: call }),
  possible,
});

/**
 * `part` after the call `key` returned `result`, a canonical text. It has no possibility left if none explains that.
 */
const closed = <S, C, R>(object: AtomicObject<string, S, C, R>, part: Part<S, C>, key: string, result: string) => {
  const possible = closure(object, part)
    .filter(({ effects, observed }) => effects[key] === result || observed[key]?.includes(result))
    .map(({ state, effects, observed }) => ({
      state,
      effects: without(effects, key),
      observed: without(observed, key),
    }));
  return { open: without(part.open, key), possible: distinct(possible) };
};

class ObjectMonitor<S, C, R> implements Monitor<S, C, R> {
  readonly init: MonitorState<S, C> = {
    open: PersistentMap.empty(),
    parts: PersistentMap.empty(),
    ranges: [],
    broken: null,
  };
  readonly #object: AtomicObject<string, S, C, R>;

  constructor(object: AtomicObject<string, S, C, R>) {
    this.#object = object;
  }

  called(m: MonitorState<S, C>, key: string, call: C): MonitorState<S, C> {
    if (m.broken !== null || m.open.has(key)) return m;
    let next: MonitorState<S, C> = { ...m, open: m.open.set(key, call) };
    for (const [i, single] of singleCalls(this.#object, call).entries())
      next = this.#applied(next, { key: `${key}/${i}`, call: single, result: null });
    return next;
  }

  returned(m: MonitorState<S, C>, key: string, result: R): MonitorState<S, C> {
    if (m.broken !== null) return m;
    const { batch, comparable } = this.#object;
    const call = m.open.get(key);
    const evidence = (): Readonly<Record<string, string>> => ({
      caller: key,
      call: call === undefined ? 'none is open' : showValue(call),
      result: showValue(result),
    });
    if (call === undefined) return { ...m, broken: evidence() };
    const calls = batch?.calls(call);
    const results = calls === undefined ? [result] : (batch?.results(call, result) ?? []);
    if (results.length !== (calls?.length ?? 1)) return { ...m, broken: evidence() };
    let next: MonitorState<S, C> = { ...m, open: m.open.delete(key) };
    for (const [i, single] of (calls ?? [call]).entries()) {
      const text = canonicalText(comparable?.(results[i] as R) ?? results[i]);
      next = this.#applied(next, { key: `${key}/${i}`, call: single, result: text });
      if (next.broken !== null) return { ...next, broken: { ...evidence(), ...next.broken } };
    }
    return next;
  }

  #applied(m: MonitorState<S, C>, event: CallEvent<C>): MonitorState<S, C> {
    const where = this.#object.partOf(event.call);
    const isRange = typeof where === 'object';
    // The first part of a range stands in for those that no call has used, so that the result is checked there too.
    const names = isRange
      ? new Set([where.from, ...[...m.parts.keys()].filter((name) => isInRange(where, name))])
      : [where];
    let { parts } = m;
    for (const name of names) {
      const before = m.parts.get(name) ?? this.#firstUsed(m, name);
      const after = this.#after(before, event);
      if (after.possible.length === 0) {
        const states = new Set(closure(this.#object, before).map(({ state }) => showValue(state)));
        return { ...m, broken: { part: String(name), states: [...states].join(' or ') } };
      }
      parts = parts.set(name, after);
    }
    return { ...m, parts, ranges: isRange ? [...m.ranges, event] : m.ranges };
  }

  /** A part that so far only calls on ranges have reached. */
  #firstUsed({ ranges }: MonitorState<S, C>, name: number | string): Part<S, C> {
    let part: Part<S, C> = { open: {}, possible: [{ state: this.#object.init, effects: {}, observed: {} }] };
    for (const event of ranges)
      if (isInRange(this.#object.partOf(event.call) as PartRange, name)) part = this.#after(part, event);
    return part;
  }

  #after(part: Part<S, C>, { key, call, result }: CallEvent<C>): Part<S, C> {
    return result === null ? opened(part, key, call) : closed(this.#object, part, key, result);
  }
}

/** Returns the monitor of `object`. */
export const monitorOf = <S, C, R>(object: AtomicObject<string, S, C, R>): Monitor<S, C, R> =>
  new ObjectMonitor(object);
