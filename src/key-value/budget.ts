/**
 * The budget of a request: the bytes that it creates, copies and reads in the store (docs/nodes.md). The charges
 * decide what a log executes to, so changing one needs a protocol version.
 */
import { equalBytes } from '../spec/bytes.js';
import { partOf } from './byte-range.js';
import { type Command, numberBytesMax, rangeIn, textOfKey, type WriteOutcome } from './commands.js';
import { copiedBytesMax, roomFor } from './growing.js';

/** The budget of one request. It holds the longest value of any store. */
export const requestBudgetBytes = 32 * 2 ** 20;

/**
 * The rules of a budget. Under `touched`, a command pays for the bytes that it touches, and a request for one copy of
 * each value that it edits. Under `whole`, with which older logs execute, almost any command ends a run of edits.
 */
export type Charges = 'touched' | 'whole';

/** The `append` and `overwrite` commands on one value. They share one copy of it, which has `roomBytes`. */
interface Run {
  roomBytes: number;
  /** The `writer` for `withPiece`. Absent while someone else may hold the current value. */
  writer: object | undefined;
}

/**
 * A growing value is copied again after each eighth, nine times its length in all. At this share, that is charged about
 * twice its length, which is what Redis copies when it doubles a string.
 */
const regrowthShare = 1 / 4;

/**
 * The first edit of a value copies it for a rollback, where Redis edits in place. The size of the store bounds these
 * copies, unlike new bytes, so only this share of them counts toward the limit. They still must not block a node.
 */
const firstCopyShare = 1 / 4;

const isDigitOrMinus = (byte: number): boolean => byte === 0x2d || (byte >= 0x30 && byte <= 0x39);

/** Parsing stops at the first byte that is no digit, and a short number is free. */
const parsedBytesOf = (value: Uint8Array | undefined): number =>
  value !== undefined && value.length > numberBytesMax && value.subarray(0, numberBytesMax).every(isDigitOrMinus)
    ? value.length
    : 0;

/** Whether the command removes `value`, or stores one that it carries. A sum only ever replaces a short value. */
const replaces = (command: Command, value: Uint8Array): boolean => {
  if (command.tag === 'set' || command.tag === 'setWithTtl') return command.when !== 'absent';
  if (command.tag === 'compareAndSet') return command.old !== null && equalBytes(command.old, value);
  return command.tag === 'delete';
};

/** Counts the work of one request. It is charged before the work is done. */
export class Budget {
  readonly limitBytes: number;
  readonly charges: Charges;
  /** The work so far, which also ends batches and steps. */
  spentBytes = 0;
  /** The part of `spentBytes` that does not count toward the limit. */
  #waivedBytes = 0;
  /** A lower limit bounds the work of a whole batch, so it waives nothing. */
  #waives: boolean;
  readonly #undoesCommands: boolean;
  #runs: Map<string, Run> | undefined;

  /**
   * Before the protocol version that has budgets, the limit is `Infinity`. `undoesCommands` says that the quota may
   * refuse a single command after it has executed, and not only all commands together.
   */
  constructor(limitBytes = requestBudgetBytes, charges: Charges = 'touched', undoesCommands = false) {
    this.limitBytes = limitBytes;
    this.charges = charges;
    this.#waives = limitBytes >= requestBudgetBytes;
    this.#undoesCommands = undoesCommands;
  }

  get isExceeded(): boolean {
    return this.spentBytes - this.#waivedBytes > this.limitBytes;
  }

  /** Returns whether the request may go on. */
  spend(bytes: number): boolean {
    this.spentBytes += bytes;
    return !this.isExceeded;
  }

  /** A budget for one transaction, with what is left of this one and none of its runs. Pass it to `include` later. */
  part(): Budget {
    const leftBytes = this.limitBytes - this.spentBytes + this.#waivedBytes;
    const part = new Budget(Math.min(requestBudgetBytes, leftBytes), this.charges);
    part.#waives = this.#waives;
    return part;
  }

  /** Spends what `part` has spent, and returns whether the request may go on. */
  include(part: Budget): boolean {
    this.#waivedBytes += part.#waivedBytes;
    return this.spend(part.spentBytes);
  }

  /**
   * Charges a command whose key has `value` and has not expired, and returns whether it may execute. The bytes that the
   * command itself carries are free, because the size of a message bounds them.
   */
  charge(command: Command, key: string, value: Uint8Array | undefined, valueBytesMax: number): boolean {
    if (command.tag === 'length' || command.tag === 'ttl') return true;
    const isWhole = this.charges === 'whole';
    if (command.tag === 'append' || command.tag === 'overwrite') {
      const length = value?.length ?? 0;
      const at = command.tag === 'append' ? length : command.at;
      const after = Math.max(length, at + command.value.length);
      if (after > valueBytesMax || (command.tag === 'overwrite' && command.value.length === 0)) return true;
      if (isWhole) return this.#chargeWholeEdit(key, length, at, after);
      if (value === undefined) this.endRun(key);
      return this.#chargeEdit(key, length, at, after);
    }
    if (this.#runs !== undefined && (isWhole || value === undefined || replaces(command, value))) this.endRun(key);
    if (command.tag === 'increment') {
      const parsedBytes = parsedBytesOf(value);
      return parsedBytes === 0 || this.spend(parsedBytes);
    }
    if (command.tag !== 'get') return true;
    return this.spend(value === undefined ? 0 : partOf(value, isWhole ? undefined : rangeIn(command)).length);
  }

  /** The `writer` for `withPiece`, after `charge`. While there is one, a later edit may change the value in place. */
  writerOf(key: string): object | undefined {
    return this.#runs?.get(key)?.writer;
  }

  /** Call it before the key's current value is handed to anyone who keeps it. An append leaves those bytes alone. */
  share(key: string): void {
    const run = this.#runs?.get(key);
    if (run !== undefined) run.writer = undefined;
  }

  /** Call it when the key gets another value. */
  endRun(key: string): void {
    this.#runs?.delete(key);
  }

  /** Call it at a state that may be restored, and after restoring one. */
  endRuns(): void {
    this.#runs = undefined;
  }

  /** Charges an edit at the offset `at`, which takes a value from `length` bytes to `after`. */
  #chargeEdit(key: string, length: number, at: number, after: number): boolean {
    const run = this.#runs?.get(key);
    if (run === undefined) {
      if (this.#waives) this.#waivedBytes += Math.floor(roomFor(length) * (1 - firstCopyShare));
      return this.#chargeCopy(key, after);
    }
    // A short value is copied for each edit, which costs less than the rest of the command.
    const changesBytes = at < length && length > copiedBytesMax;
    // Only a command that lengthens the value can exceed the quota, and it must then leave the old bytes intact.
    if (changesBytes && (run.writer === undefined || (after > length && this.#undoesCommands)))
      return this.#chargeCopy(key, after);
    if (after <= run.roomBytes) return true;
    const roomBytes = roomFor(after);
    const addedBytes = roomBytes - run.roomBytes;
    run.roomBytes = roomBytes;
    return this.spend(after > copiedBytesMax ? Math.max(addedBytes, Math.ceil(roomBytes * regrowthShare)) : addedBytes);
  }

  #chargeWholeEdit(key: string, length: number, at: number, after: number): boolean {
    if (after <= copiedBytesMax) return this.spend(after);
    const fits = after <= (this.#runs?.get(key)?.roomBytes ?? 0);
    return (fits && (at >= length || after === length)) || this.#chargeCopy(key, after);
  }

  /** Starts a run. No buffer has its writer yet, so the earlier versions of the value stay intact. */
  #chargeCopy(key: string, length: number): boolean {
    const run: Run = { roomBytes: roomFor(length), writer: {} };
    this.#runs ??= new Map();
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
