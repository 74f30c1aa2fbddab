/** Executes single-key commands on the table (README.md, "Commands"). */

import type { Budget } from '../../../src/key-value/budget.js';
import type { ByteRange } from '../../../src/key-value/byte-range.js';
import { rangeIn } from '../../../src/key-value/commands.js';
import { withPiece } from '../../../src/key-value/growing.js';
import { decimalSum, integerSum } from '../../../src/key-value/numbers.js';
import { commandWorkBytes } from '../../../src/platform/work.js';
import { equalBytes } from '../../../src/spec/bytes.js';
import { natMax } from '../../../src/spec/nat.js';
import { unreachable } from '../../../src/spec/prelude.js';
import {
  type CommandError,
  type KeyCommand,
  type ReadOutcome,
  type TtlWhen,
  textOfKey,
  type When,
  type WriteOutcome,
} from '../shared/commands.js';
import type { KeyVersions } from './key-versions.js';
import type { OrderedTable } from './ordered-table.js';
import type { StepScope } from './step-scope.js';
import type { Ttls } from './ttls.js';
import type { ValueStore } from './value-store.js';

type KeyRead = Extract<KeyCommand, { tag: 'get' | 'length' | 'ttl' }>;
type KeyWrite = Exclude<KeyCommand, KeyRead>;

const took: WriteOutcome = { tag: 'done', done: true };
const tookNot: WriteOutcome = { tag: 'done', done: false };

const failure = (error: CommandError): WriteOutcome => ({ tag: 'failed', error });

const absent: ReadOutcome = { tag: 'value', value: null };
const noLength: ReadOutcome = { tag: 'length', length: null };
const noTtl: ReadOutcome = { tag: 'ttl', present: false, endsInMs: null };

/** A longer value is not a valid number. */
const numberBytesMax = 128;

const noBytes = new Uint8Array();

const minus = 0x2d;
const zero = 0x30;

/** Digits of the largest safe integer. */
const digitsMax = 16;

/** Parses a canonical integer: `0`, or an optional `-` and digits with no leading 0. */
const integerOf = (bytes: Uint8Array): number | CommandError => {
  const start = bytes[0] === minus ? 1 : 0;
  const digits = bytes.length - start;
  if (digits === 0) return 'NOT_AN_INTEGER';
  if (bytes[start] === zero) return bytes.length === 1 ? 0 : 'NOT_AN_INTEGER';
  let magnitude = 0;
  for (let i = start; i < bytes.length; i++) {
    const digit = (bytes[i] as number) - zero;
    if (digit < 0 || digit > 9) return 'NOT_AN_INTEGER';
    // A longer number is out of range, but keep scanning: a non-digit gives a different error.
    if (digits <= digitsMax) magnitude = magnitude * 10 + digit;
  }
  // A 16-digit magnitude may be rounded, but rounding never makes an unsafe integer safe.
  if (digits > digitsMax || magnitude > natMax) return 'OUT_OF_RANGE';
  return start === 0 ? magnitude : -magnitude;
};

/** `subarray` counts a negative start from the end, and stops it at the first byte. */
const bytesIn = (value: Uint8Array, { start, end }: ByteRange): Uint8Array =>
  value.subarray(start, 1 + (end < 0 ? Math.max(0, value.length + end) : end));

/** The state that commands modify. */
export interface Contents {
  readonly table: OrderedTable;
  readonly ttls: Ttls;
  readonly versions: KeyVersions;
}

/** Executes commands on one table. */
export class Executor {
  /** The bytes that all commands so far have copied or read. Only the length of a step depends on it. */
  workBytes = 0;
  readonly #table: OrderedTable;
  readonly #ttls: Ttls;
  readonly #versions: KeyVersions;
  readonly #values: ValueStore;
  readonly #valueBytesMax: number;
  readonly #scope: StepScope;

  constructor({ table, ttls, versions }: Contents, values: ValueStore, valueBytesMax: number, scope: StepScope) {
    this.#table = table;
    this.#ttls = ttls;
    this.#versions = versions;
    this.#values = values;
    this.#valueBytesMax = valueBytesMax;
    this.#scope = scope;
  }

  /** Executes a read. `key` is the command's key as text, and is removed first if it has expired. */
  read(command: KeyRead, key: string): ReadOutcome {
    this.#ttls.settle(key);
    const value = this.#table.get(key);
    switch (command.tag) {
      case 'get': {
        const range = rangeIn(command);
        const part = value === undefined || range === undefined ? value : bytesIn(value, range);
        this.workBytes += part?.length ?? 0;
        return part === undefined ? absent : { tag: 'value', value: part };
      }
      case 'length':
        return value === undefined ? noLength : { tag: 'length', length: value.length };
      default:
        return value === undefined ? noTtl : { tag: 'ttl', present: true, endsInMs: this.#ttls.leftMs(key) };
    }
  }

  /** Executes a write. `key` is treated as in `read`, and `writer` is as in `withPiece`. */
  write(command: KeyWrite, key: string, writer?: object): WriteOutcome {
    this.#ttls.settle(key);
    this.workBytes += commandWorkBytes;
    const outcome = this.#written(command, key, writer);
    // A key that was given a TTL of 0 expires immediately.
    this.#ttls.settle(key);
    return outcome;
  }

  /** Executes writes in order until one exceeds `budget`, and collects their `outcomes`. `false` if it ended early. */
  writeAll(commands: readonly KeyWrite[], budget: Budget, outcomes?: WriteOutcome[]): boolean {
    for (const command of commands) {
      const key = textOfKey(command.key);
      this.#ttls.settle(key);
      if (!budget.charge(command, key, this.#table.get(key), this.#valueBytesMax)) return false;
      const outcome = this.write(command, key, budget.writerOf(key));
      outcomes?.push(outcome);
    }
    return true;
  }

  /** Whether the key has this value, or is absent if `value` is null. The caller must remove an expired key first. */
  holds(key: string, value: Uint8Array | null): boolean {
    const current = this.#table.get(key);
    return value === null ? current === undefined : current !== undefined && equalBytes(current, value);
  }

  #written(command: KeyWrite, key: string, writer: object | undefined): WriteOutcome {
    switch (command.tag) {
      case 'set':
        return this.#allows(command.when, key) ? this.#replace(key, command.value) : tookNot;
      case 'setWithTtl':
        if (!this.#allows(command.when, key)) return tookNot;
        this.#set(key, this.#values.copy(command.value));
        if (command.ttlMs !== null) this.#ttls.give(key, command.ttlMs);
        return took;
      case 'compareAndSet': {
        const current = this.#table.get(key);
        const { old } = command;
        const matches = old === null ? current === undefined : current !== undefined && equalBytes(current, old);
        return matches ? this.#replace(key, command.value) : tookNot;
      }
      case 'delete':
        if (!this.#table.has(key)) return tookNot;
        this.#ttls.remove(key);
        return took;
      case 'increment':
        return this.#increment(key, command.by);
      case 'add':
        return this.#add(key, textOfKey(command.by), command.kind);
      case 'append':
        return this.#overwrite(key, this.#table.get(key)?.length ?? 0, command.value, writer);
      case 'overwrite':
        // An empty overwrite neither creates the key nor pads it.
        if (command.value.length === 0) return { tag: 'number', number: this.#table.get(key)?.length ?? 0 };
        return this.#overwrite(key, command.at, command.value, writer);
      case 'expire':
        if (!this.#table.has(key) || !this.#mayGive(key, command.ttlMs, command.when)) return tookNot;
        this.#ttls.give(key, command.ttlMs);
        this.#versions.changed(key);
        return took;
      default:
        return unreachable(command);
    }
  }

  #allows(when: When, key: string): boolean {
    return when === 'always' || this.#table.has(key) === (when === 'present');
  }

  /** Whether the condition `when` allows replacing the key's TTL with `ttlMs`. Null means no TTL. */
  #mayGive(key: string, ttlMs: number | null, when: TtlWhen): boolean {
    const left = this.#ttls.leftMs(key);
    if (when === 'always') return true;
    if (when === 'endless') return left === null;
    if (when === 'ending') return left !== null;
    if (ttlMs === null || left === null) return ttlMs !== left && (ttlMs === null) === (when === 'longer');
    return when === 'longer' ? ttlMs > left : ttlMs < left;
  }

  /** Stores the value and clears the key's TTL, like a plain SET in Redis. */
  #replace(key: string, value: Uint8Array): WriteOutcome {
    this.#set(key, this.#values.copy(value));
    this.#ttls.give(key, null);
    return took;
  }

  #set(key: string, value: Uint8Array): void {
    this.#table.set(key, value);
    this.#scope.touchAt('table', key);
    this.#versions.changed(key);
  }

  #increment(key: string, by: number): WriteOutcome {
    const current = this.#table.get(key);
    this.workBytes += current?.length ?? 0;
    const before = current === undefined ? 0 : integerOf(current);
    if (typeof before === 'string') return failure(before);
    const number = before + by;
    if (!Number.isSafeInteger(number)) return failure('OUT_OF_RANGE');
    this.#set(key, this.#values.copy(Buffer.from(String(number), 'latin1')));
    return { tag: 'number', number };
  }

  #add(key: string, by: string, kind: 'integer' | 'decimal'): WriteOutcome {
    const current = this.#table.get(key);
    const before = current === undefined ? '0' : current.length > numberBytesMax ? '' : textOfKey(current);
    const sum = kind === 'integer' ? integerSum(before, by) : decimalSum(before, by);
    if (typeof sum !== 'string') return failure(sum.error);
    // Other hosts would refuse a piece with an oversized value, so the key could never move.
    if (sum.length > this.#valueBytesMax) return failure('VALUE_TOO_LARGE');
    this.#set(key, this.#values.copy(Buffer.from(sum, 'latin1')));
    return { tag: 'sum', sum };
  }

  #overwrite(key: string, at: number, value: Uint8Array, writer: object | undefined): WriteOutcome {
    const current = this.#table.get(key);
    const number = Math.max(current?.length ?? 0, at + value.length);
    if (number > this.#valueBytesMax) return failure('VALUE_TOO_LARGE');
    const edited = withPiece(current ?? noBytes, at, value, writer);
    this.workBytes += edited.buffer === current?.buffer ? value.length : number;
    this.#set(key, edited);
    return { tag: 'number', number };
  }
}
