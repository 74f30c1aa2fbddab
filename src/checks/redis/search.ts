/**
 * Searches for an order of some connections' commands in which the model gives every reply (Wing and Gong, 1993). The
 * order must respect real time, and unlike in the general linearizability checker, also each connection's pipeline.
 *
 * In key order, a command that may be overtaken is first detached: it leaves its pipeline with a copy of the
 * connection's settings, and then holds up only the later commands on its keys.
 */
import { firstUnordered, type Operation, type Outcome, outcomeOf } from './history.js';
import { type KeyOrdered, mayBeOvertaken, orderedKeys } from './key-order.js';
import { execute, skip } from './model/dispatch.js';
import { type Expected, matches } from './model/expected.js';
import { Context, initialState, noTransaction, type Session, type Setting, type State } from './model/state.js';

/** A verdict. `compared` counts the replies that matched the model's. `reordered`: explained only in key order. */
export type SearchResult =
  | { readonly tag: 'explained' | 'reordered' | 'out of budget'; readonly compared: number }
  | { readonly tag: 'wrong'; readonly evidence: Readonly<Record<string, unknown>> };

interface Step extends Operation {
  readonly connection: number;
  readonly outcome: Outcome | 'unordered';
  /** A logical time. This command must be ordered before every command that was sent later than that. */
  readonly due: number;
}

/** A point of the search. `state` has a session for each connection, and then one for each of `detached`. */
interface Point {
  readonly state: State;
  /** Each connection's next command. */
  readonly positions: readonly number[];
  /** In the order in which they were sent. */
  readonly detached: readonly { readonly step: Step; readonly keys: readonly string[] }[];
}

const attemptsMax = 50_000;

const stepsOf = (operations: readonly Operation[], connection: number, { isSharded }: Setting): readonly Step[] => {
  const unordered = firstUnordered(operations, isSharded);
  let due = Infinity;
  const backwards = operations.toReversed().map((operation): Step => {
    const outcome = operation === unordered ? 'unordered' : outcomeOf(operation);
    if (outcome === 'answered') due = operation.answered;
    return { ...operation, connection, outcome, due };
  });
  return backwards.reverse();
};

const shown = (value: unknown): string =>
  JSON.stringify(value, (_, part) =>
    typeof part === 'string' && part.length > 120 ? `${part.slice(0, 90)}...${part.slice(-20)}` : (part?.is ?? part),
  );

const lineOf = ({ connection, words, reply }: Step): string =>
  `    connection ${connection}: ${shown(words)} -> ${shown(reply)}`;

const textOf = ({ keys, sessions }: State): string =>
  JSON.stringify([[...keys].sort(), sessions.map((one) => ({ ...one, queue: one.queue?.length, sent: 0 }))]);

const past = (positions: readonly number[], { connection }: Step): readonly number[] =>
  positions.with(connection, (positions[connection] ?? 0) + 1);

class Search {
  readonly #steps: readonly (readonly Step[])[];
  readonly #setting: Setting;
  readonly #keyOrdered: KeyOrdered | undefined;
  readonly #order: Step[] = [];
  /** Memoizes the states from which the search failed, keyed by the commands that were left. */
  readonly #deadEnds = new Map<string, Set<string>>();
  #deepest: { order: readonly Step[]; step: Step; state: State; expected: Expected } | undefined;
  #attempts = 0;

  constructor(connections: readonly (readonly Operation[])[], setting: Setting, keyOrdered?: KeyOrdered) {
    this.#steps = connections.map((operations, i) => stepsOf(operations, i, setting));
    this.#keyOrdered = keyOrdered;
    this.#setting = setting;
  }

  run(): SearchResult {
    const first = { state: initialState(this.#steps.length), positions: this.#steps.map(() => 0), detached: [] };
    if (this.#extends(first) || this.#deepest === undefined) {
      const compared = this.#order.filter(({ outcome }) => outcome === 'answered').length;
      return { tag: this.#attempts > attemptsMax ? 'out of budget' : 'explained', compared };
    }
    const { order, step, state, expected } = this.#deepest;
    const picture = [
      '  The longest order that the model allows ends with:',
      ...order.slice(-10).map(lineOf),
      `  The keys are then ${shown([...state.keys])}, and this reply is wrong:`,
      lineOf(step),
      `  The model gives ${shown(expected)}`,
    ];
    return { tag: 'wrong', evidence: { command: step.words[0], picture } };
  }

  #extends(point: Point): boolean {
    const { state, positions, detached } = point;
    const heads = this.#steps.flatMap((steps, i) => steps[positions[i] ?? 0] ?? []);
    const open = [...detached.map(({ step }) => step), ...heads];
    const due = Math.min(...open.map((step) => step.due));
    if (due === Infinity || this.#attempts > attemptsMax) return true;
    const free = heads.find((step) => step.sent < due && this.#mayDetach(state, step));
    if (free !== undefined) return this.#extends(this.#detach(point, free));
    const place = [...positions, ...detached.map(({ step }) => step.sent)].join();
    if (this.#deadEnds.get(place)?.has(textOf(state))) return false;
    for (const step of open.filter(({ sent }) => sent < due).sort((a, b) => a.due - b.due || 0))
      if (step.outcome === 'unordered' || (!this.#isHeldUp(point, step) && this.#extendsBy(point, step))) return true;
    this.#deadEnds.set(place, (this.#deadEnds.get(place) ?? new Set<string>()).add(textOf(state)));
    return false;
  }

  #mayDetach({ sessions }: State, step: Step): boolean {
    if (!this.#keyOrdered?.connections.has(step.connection) || step.outcome === 'unordered') return false;
    return mayBeOvertaken(step, sessions[step.connection] as Session);
  }

  #keysOf({ sessions }: State, step: Step): readonly string[] {
    return this.#keyOrdered ? orderedKeys(step, sessions[step.connection] as Session, this.#keyOrdered) : [];
  }

  #detach({ state, positions, detached }: Point, step: Step): Point {
    const session = state.sessions[step.connection] as Session;
    const outside = { ...session, ...noTransaction };
    // EXEC takes the transaction and the watched keys with it.
    const [kept, taken] = session.queue === undefined ? [session, outside] : [outside, session];
    const at = detached.filter((other) => other.step.sent < step.sent).length;
    const sessions = state.sessions.with(step.connection, kept).toSpliced(positions.length + at, 0, taken);
    return {
      state: { ...state, sessions },
      positions: past(positions, step),
      detached: detached.toSpliced(at, 0, { step, keys: this.#keysOf(state, step) }),
    };
  }

  /** Whether an earlier command of the connection has yet to execute on one of the keys. */
  #isHeldUp({ state, detached }: Point, step: Step): boolean {
    const own = detached.find((one) => one.step === step)?.keys ?? this.#keysOf(state, step);
    return detached.some(
      ({ step: { connection, sent }, keys }) =>
        connection === step.connection && sent < step.sent && keys.some((key) => own.includes(key)),
    );
  }

  /** Tries `step` with every sequence of the model's choices. */
  #extendsBy({ state, positions, detached }: Point, step: Step): boolean {
    const at = detached.findIndex((one) => one.step === step);
    const session = at < 0 ? step.connection : positions.length + at;
    const pointOf = ({ keys, sessions }: State): Point =>
      at < 0
        ? { state: { keys, sessions }, positions: past(positions, step), detached }
        : { state: { keys, sessions: sessions.toSpliced(session, 1) }, positions, detached: detached.toSpliced(at, 1) };
    for (const choices: boolean[] = []; ; choices.splice(choices.lastIndexOf(false), Infinity, true)) {
      const after = this.#attempt(state, session, step, choices);
      if (after !== undefined) {
        this.#order.push(step);
        if (this.#extends(pointOf(after))) return true;
        this.#order.pop();
      }
      if (!choices.includes(false)) return false;
    }
  }

  /**
   * Applies `step`, and returns the next state, or `undefined` if the reply does not match. The model's
   * nondeterministic choices come from `choices`, which is extended with `false` as needed.
   */
  #attempt(state: State, session: number, step: Step, choices: boolean[]): State | undefined {
    this.#attempts++;
    let used = 0;
    const choose = (): boolean => {
      if (used === choices.length) choices.push(false);
      return choices[used++] === true;
    };
    const context = new Context(state, session, this.#setting, step.dateMs, choose);
    if (step.outcome === 'refused' || (step.outcome === 'unknown' && choose())) {
      skip(context, step.words);
      return context.state;
    }
    const expected = execute(context, step.words);
    if (step.outcome === 'unknown' || matches(step.reply ?? '', expected)) return context.state;
    if (this.#order.length > (this.#deepest?.order.length ?? -1))
      this.#deepest = { order: [...this.#order], step, state, expected };
    return undefined;
  }
}

/** Checks the commands of connections whose keys no other client writes. */
export const explain = (
  connections: readonly (readonly Operation[])[],
  setting: Setting,
  keyOrdered?: KeyOrdered,
): SearchResult => {
  // This search is much smaller, and any order that it finds is also valid in key order.
  const strict = new Search(connections, setting).run();
  if (strict.tag !== 'wrong' || !keyOrdered?.connections.size) return strict;
  const relaxed = new Search(connections, setting, keyOrdered).run();
  return relaxed.tag === 'explained' ? { ...relaxed, tag: 'reordered' } : relaxed;
};
