/**
 * A hash table with conditional writes and keys that end, whose every operation tells something: the commands of IronKV
 * and of IronRSM's key-value application as a sequential object (Herlihy and Wing, 1990), written apart from what
 * serves them.
 */
import { O, unreachable } from '../../../spec/prelude.js';
import { callKey, callText, isError, keyOf, type Result, valueText } from '../value.js';
import { type CallModel, type CallShape, readerOf } from './call-model.js';
import { sumOfDecimals } from './decimals.js';

/** A key's value; null is an absent key. */
export type TableValue = string | null;

/** What a key may hold, and the most that may be left of its TTL, in milliseconds; null: it lives for ever. */
interface Held {
  readonly value: TableValue;
  readonly ttlMs: number | null;
}

/**
 * What is known of a key. A history has no clock that a table could go by, so that a key which does not live for ever
 * may have ended before any operation; then there are several things that it may hold.
 */
export type TableState = TableValue | readonly Held[];

interface Keyed {
  readonly key: string;
}

/**
 * What a table is asked. In `compareAndSet`, an old value of null means that the key is absent. `setWithTtl` is a
 * value, when it is set, and for how long (null: as long as the key has); `expire` a TTL (null: for ever), and when it
 * is given; `ttl` is told -1 for a key that lives for ever; `add` is a number as text, and `integer` or `decimal`.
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

/** What an operation leaves and tells. */
interface Told {
  readonly held: Held;
  readonly result: Result;
}

const gone: Held = { value: null, ttlMs: null };

const told = (result: Result, held: Held): Told => ({ held, result });

/** `after` with no TTL, where it took place. */
const wrote = (took: boolean, held: Held, after: TableValue): Told =>
  told(took, took ? { value: after, ttlMs: null } : held);

const isInteger = (text: string): boolean => /^-?[0-9]+$/.test(text) && text === String(BigInt(text));

/** The sum as text; `bits` bounds it: 53 and a sign, or 64 with it. */
const summed = (held: Held, by: string, least: bigint, most: bigint): string | { readonly error: string } => {
  const text = held.value ?? '0';
  const isWithin = (n: bigint): boolean => least <= n && n <= most;
  if (!isInteger(text) || !isInteger(by)) return { error: 'NOT_AN_INTEGER' };
  const after = BigInt(text) + BigInt(by);
  return isWithin(BigInt(text)) && isWithin(after) ? String(after) : { error: 'OUT_OF_RANGE' };
};

const safe = BigInt(Number.MAX_SAFE_INTEGER);

const incremented = (held: Held, by: number): Told => {
  const sum = summed(held, String(by), -safe, safe);
  return typeof sum === 'string' ? told(Number(sum), { ...held, value: sum }) : told(sum, held);
};

const addedDecimal = (held: Held, by: string, lengthMax: number): Told => {
  const sum = sumOfDecimals(held.value ?? '0', by);
  if (typeof sum !== 'string') return told(sum, held);
  return sum.length > lengthMax ? told({ error: 'VALUE_TOO_LARGE' }, held) : told(sum, { ...held, value: sum });
};

const added = (held: Held, by: string): Told => {
  const long = 2n ** 63n;
  const sum = summed(held, by, -long, long - 1n);
  if (typeof sum === 'string') return told(sum, { ...held, value: sum });
  const isFarOff =
    sum.error === 'OUT_OF_RANGE' && !(-long <= BigInt(held.value ?? 0) && BigInt(held.value ?? 0) < long);
  return told(isFarOff ? { error: 'NOT_AN_INTEGER' } : sum, held);
};

const lengthened = (held: Held, after: string, lengthMax: number): Told =>
  after.length > lengthMax
    ? told({ error: 'VALUE_TOO_LARGE' }, held)
    : told(after.length, after === '' && held.value === null ? held : { ...held, value: after });

const overwritten = (held: Held, at: number, piece: string, lengthMax: number): Told => {
  const before = held.value ?? '';
  if (piece === '') return told(before.length, held);
  // Before such a text is made: a stranger may ask for any place.
  if (at + piece.length > lengthMax) return told({ error: 'VALUE_TOO_LARGE' }, held);
  return lengthened(held, before.slice(0, at).padEnd(at, '\0') + piece + before.slice(at + piece.length), lengthMax);
};

const isAllowed = (when: string, { value }: Held): boolean =>
  when === 'always' || (when === 'absent') === (value === null);

/** Whether a TTL may be given, as far as is known: what is left of the one before may be anything up to its most. */
const expiring = (held: Held, ttlMs: number | null, when: string): readonly Told[] => {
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

/** What is there once the operation is over, if it is all that may be said of one thing that the key may hold. */
const answered = (held: Held, call: TableCall, lengthMax: number): readonly Told[] => {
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

/** What the key may hold after an operation that was answered so; `undefined` where it cannot have been. */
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

/** Whether all that may follow from `less` may follow from `more`: what may end at any time may have ended. */
const covers = (more: Held, less: Held): boolean =>
  more.ttlMs !== null &&
  (less.value === null || (less.value === more.value && less.ttlMs !== null && less.ttlMs <= more.ttlMs));

/**
 * The least that says the same, in an order of its own; a value alone where that is all, so that tables without TTLs
 * cost no more.
 */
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
      // It may have ended before.
      if (held.ttlMs !== null) next.push(...after(gone, call, output, lengthMax));
    }
    return next.length === 0 ? O.none : O.some(stateOf(next));
  };

/** Whether `call` may be among what brings a key to the value `needed`. */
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

/** A get, a swap and a successful compareAndSet need their value to be there, or to come about. */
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
  // What may end, or be written over, may come to anything.
  if (state === needed || Array.isArray(state) || (needed !== null && typeof needed !== 'string')) return true;
  for (const other of others()) if (leadsTo(needed, other)) return true;
  return false;
};

const describeState = (state: TableState): string =>
  heldIn(state)
    .map(({ value, ttlMs }) => `${valueText(value)}${ttlMs === null ? '' : ` for at most ${ttlMs} ms`}`)
    .join(' or ');

/** A table, a part for each key. Texts stand for bytes, a unit each; none is longer than `lengthMax`. */
export const tableModelOf = (lengthMax: number): CallModel<TableState, TableCall, Result> => ({
  name: 'table',
  init: null,
  step: stepOf(lengthMax),
  stateKey: (state) => {
    if (state === null) return 0;
    // No text of a value begins so: those of several things are told apart from it.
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
