/**
 * A linearizability monitor for an object whose spec is nondeterministic. An object consists of independent parts, such
 * as registers. The monitor tracks every state that each part may be in, so an implementation need not declare
 * linearization points. All values are immutable and canonical, which lets the model checker keep them in its states.
 */
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { showValue } from '../values/index.js';
import { type AtomicObject, isInRange, type PartRange, singleCalls } from './object.js';
import { type CallEvent, canonicalText, type Part, partAfter, statesOf } from './possibilities.js';

/** What a monitor knows of a history. */
export interface MonitorState<S = unknown, C = unknown> {
  readonly open: PersistentMap<string, C>;
  readonly parts: PersistentMap<number | string, Part<S, C>>;
  /** The starts and returns of all calls on ranges, in order. */
  readonly ranges: readonly CallEvent<C>[];
  /** The evidence of the first return that no order of the calls explains; `null` while there is none. */
  readonly broken: Readonly<Record<string, string>> | null;
  /** Set if `broken` only means that the search for an order ran out of its budget. */
  readonly isUndecided?: true;
}

/** A pure monitor. A `key` identifies one call, such as its sender and ID. */
export interface Monitor<S, C, R> {
  readonly init: MonitorState<S, C>;
  /** Records the start of a call. If a call with this key is still pending, this is a retransmission and is ignored. */
  called(state: MonitorState<S, C>, key: string, call: C): MonitorState<S, C>;
  /** Records the return of a call. Sets `broken` if no call with this key is pending, or no order explains `result`. */
  returned(state: MonitorState<S, C>, key: string, result: R): MonitorState<S, C>;
}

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
    // Parts that no call has used yet have no entry. Always include the first part of a range, so that the result is
    // checked even if the whole range is unused.
    const names = isRange
      ? new Set([where.from, ...[...m.parts.keys()].filter((name) => isInRange(where, name))])
      : [where];
    let { parts } = m;
    for (const name of names) {
      const before = m.parts.get(name) ?? this.#firstUsed(m, name);
      const after = partAfter(this.#object, before, event);
      if (after.possible.length === 0) {
        if (after.pruned !== undefined) {
          const openCalls = String(Object.keys(before.open).length);
          return { ...m, broken: { part: String(name), openCalls }, isUndecided: true };
        }
        const states = new Set(statesOf(this.#object, before).map((state) => showValue(state)));
        return { ...m, broken: { part: String(name), states: [...states].join(' or ') } };
      }
      parts = parts.set(name, after);
    }
    return { ...m, parts, ranges: isRange ? [...m.ranges, event] : m.ranges };
  }

  /** The state of a part that only range calls have affected so far. */
  #firstUsed({ ranges }: MonitorState<S, C>, name: number | string): Part<S, C> {
    let part: Part<S, C> = { open: {}, possible: [{ state: this.#object.init, effects: {}, observed: {} }] };
    for (const event of ranges)
      if (isInRange(this.#object.partOf(event.call) as PartRange, name)) part = partAfter(this.#object, part, event);
    return part;
  }
}

/** Returns the monitor of `object`. */
export const monitorOf = <S, C, R>(object: AtomicObject<string, S, C, R>): Monitor<S, C, R> =>
  new ObjectMonitor(object);
