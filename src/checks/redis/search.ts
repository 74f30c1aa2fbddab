/**
 * Searches for an order of some connections' commands in which the model gives every reply (Wing and Gong, 1993). The
 * order must respect real time, and unlike in the general linearizability checker, also each connection's pipeline.
 */
import { firstUnordered, type Operation, type Outcome, outcomeOf } from './history.js';
import { execute, skip } from './model/dispatch.js';
import { type Expected, matches } from './model/expected.js';
import { Context, initialState, type Setting, type State } from './model/state.js';

/** The verdict of a search. `compared` counts the replies that matched the model's. */
export type SearchResult =
  | { readonly tag: 'explained' | 'out of budget'; readonly compared: number }
  | { readonly tag: 'wrong'; readonly evidence: Readonly<Record<string, unknown>> };

interface Step extends Operation {
  readonly connection: number;
  readonly outcome: Outcome | 'unordered';
  /** A logical time. This command must be ordered before every command that was sent later than that. */
  readonly due: number;
}

const attemptsMax = 50_000;

const stepsOf = (operations: readonly Operation[], connection: number, { isSharded }: Setting): readonly Step[] => {
  const unordered = firstUnordered(operations, isSharded);
  let due = Infinity;
  const backwards = operations.toReversed().map((operation): Step => {
    const outcome = operation === unordered ? 'unordered' : outcomeOf(operation, isSharded);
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

class Search {
  readonly #steps: readonly (readonly Step[])[];
  readonly #setting: Setting;
  readonly #positions: number[];
  readonly #order: Step[] = [];
  /** Memoizes the states from which the search failed, keyed by each connection's position in its commands. */
  readonly #deadEnds = new Map<string, Set<string>>();
  #deepest: { order: readonly Step[]; step: Step; state: State; expected: Expected } | undefined;
  #attempts = 0;

  constructor(connections: readonly (readonly Operation[])[], setting: Setting) {
    this.#steps = connections.map((operations, i) => stepsOf(operations, i, setting));
    this.#positions = connections.map(() => 0);
    this.#setting = setting;
  }

  run(): SearchResult {
    if (this.#extends(initialState(this.#steps.length)) || this.#deepest === undefined) {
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

  #extends(state: State): boolean {
    const heads = this.#steps.flatMap((steps, i) => steps[this.#positions[i] ?? 0] ?? []);
    const due = Math.min(...heads.map((step) => step.due));
    if (due === Infinity || this.#attempts > attemptsMax) return true;
    const place = this.#positions.join();
    if (this.#deadEnds.get(place)?.has(textOf(state))) return false;
    for (const step of heads.filter(({ sent }) => sent < due).sort((a, b) => a.due - b.due || 0))
      if (step.outcome === 'unordered' || this.#extendsBy(state, step)) return true;
    this.#deadEnds.set(place, (this.#deadEnds.get(place) ?? new Set<string>()).add(textOf(state)));
    return false;
  }

  /** Tries `step` with every sequence of the model's choices. */
  #extendsBy(state: State, step: Step): boolean {
    const position = this.#positions[step.connection] ?? 0;
    for (const choices: boolean[] = []; ; choices.splice(choices.lastIndexOf(false), Infinity, true)) {
      const after = this.#attempt(state, step, choices);
      if (after !== undefined) {
        this.#positions[step.connection] = position + 1;
        this.#order.push(step);
        if (this.#extends(after)) return true;
        this.#order.pop();
        this.#positions[step.connection] = position;
      }
      if (!choices.includes(false)) return false;
    }
  }

  /**
   * Applies `step`, and returns the next state, or `undefined` if the reply does not match. The model's
   * nondeterministic choices come from `choices`, which is extended with `false` as needed.
   */
  #attempt(state: State, step: Step, choices: boolean[]): State | undefined {
    this.#attempts++;
    let used = 0;
    const choose = (): boolean => {
      if (used === choices.length) choices.push(false);
      return choices[used++] === true;
    };
    const context = new Context(state, step.connection, this.#setting, step.dateMs, choose);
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
export const explain = (connections: readonly (readonly Operation[])[], setting: Setting): SearchResult =>
  new Search(connections, setting).run();
