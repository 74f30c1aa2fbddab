/**
 * Searches for linearizations of the calls on one part of an object. A "possibility" is the outcome of one order that
 * explains the results so far. Their number is exponential in the open (pending) calls, and a call stays open forever
 * if its node crashes.
 *
 * Beyond a limit, the search's "width", only the simplest possibilities are kept. Any one of them suffices to accept a
 * history, but a history is rejected only after an exhaustive search.
 */
import { toPlain } from '../values/index.js';
import type { AtomicObject } from './object.js';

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

/** The open calls of a part, and the explanations of its history. */
export interface Part<S, C> {
  readonly open: Readonly<Record<string, C>>;
  readonly possible: readonly Possibility<S>[];
  /** Present if `possible` is incomplete: the part when it was last complete, and the events since then. */
  readonly pruned?: { readonly from: Part<S, C>; readonly events: readonly CallEvent<C>[] };
}

/** The start of a single call, or its return with the result as a canonical text. */
export interface CallEvent<C> {
  readonly key: string;
  readonly call: C;
  readonly result: string | null;
}

/**
 * The number of possibilities that the search visits when a call returns. If none explains the result, the search is
 * repeated with each of `retryWidths`.
 */
const usualWidth = 128;
const retryWidths = [1024, Infinity];

/** After an incomplete search, only this fraction of the width is kept, so that the next search has room to grow. */
const keptShare = 1 / 32;

/** With more open calls than this, a search of limited width tries the effect of only one of several equal calls. */
const fewCalls = 6;

/** The limit on (call, state) attempts in the search for an order that explains one returned result. */
const triesMax = 100_000;

/** What a call can do in a state: the results that leave the state alone, and the other outcomes. */
interface Outcomes<S> {
  readonly observed: readonly string[];
  readonly changes: readonly { readonly next: S; readonly result: string }[];
}

const byKey = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => (a < b ? -1 : 1);

/** Equal values have equal texts, whatever the order of their fields, if their maps are of the same class. */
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

const byEffects = <S>(a: Possibility<S>, b: Possibility<S>): number =>
  Object.keys(a.effects).length - Object.keys(b.effects).length;

class Search<S, C, R> {
  readonly #object: AtomicObject<string, S, C, R>;
  readonly #texts = new Map<unknown, string>();
  readonly #outcomes = new Map<string, Map<string, Outcomes<S>>>();
  #tries = 0;

  constructor(object: AtomicObject<string, S, C, R>) {
    this.#object = object;
  }

  /** `part` after `event`. If `event` is a return that no visited possibility explains, `possible` is empty. */
  after(part: Part<S, C>, event: CallEvent<C>, width: number): Part<S, C> {
    const { key, call, result } = event;
    const pruned = { from: part.pruned?.from ?? part, events: [...(part.pruned?.events ?? []), event] };
    if (result === null)
      return { open: sorted({ ...part.open, [key]: call }), possible: part.possible, ...(part.pruned && { pruned }) };
    const { found, isComplete } = this.closure(part, key, width);
    const possible = distinct(
      found
        .filter(({ effects, observed }) => effects[key] === result || observed[key]?.includes(result))
        .map(({ state, effects, observed }) => ({
          state,
          effects: without(effects, key),
          observed: without(observed, key),
        })),
    );
    const open = without(part.open, key);
    if (isComplete) return { open, possible, ...(part.pruned && { pruned }) };
    // An open call that has had no effect yet can still have it later, so keep the possibilities with the fewest
    // effects.
    return { open, possible: possible.toSorted(byEffects).slice(0, width * keptShare), pruned };
  }

  /** The possibilities that the open calls and the object's own steps lead to, breadth first. */
  closure(
    { open, possible }: Part<S, C>,
    returning: string,
    width: number,
  ): { readonly found: readonly Possibility<S>[]; readonly isComplete: boolean } {
    const found = new Map<string, Possibility<S>>();
    const queue = possible.toSorted(byEffects);
    const calls = Object.entries(open);
    const skipsEqualCalls = calls.length > fewCalls && width < Infinity;
    let isComplete = true;
    const visit = ({ state, effects, observed: earlier }: Possibility<S>): void => {
      this.#tries += calls.length;
      const tried = new Set<Outcomes<S>>();
      const observed: Record<string, readonly string[]> = {};
      const changes: { readonly key: string; readonly next: S; readonly result: string }[] = [];
      for (const [key, call] of calls) {
        if (key in effects) continue;
        const outcomes = this.#outcomesOf(state, call);
        observed[key] = [...new Set([...(earlier[key] ?? []), ...outcomes.observed])].sort();
        if (skipsEqualCalls && key !== returning && tried.has(outcomes)) isComplete &&= outcomes.changes.length === 0;
        else for (const change of outcomes.changes) changes.push({ key, ...change });
        if (key !== returning) tried.add(outcomes);
      }
      const name = this.#textOf(state) + JSON.stringify([effects, observed]);
      if (found.has(name)) return;
      found.set(name, { state, effects, observed });
      for (const next of this.#object.happens?.(state) ?? []) queue.push({ state: next, effects, observed });
      for (const { key, next, result } of changes) {
        const changed = {
          state: next,
          effects: sorted({ ...effects, [key]: result }),
          observed: without(observed, key),
        };
        // The effect of the returning call is the likeliest explanation, so the width must not cut it off.
        if (key === returning) visit(changed);
        else queue.push(changed);
      }
    };
    for (const possibility of queue) {
      if (found.size >= width || this.#tries >= triesMax) return { found: [...found.values()], isComplete: false };
      visit(possibility);
    }
    return { found: [...found.values()], isComplete };
  }

  /**
   * The outcomes of `call` in `state`. They are cached by value, so `closure` can recognize equal calls by identity.
   */
  #outcomesOf(state: S, call: C): Outcomes<S> {
    const text = this.#textOf(state);
    const byCall = this.#outcomes.get(text) ?? new Map<string, Outcomes<S>>();
    const known = byCall.get(this.#textOf(call));
    if (known !== undefined) return known;
    const all = this.#object.outcomes(state, call).map(([next, result]) => ({ next, result: this.#textOf(result) }));
    const outcomes = {
      observed: all.filter(({ next }) => this.#textOf(next) === text).map(({ result }) => result),
      changes: all.filter(({ next }) => this.#textOf(next) !== text),
    };
    this.#outcomes.set(text, byCall.set(this.#textOf(call), outcomes));
    return outcomes;
  }

  #textOf(value: unknown): string {
    const text = this.#texts.get(value) ?? canonicalText(value);
    this.#texts.set(value, text);
    return text;
  }
}

/**
 * `part` after `event`. If the result's `possible` is empty, no order of the calls was found. That is a violation,
 * unless `pruned` is set, which means that the search ran out of its budget.
 */
export const partAfter = <S, C, R>(
  object: AtomicObject<string, S, C, R>,
  part: Part<S, C>,
  event: CallEvent<C>,
): Part<S, C> => {
  const search = new Search(object);
  let next = search.after(part, event, usualWidth);
  for (const width of retryWidths) {
    if (next.possible.length > 0 || next.pruned === undefined) break;
    next = next.pruned.events.reduce((before, one) => search.after(before, one, width), next.pruned.from);
  }
  return next;
};

/** States that `part` may be in, for a report. */
export const statesOf = <S, C, R>(object: AtomicObject<string, S, C, R>, part: Part<S, C>): readonly S[] =>
  new Search(object).closure(part, '', usualWidth).found.map(({ state }) => state);
