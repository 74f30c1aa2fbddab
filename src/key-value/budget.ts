/**
 * The budget of a request: the bytes that it creates, copies and reads in the store (docs/memory.md). The charges
 * decide what a log executes to, so changing one needs a protocol version.
 */
import { type Command, numberBytesMax, textOfKey, type WriteOutcome } from './commands.js';
import { copiedBytesMax, roomFor } from './growing.js';

/** The budget of one request. It holds the longest value of any store. */
export const requestBudgetBytes = 32 * 2 ** 20;

/** Consecutive `append` and `overwrite` commands on one long value. They pay for one copy with `roomBytes`. */
interface Run {
  roomBytes: number;
}

const isDigitOrMinus = (byte: number): boolean => byte === 0x2d || (byte >= 0x30 && byte <= 0x39);

/** Counts the work of one request. It is charged before the work is done. */
export class Budget {
  readonly limitBytes: number;
  spentBytes = 0;
  #runs: Map<string, Run> | undefined;

  /** Before the protocol version that has budgets, the limit is `Infinity`. */
  constructor(limitBytes = requestBudgetBytes) {
    this.limitBytes = limitBytes;
  }

  get isExceeded(): boolean {
    return this.spentBytes > this.limitBytes;
  }

  /** Returns whether the request may go on. */
  spend(bytes: number): boolean {
    this.spentBytes += bytes;
    return this.spentBytes <= this.limitBytes;
  }

  /**
   * Charges a command whose key has `value` and has not expired, and returns whether it may execute. The bytes that the
   * command itself carries are free, because the size of a message bounds them.
   */
  charge(command: Command, key: string, value: Uint8Array | undefined, valueBytesMax: number): boolean {
    const length = value?.length ?? 0;
    switch (command.tag) {
      case 'append':
        return this.#chargeEdit(key, length, length, command.value.length, valueBytesMax);
      case 'overwrite':
        return (
          command.value.length === 0 || this.#chargeEdit(key, length, command.at, command.value.length, valueBytesMax)
        );
      case 'length':
      case 'ttl':
        return true;
      case 'get':
        this.endRun(key);
        return this.spend(length);
      case 'increment':
        this.endRun(key);
        // Parsing stops at the first byte that is no digit.
        return (
          length <= numberBytesMax || !value?.subarray(0, numberBytesMax).every(isDigitOrMinus) || this.spend(length)
        );
      default:
        this.endRun(key);
        return true;
    }
  }

  /** The `writer` for `withPiece`, after `charge`. */
  writerOf(key: string): object | undefined {
    return this.#runs?.get(key);
  }

  /** Call it before the key's current value is handed to anyone who keeps it. */
  endRun(key: string): void {
    this.#runs?.delete(key);
  }

  /** Call it at a state that may be restored, and after restoring one. */
  endRuns(): void {
    this.#runs = undefined;
  }

  #chargeEdit(key: string, length: number, at: number, pieceBytes: number, valueBytesMax: number): boolean {
    const after = Math.max(length, at + pieceBytes);
    if (after > valueBytesMax) return true;
    if (after <= copiedBytesMax) return this.spend(after);
    this.#runs ??= new Map();
    const run = this.#runs.get(key) ?? { roomBytes: 0 };
    if (after <= run.roomBytes && (at >= length || after === length)) return true;
    run.roomBytes = roomFor(after);
    this.#runs.set(key, run);
    return this.spend(run.roomBytes);
  }
}

/**
 * The positions of the commands, grouped by key. Commands on different keys commute, so a transaction can be tried one
 * key at a time, with the memory of one value. That is how an old log's transaction, which had no budget, executes.
 */
export const positionsByKey = (commands: readonly Command[]): Map<string, number[]> => {
  const groups = new Map<string, number[]>();
  for (const [position, command] of commands.entries()) {
    const key = textOfKey(command.key);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [position]);
    else group.push(position);
  }
  return groups;
};

/** The outcome of a transaction beyond its budget. Released clients cannot decode a new code, so it reuses one. */
export const overBudget: WriteOutcome = { tag: 'failed', error: 'OUT_OF_RANGE' };

type Tagged = { readonly tag: string };

const transactionTags: ReadonlySet<string> = new Set(['all', 'allIf', 'together', 'togetherIf', 'togetherCounted']);

/** Whether `command` exceeded its budget. Only a transaction can. */
export const isOverBudget = (command: Tagged, outcome: Tagged & { readonly error?: string }): boolean =>
  outcome.tag === 'failed' && outcome.error === 'OUT_OF_RANGE' && transactionTags.has(command.tag);

/** The fields of a client library's error for such a transaction. */
export const overBudgetError = {
  error: 'OUT_OF_RANGE',
  overBudget: true,
  message: `OVER_BUDGET: the transaction would create, copy or read more than ${requestBudgetBytes / 2 ** 20} MiB, so nothing was executed; split it into smaller ones`,
} as const;
