/** The single-key commands of both stores at an exact time. It shares only their types with the stores. */

import type { Command, CommandError, Expected, Outcome, RangedGet } from '../../key-value/commands.js';
import { sumOfDecimals } from '../linearizability/models/decimals.js';
import type { WorkBounds } from './costly.js';

/** `endsAtMs` is `Infinity` without a TTL. */
export interface Entry {
  readonly value: string;
  readonly endsAtMs: number;
}

/** One character per byte. */
export const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

/** A store's entries for `keys`, including those that have expired. */
export const entriesOf = (
  keys: Iterable<string>,
  values: { get(key: string): Uint8Array | undefined },
  ends: { get(key: string): number | undefined },
): Map<string, Entry> => {
  const entries = new Map<string, Entry>();
  for (const key of keys) {
    const value = values.get(key);
    if (value !== undefined) entries.set(key, { value: latin1(value), endsAtMs: ends.get(key) ?? Infinity });
  }
  return entries;
};

/** The entries that have not expired, by ascending key. */
export const liveIn = (entries: ReadonlyMap<string, Entry>, timeMs: number): [string, Entry][] =>
  [...entries].filter(([, { endsAtMs }]) => endsAtMs > timeMs).sort(([a], [b]) => (a < b ? -1 : 1));

const failed = (error: string): Outcome => ({ tag: 'failed', error: error as CommandError });

const isInteger = (text: string): boolean => /^-?\d+$/.test(text) && String(BigInt(text)) === text;
const isInt64 = (n: bigint): boolean => BigInt.asIntN(64, n) === n;

const sumOfIntegers = (value: string, by: string): ReturnType<typeof sumOfDecimals> => {
  if (!isInteger(value) || !isInteger(by) || !isInt64(BigInt(value))) return { error: 'NOT_AN_INTEGER' };
  const sum = BigInt(value) + BigInt(by);
  return isInt64(sum) ? String(sum) : { error: 'OUT_OF_RANGE' };
};

/** A key-value table at one fixed time. */
export class TableModel {
  entries: Map<string, Entry>;
  /** The keys that were written, even with the same value. */
  readonly changed = new Set<string>();
  readonly #timeMs: number;
  readonly #valueBytesMax: number;

  constructor(stored: ReadonlyMap<string, Entry>, timeMs: number, valueBytesMax: number) {
    this.entries = new Map(liveIn(stored, timeMs));
    this.#timeMs = timeMs;
    this.#valueBytesMax = valueBytesMax;
  }

  holds({ key, value }: Expected): boolean {
    return this.entries.get(latin1(key))?.value === (value === null ? undefined : latin1(value));
  }

  /** Executes the commands of a transaction. */
  executeAll(commands: readonly Command[]): WorkBounds & { readonly outcomes: readonly Outcome[] } {
    let leastBytes = 0;
    let mostBytes = 0;
    const outcomes = commands.map((command) => {
      const length = (): number => this.entries.get(latin1(command.key))?.value.length ?? 0;
      const before = length();
      const outcome = this.execute(command);
      if (command.tag === 'append' || command.tag === 'overwrite') leastBytes += length() - before;
      mostBytes += 2 * length();
      return outcome;
    });
    return { outcomes, leastBytes, mostBytes };
  }

  execute(command: Command): Outcome {
    const key = latin1(command.key);
    const { value, endsAtMs = Infinity } = this.entries.get(key) ?? {};
    const present = value !== undefined;
    switch (command.tag) {
      case 'get': {
        if (!present) return { tag: 'value', value: null };
        const { start, end } = (command as RangedGet).range ?? { start: 0, end: Infinity };
        const last = end < 0 ? Math.max(0, value.length + end) : end;
        return { tag: 'value', value: Buffer.from(value.slice(start, last + 1), 'latin1') };
      }
      case 'length':
        return { tag: 'length', length: value?.length ?? null };
      case 'ttl':
        return { tag: 'ttl', present, endsInMs: endsAtMs < Infinity ? endsAtMs - this.#timeMs : null };
      case 'set':
      case 'setWithTtl': {
        const ttlMs = command.tag === 'set' ? Infinity : (command.ttlMs ?? endsAtMs - this.#timeMs);
        return this.#putIf(command.when !== (present ? 'absent' : 'present'), key, latin1(command.value), ttlMs);
      }
      case 'delete':
        return this.#putIf(present, key, '', 0);
      case 'compareAndSet':
        return this.#putIf(this.holds({ key: command.key, value: command.old }), key, latin1(command.value), Infinity);
      case 'expire': {
        const [ttlMs, leftMs] = [command.ttlMs ?? Infinity, endsAtMs - this.#timeMs];
        const ending = leftMs < Infinity;
        const conditions = { always: true, ending, endless: !ending, longer: ttlMs > leftMs, shorter: ttlMs < leftMs };
        return this.#putIf(present && conditions[command.when], key, value ?? '', ttlMs);
      }
      case 'increment':
        return this.#increment(key, value ?? '0', command.by);
      case 'add': {
        const sum = (command.kind === 'integer' ? sumOfIntegers : sumOfDecimals)(value ?? '0', latin1(command.by));
        return typeof sum === 'string' ? this.#update(key, sum, { tag: 'sum', sum }) : failed(sum.error);
      }
      case 'append':
        return this.#overwrite(key, value ?? '', value?.length ?? 0, latin1(command.value));
      case 'overwrite':
        if (command.value.length === 0) return { tag: 'number', number: value?.length ?? 0 };
        return this.#overwrite(key, value ?? '', command.at, latin1(command.value));
    }
  }

  #putIf(done: boolean, key: string, value: string, ttlMs: number): Outcome {
    if (!done) return { tag: 'done', done };
    this.changed.add(key);
    if (ttlMs > 0) this.entries.set(key, { value, endsAtMs: this.#timeMs + ttlMs });
    else this.entries.delete(key);
    return { tag: 'done', done };
  }

  #update(key: string, value: string, outcome: Outcome): Outcome {
    if (value.length > this.#valueBytesMax) return failed('VALUE_TOO_LARGE');
    this.#putIf(true, key, value, (this.entries.get(key)?.endsAtMs ?? Infinity) - this.#timeMs);
    return outcome;
  }

  #increment(key: string, value: string, by: number): Outcome {
    if (!isInteger(value)) return failed('NOT_AN_INTEGER');
    const number = Number(BigInt(value) + BigInt(by));
    if (![Number(value), number].every(Number.isSafeInteger)) return failed('OUT_OF_RANGE');
    return this.#update(key, String(number), { tag: 'number', number });
  }

  #overwrite(key: string, old: string, at: number, piece: string): Outcome {
    if (at > this.#valueBytesMax) return failed('VALUE_TOO_LARGE');
    const value = old.slice(0, at).padEnd(at, '\0') + piece + old.slice(at + piece.length);
    return this.#update(key, value, { tag: 'number', number: value.length });
  }
}
