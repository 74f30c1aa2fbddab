/**
 * A sequential specification (Herlihy and Wing, 1990) of the commands of IronKV and of IronRSM's key-value application:
 * a hash table with conditional writes and TTLs. It is independent of their implementations.
 */
import { O, unreachable } from '../../../spec/prelude.js';
import { callKey, callText, isError, keyOf, type Result, valueText } from '../value.js';
import { type CallModel, type CallShape, readerOf } from './call-model.js';
import { sumOfDecimals } from './decimals.js';

/** A key's value; null is an absent key. */
export type TableValue = string | null;

/** A possible value of a key, and an upper bound on its remaining TTL; null means no TTL. */
interface Held {
  readonly value: TableValue;
  readonly ttlMs: number | null;
}

/** The possible contents of a key. The model has no clock, so a key with a TTL may expire before any operation. */
export type TableState = TableValue | readonly Held[];

interface Keyed {
  readonly key: string;
}

/**
 * A table operation. In `compareAndSet`, an old value of null means that the key is absent. `setWithTtl` takes a value,
 * a condition, and a TTL (null keeps the current one). `expire` takes a TTL (null removes it) and a condition. `ttl`
 * returns -1 for a key without a TTL. `add` takes a number as text, and `integer` or `decimal`.
 */
export type TableCall = Keyed &
  (
    | { readonly op: 'get' | 'length' | 'ttl' | 'delete'; readonly args: readonly [] }
    | { readonly op: 'set' | 'setIfAbsent' | 'setIfPresent' | 'swap' | 'append'; readonly args: readonly [string] }
    | { readonly op: 'compareAndSet'; readonly args: readonly [TableValue, string] }
    | { readonly op: 'increment'; readonly args: readonly [number] }
    | { readonly op: 'setWithTtl'; readonly args: readonly [string, string, number | null] }
    | { readonly op: 'add'; readonly args: readonly [string, string] }
    | { readonly op: 'overwrite'; readonly args: readonly [number, string] }
    | { readonly op: 'expire'; readonly args: readonly [number | null, string] }
  );

const shapes: Readonly<Record<TableCall['op'], CallShape>> = {
  get: { keyed: true, args: [0, 0], result: 'value' },
  length: { keyed: true, args: [0, 0], result: 'value' },
  ttl: { keyed: true, args: [0, 0], result: 'value' },
  delete: { keyed: true, args: [0, 0], result: 'done' },
  set: { keyed: true, args: [1, 1], result: 'done' },
  setIfAbsent: { keyed: true, args: [1, 1], result: 'done' },
  setIfPresent: { keyed: true, args: [1, 1], result: 'done' },
  swap: { keyed: true, args: [1, 1], result: 'value' },
  append: { keyed: true, args: [1, 1], result: 'number', refusable: true },
  compareAndSet: { keyed: true, args: [2, 2], result: 'done' },
  increment: { keyed: true, args: [1, 1], result: 'number', refusable: true },
  setWithTtl: { keyed: true, args: [3, 3], result: 'done' },
  add: { keyed: true, args: [2, 2], result: 'value', refusable: true },
  overwrite: { keyed: true, args: [2, 2], result: 'number', refusable: true },
  expire: { keyed: true, args: [2, 2], result: 'done' },
};

/** An operation's resulting contents and its reply. */
interface Applied {
  readonly held: Held;
  readonly result: Result;
}

const gone: Held = { value: null, ttlMs: null };

const told = (result: Result, held: Held): Applied => ({ held, result });

/** The outcome of a conditional write. If it succeeds, it stores `after` and clears the TTL. */
const wrote = (took: boolean, held: Held, after: TableValue): Applied =>
  told(took, took ? { value: after, ttlMs: null } : held);

const isInteger = (text: string): boolean => /^-?[0-9]+$/.test(text) && text === String(BigInt(text));

/** The sum as text. The old value and the sum must both lie between `least` and `most`. */
const summed = (held: Held, by: string, least: bigint, most: bigint): string | { readonly error: string } => {
  const text = held.value ?? '0';
  const isWithin = (n: bigint): boolean => least <= n && n <= most;
  if (!isInteger(text) || !isInteger(by)) return { error: 'NOT_AN_INTEGER' };
  const after = BigInt(text) + BigInt(by);
  return isWithin(BigInt(text)) && isWithin(after) ? String(after) : { error: 'OUT_OF_RANGE' };
};

const safe = BigInt(Number.MAX_SAFE_INTEGER);

const incremented = (held: Held, by: number): Applied => {
  const sum = summed(held, String(by), -safe, safe);
  return typeof sum === 'string' ? told(Number(sum), { ...held, value: sum }) : told(sum, held);
};

const addedDecimal = (held: Held, by: string, lengthMax: number): Applied => {
  const sum = sumOfDecimals(held.value ?? '0', by);
  if (typeof sum !== 'string') return told(sum, held);
  return sum.length > lengthMax ? told({ error: 'VALUE_TOO_LARGE' }, held) : told(sum, { ...held, value: sum });
};

const added = (held: Held, by: string): Applied => {
  const long = 2n ** 63n;
  const sum = summed(held, by, -long, long - 1n);
  if (typeof sum === 'string') return told(sum, { ...held, value: sum });
  const isFarOff =
    sum.error === 'OUT_OF_RANGE' && !(-long <= BigInt(held.value ?? 0) && BigInt(held.value ?? 0) < long);
  return told(isFarOff ? { error: 'NOT_AN_INTEGER' } : sum, held);
};

const lengthened = (held: Held, after: string, lengthMax: number): Applied =>
  after.length > lengthMax
    ? told({ error: 'VALUE_TOO_LARGE' }, held)
    : told(after.length, after === '' && held.value === null ? held : { ...held, value: after });

const overwritten = (held: Held, at: number, piece: string, lengthMax: number): Applied => {
  const before = held.value ?? '';
  if (piece === '') return told(before.length, held);
  // Check before padding: an unauthorized sender may use a huge offset.
  if (at + piece.length > lengthMax) return told({ error: 'VALUE_TOO_LARGE' }, held);
  return lengthened(held, before.slice(0, at).padEnd(at, '\0') + piece + before.slice(at + piece.length), lengthMax);
};

const isAllowed = (when: string, { value }: Held): boolean =>
  when === 'always' || (when === 'absent') === (value === null);

/** The outcomes of `expire`. Only an upper bound of the old TTL is known, so a comparison may go either way. */
const expiring = (held: Held, ttlMs: number | null, when: string): readonly Applied[] => {
  const yes = told(true, { value: held.value, ttlMs });
  const no = told(false, held);
  if (held.value === null) return [no];
  if (when === 'always') return [yes];
  if (when === 'endless') return held.ttlMs === null ? [yes] : [no];
  if (when === 'ending') return held.ttlMs === null ? [no] : [yes];
  const [mostBefore, after] = [held.ttlMs ?? Infinity, ttlMs ?? Infinity];
  if (mostBefore === Infinity || after === Infinity) {
    const isSo = when === 'longer' ? after > mostBefore : after < mostBefore;
    return isSo ? [yes] : [no];
  }
  return [yes, no];
};

/** The possible outcomes of `call` if the key contains `held`. */
const answered = (held: Held, call: TableCall, lengthMax: number): readonly Applied[] => {
  const { value } = held;
  switch (call.op) {
    case 'get':
      return [told(value, held)];
    case 'length':
      return [told(value?.length ?? null, held)];
    case 'ttl':
      return [told(value === null ? null : (held.ttlMs ?? -1), held)];
    case 'delete':
      return [wrote(value !== null, held, null)];
    case 'set':
      return [wrote(true, held, call.args[0])];
    case 'swap':
      return [told(value, { value: call.args[0], ttlMs: null })];
    case 'setIfAbsent':
      return [wrote(value === null, held, call.args[0])];
    case 'setIfPresent':
      return [wrote(value !== null, held, call.args[0])];
    case 'setWithTtl': {
      const [after, when, ttlMs] = call.args;
      if (!isAllowed(when, held)) return [told(false, held)];
      return [told(true, { value: after, ttlMs: ttlMs ?? held.ttlMs })];
    }
    case 'compareAndSet':
      return [wrote(value === call.args[0], held, call.args[1])];
    case 'increment':
      return [incremented(held, call.args[0])];
    case 'add':
      return [call.args[1] === 'decimal' ? addedDecimal(held, call.args[0], lengthMax) : added(held, call.args[0])];
    case 'append': {
      const after = (value ?? '') + call.args[0];
      return [
        after.length > lengthMax
          ? told({ error: 'VALUE_TOO_LARGE' }, held)
          : told(after.length, { ...held, value: after }),
      ];
    }
    case 'overwrite':
      return [overwritten(held, call.args[0], call.args[1], lengthMax)];
    case 'expire':
      return expiring(held, call.args[0], call.args[1]);
    default:
      return unreachable(call);
  }
};

const sameResult = (a: Result, b: Result): boolean => (isError(a) ? isError(b) && a.error === b.error : a === b);

/** The key's possible contents after `call` returned `output`. Empty if that output is impossible. */
const after = (held: Held, call: TableCall, output: Result | undefined, lengthMax: number): readonly Held[] => {
  const all = answered(held, call, lengthMax);
  if (output === undefined) return all.map((one) => one.held);
  if (call.op === 'ttl' && held.ttlMs !== null && typeof output === 'number')
    return output >= 0 && output <= held.ttlMs ? [{ ...held, ttlMs: output }] : [];
  return all.filter(({ result }) => sameResult(result, output)).map((one) => one.held);
};

const heldIn = (state: TableState): readonly Held[] =>
  state === null || typeof state === 'string' ? [{ value: state, ttlMs: null }] : state;

const textOf = ({ value, ttlMs }: Held): string => JSON.stringify([value, ttlMs]);

/** Whether `more` subsumes `less`. A key with a TTL covers the same value with a shorter TTL, and an absent key. */
const covers = (more: Held, less: Held): boolean =>
  more.ttlMs !== null &&
  (less.value === null || (less.value === more.value && less.ttlMs !== null && less.ttlMs <= more.ttlMs));

/** The minimal, sorted form of a state. A single value without a TTL is stored bare, which keeps that case cheap. */
const stateOf = (held: readonly Held[]): TableState => {
  const [only] = held;
  if (held.length === 1 && only?.ttlMs === null) return only.value;
  const distinct = [...new Map(held.map((one) => [textOf(one), one])).values()];
  const needed = distinct.filter((one) => !distinct.some((other) => other !== one && covers(other, one)));
  if (needed.length === 1 && needed[0]?.ttlMs === null) return needed[0].value;
  return needed.toSorted((a, b) => (textOf(a) < textOf(b) ? -1 : 1));
};

const stepOf =
  (lengthMax: number) =>
  (state: TableState, call: TableCall, output: Result | undefined): O.Option<TableState> => {
    const next: Held[] = [];
    for (const held of heldIn(state)) {
      next.push(...after(held, call, output, lengthMax));
      // The key may already have expired.
      if (held.ttlMs !== null) next.push(...after(gone, call, output, lengthMax));
    }
    return next.length === 0 ? O.none : O.some(stateOf(next));
  };

/** Whether `call` could contribute to giving a key the value `needed`. */
const leadsTo = (needed: TableValue, call: TableCall): boolean => {
  switch (call.op) {
    case 'get':
    case 'length':
    case 'ttl':
      return false;
    case 'set':
    case 'setIfAbsent':
    case 'setIfPresent':
    case 'swap':
      return needed?.startsWith(call.args[0]) === true;
    case 'compareAndSet':
      return needed?.startsWith(call.args[1]) === true;
    case 'append':
      return needed?.includes(call.args[0]) === true;
    default:
      return true;
  }
};

/** A get, a swap and a successful compareAndSet need the key to hold their value, now or after other calls. */
const stillPossible = (
  state: TableState,
  call: TableCall,
  output: Result,
  others: () => Iterable<TableCall>,
): boolean => {
  let needed: Result;
  if (call.op === 'get' || call.op === 'swap') needed = output;
  else if (call.op === 'compareAndSet' && output === true) needed = call.args[0];
  else return true;
  // Do not prune if the key has a TTL or several possible values.
  if (state === needed || Array.isArray(state) || (needed !== null && typeof needed !== 'string')) return true;
  for (const other of others()) if (leadsTo(needed, other)) return true;
  return false;
};

const describeState = (state: TableState): string =>
  heldIn(state)
    .map(({ value, ttlMs }) => `${valueText(value)}${ttlMs === null ? '' : ` for at most ${ttlMs} ms`}`)
    .join(' or ');

/** A table, partitioned by key. Each code unit of a string stands for one byte. `lengthMax` limits growing values. */
export const tableModelOf = (lengthMax: number): CallModel<TableState, TableCall, Result> => ({
  name: 'table',
  init: null,
  step: stepOf(lengthMax),
  stateKey: (state) => {
    if (state === null) return 0;
    // The leading quote keeps a single value from colliding with a list of possibilities.
    return typeof state === 'string' ? `"${state}` : state.map(textOf).join();
  },
  partition: keyOf,
  operationKey: callKey,
  stillPossible,
  readOnly: ({ op }, output) => op === 'get' || op === 'length' || output === false || isError(output),
  describe: callText,
  describeState,
  read: readerOf<TableCall, Result>('table', shapes),
});
