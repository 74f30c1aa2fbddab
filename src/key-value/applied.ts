/**
 * The effect of a command on one key's value and TTL, as a pure function. IronRSM's key-value application and IronKV's
 * protocol and spec use it. IronKV's host code has its own implementation.
 */

import { equalBytes } from '../spec/bytes.js';
import { natMax } from '../spec/nat.js';
import { unreachable } from '../spec/prelude.js';
import type { Budget } from './budget.js';
import { partOf } from './byte-range.js';
import {
  type Command,
  type CommandError,
  numberBytesMax,
  type Outcome,
  type Read,
  rangeIn,
  textOfKey,
  type When,
} from './commands.js';
import { withPiece } from './growing.js';
import { decimalSum, integerSum } from './numbers.js';

/** A key's value (`undefined` if absent) and expiry time (`Infinity` without a TTL). Do not modify the bytes. */
export interface Held {
  readonly value: Uint8Array | undefined;
  readonly endsAtMs: number;
}

/** The key's entry after a command, with the command's outcome. */
export interface Applied extends Held {
  readonly outcome: Outcome;
}

/** The current time, which decides expiry, and the maximum length of a value. */
export interface Bounds {
  readonly timeMs: number;
  readonly valueBytesMax: number;
}

const decimal = /^(?:0|-?[1-9][0-9]*)$/;

const failed = ({ value, endsAtMs }: Held, error: CommandError): Applied => ({
  value,
  endsAtMs,
  outcome: { tag: 'failed', error },
});

const numbered = (value: Uint8Array, endsAtMs: number, number: number): Applied => ({
  value,
  endsAtMs,
  outcome: { tag: 'number', number },
});

/** The result of a conditional write: `after` if it took effect, otherwise `before`. */
const where = (took: boolean, before: Held, after: Held): Applied => ({
  value: took ? after.value : before.value,
  endsAtMs: took ? after.endsAtMs : before.endsAtMs,
  outcome: { tag: 'done', done: took },
});

const incremented = (held: Held, by: number): Applied => {
  // Reject a long value by its beginning if possible, because decoding copies it.
  const head = held.value !== undefined && held.value.length > numberBytesMax && held.value.subarray(0, numberBytesMax);
  if (head && !decimal.test(textOfKey(head))) return failed(held, 'NOT_AN_INTEGER');
  const text = held.value === undefined ? '0' : textOfKey(held.value);
  if (!decimal.test(text)) return failed(held, 'NOT_AN_INTEGER');
  const sum = Number(text) + by;
  const safe = Number.isSafeInteger(Number(text)) && sum >= -natMax && sum <= natMax;
  return safe ? numbered(Buffer.from(String(sum)), held.endsAtMs, sum) : failed(held, 'OUT_OF_RANGE');
};

const zero = Buffer.from('0');

const added = (held: Held, { by, kind }: Extract<Command, { tag: 'add' }>, valueBytesMax: number): Applied => {
  const { value = zero } = held;
  // A value this long is not a valid number, so skip decoding it.
  const text = value.length > numberBytesMax ? '' : textOfKey(value);
  const sum = (kind === 'integer' ? integerSum : decimalSum)(text, textOfKey(by));
  if (typeof sum !== 'string') return failed(held, sum.error);
  // Not simulated: the values of an engine's run stay far below this limit.
  if (sum.length > valueBytesMax) return failed(held, 'VALUE_TOO_LARGE');
  return { value: Buffer.from(sum), endsAtMs: held.endsAtMs, outcome: { tag: 'sum', sum } };
};

const noBytes = new Uint8Array();

const written = (held: Held, at: number, piece: Uint8Array, valueBytesMax: number, writer?: object): Applied => {
  const before = held.value ?? noBytes;
  const length = Math.max(before.length, at + piece.length);
  if (length > valueBytesMax) return failed(held, 'VALUE_TOO_LARGE');
  return numbered(withPiece(before, at, piece, writer), held.endsAtMs, length);
};

const allows = (when: When, { value }: Held): boolean =>
  when === 'always' || (when === 'present') === (value !== undefined);

const expiring = (held: Held, { ttlMs, when }: Extract<Command, { tag: 'expire' }>, timeMs: number): Applied => {
  const endsAtMs = ttlMs === null ? Infinity : timeMs + ttlMs;
  const isEndless = held.endsAtMs === Infinity;
  const takes =
    when === 'always' ||
    (when === 'endless' && isEndless) ||
    (when === 'ending' && !isEndless) ||
    (when === 'longer' && endsAtMs > held.endsAtMs) ||
    (when === 'shorter' && endsAtMs < held.endsAtMs);
  return where(held.value !== undefined && takes, held, { value: held.value, endsAtMs });
};

const nothing: Held = { value: undefined, endsAtMs: Infinity };

const executed = (held: Held, command: Command, { timeMs, valueBytesMax }: Bounds, writer?: object): Applied => {
  const { value, endsAtMs } = held;
  switch (command.tag) {
    case 'get':
      return {
        value,
        endsAtMs,
        outcome: { tag: 'value', value: value === undefined ? null : partOf(value, rangeIn(command)) },
      };
    case 'length':
      return { value, endsAtMs, outcome: { tag: 'length', length: value?.length ?? null } };
    case 'ttl': {
      const endsInMs = endsAtMs === Infinity ? null : endsAtMs - timeMs;
      return { value, endsAtMs, outcome: { tag: 'ttl', present: value !== undefined, endsInMs } };
    }
    case 'set':
      return where(allows(command.when, held), held, { value: command.value, endsAtMs: Infinity });
    case 'setWithTtl': {
      const endsAt = command.ttlMs === null ? endsAtMs : timeMs + command.ttlMs;
      return where(allows(command.when, held), held, { value: command.value, endsAtMs: endsAt });
    }
    case 'delete':
      return where(value !== undefined, held, nothing);
    case 'compareAndSet': {
      const { old } = command;
      const takes = old === null ? value === undefined : value !== undefined && equalBytes(old, value);
      return where(takes, held, { value: command.value, endsAtMs: Infinity });
    }
    case 'increment':
      return incremented(held, command.by);
    case 'append':
      return written(held, value?.length ?? 0, command.value, valueBytesMax, writer);
    case 'add':
      return added(held, command, valueBytesMax);
    case 'overwrite':
      if (command.value.length === 0)
        return { value, endsAtMs, outcome: { tag: 'number', number: value?.length ?? 0 } };
      return written(held, command.at, command.value, valueBytesMax, writer);
    case 'expire':
      return expiring(held, command, timeMs);
    default:
      return unreachable(command);
  }
};

/** Whether the entry has expired at `timeMs`. */
export const isOver = ({ endsAtMs }: Pick<Held, 'endsAtMs'>, timeMs: number): boolean => endsAtMs <= timeMs;

/** Executes `command` on its key's entry. An entry that is expired, before or after the command, becomes absent. */
export const applied = (held: Held, command: Command, bounds: Bounds, writer?: object): Applied => {
  const made = executed(isOver(held, bounds.timeMs) ? nothing : held, command, bounds, writer);
  return isOver(made, bounds.timeMs) ? { ...nothing, outcome: made.outcome } : made;
};

/**
 * Executes a read without a charge, between commands that `budget` is charged. No later edit changes the outcome: a
 * part of a value that is being edited is copied, and the whole of it is no longer overwritten.
 */
export const readBeside = (budget: Budget, key: string, held: Held, command: Read, bounds: Bounds): Applied => {
  const made = applied(held, command, bounds);
  const { outcome } = made;
  if (outcome.tag !== 'value' || outcome.value === null || budget.writerOf(key) === undefined) return made;
  if (outcome.value.length < (made.value?.length ?? 0))
    return { ...made, outcome: { tag: 'value', value: new Uint8Array(outcome.value) } };
  budget.share(key);
  return made;
};

/**
 * Charges `command` to `budget`, and executes it unless that exceeds the budget. `key` is its key as text. The result's
 * value may be changed by the next edit of that key, unless the caller tells the budget that it shares the value.
 */
export const appliedWithin = (
  budget: Budget,
  key: string,
  held: Held,
  command: Command,
  bounds: Bounds,
): Applied | undefined => {
  if (!budget.charge(command, key, isOver(held, bounds.timeMs) ? undefined : held.value, bounds.valueBytesMax))
    return undefined;
  return command.tag === 'get'
    ? readBeside(budget, key, held, command, bounds)
    : applied(held, command, bounds, budget.writerOf(key));
};
