/**
 * What the value of an `:ok` event means. Jepsen's clients often return the invocation's value unchanged, so a
 * completion may be an echo, a result, or the value that a write chose during its call.
 */
import { TextError } from '../../platform/text/text-error.js';
import { type Edn, ednText } from './edn.js';
import type { RecordedOperation } from './history.js';
import { askingOps, type Result, type Value } from './value.js';

/** A completed call with the values of its two events, without their keys. */
export interface Completion {
  readonly index: number;
  readonly asked: Edn;
  readonly told: Edn;
}

/** As in Knossos, these take the completion's value if they were called with nil. */
const choosingOps: ReadonlySet<string> = new Set(['write', 'enqueue', 'put', 'set']);

/** Their result may equal their argument, and a bare acknowledgment would read as "the key was absent". */
const neverEchoing: ReadonlySet<string> = new Set(['swap']);

/** Reads the completions of one history. */
export class Completions {
  /** For each operation, the calls whose completions equal their arguments, by index. */
  readonly #echoes = new Map<string, number[]>();
  /** The operations that have returned another value of their argument's kind, so that they report results. */
  readonly #reporting = new Set(neverEchoing);
  /** The calls that had no value, and completed with one. */
  readonly #valueless: number[] = [];
  /** What each of the `choosingOps` has returned for a value, apart from echoes. An example is `:ok`. */
  readonly #acknowledgments = new Map<string, Set<Result>>();

  /** The operation with its answer. */
  answered(
    operation: RecordedOperation,
    { index, asked, told }: Completion,
    time: number,
    result: Value,
  ): RecordedOperation {
    const { client, call, calledAt, line } = operation;
    const { op } = call;
    if (asked.tag === 'nil' && told.tag !== 'nil' && choosingOps.has(op)) this.#valueless.push(index);
    // Knossos copies a read's result into its invocation, so that value is no argument.
    else if (asked.tag !== 'nil' && !askingOps.has(op)) {
      const isEcho = ednText(asked) === ednText(told);
      if (!isEcho && choosingOps.has(op)) this.#acknowledgments.getOrInsertComputed(op, () => new Set()).add(result);
      if (isEcho) this.#echoes.getOrInsertComputed(op, () => []).push(index);
      // The pair of a `cas` is never a result, and the model refuses a completion with another pair.
      else if (asked.tag === told.tag && !('items' in asked)) this.#reporting.add(op);
    }
    return { client, call, calledAt, answer: { time, result }, line };
  }

  /**
   * Gives each call without a value that of its completion, and returns the names of these operations. If `write 1` has
   * returned `:ok`, then a `write nil` that returns `:ok` has written nil.
   */
  #choose(operations: (RecordedOperation | undefined)[]): Set<string> {
    const choosing = new Set<string>();
    for (const index of this.#valueless) {
      const { client, call, calledAt, answer, line } = operations[index] as RecordedOperation;
      if (answer === undefined || this.#acknowledgments.get(call.op)?.has(answer.result) === true) continue;
      choosing.add(call.op);
      const chosen = { ...call, args: [answer.result as Value] };
      operations[index] = { client, call: chosen, calledAt, answer: { time: answer.time, result: null }, line };
    }
    return choosing;
  }

  /**
   * Turns the echoes into acknowledgments. That is decided once per operation: if `add 1` has ever returned 2, then
   * an `add 1` that returns 1 reports a count too. Throws a `TextError`.
   */
  settle(operations: (RecordedOperation | undefined)[]): void {
    for (const [op, indices] of this.#echoes)
      for (const index of this.#reporting.has(op) ? [] : indices) {
        const { client, call, calledAt, answer, line } = operations[index] as RecordedOperation;
        operations[index] = { client, call, calledAt, answer: answer && { time: answer.time, result: null }, line };
      }
    const choosing = this.#choose(operations);
    const unknown = operations.find(
      (one) =>
        one !== undefined &&
        one.answer === undefined &&
        choosing.has(one.call.op) &&
        (one.call.args[0] ?? null) === null,
    );
    if (unknown !== undefined)
      throw new TextError(
        unknown.line,
        `this ${unknown.call.op} has no value and no :ok, although others get their values on completion; put the value into the invocation`,
      );
  }
}
