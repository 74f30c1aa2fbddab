/**
 * Bytes cannot be frozen, so a service's code never gets those of its stored state. It borrows copies, which it may
 * keep (docs/adr/0059-services-on-engines.md). The containers on the way to them are copied too, because the code could
 * otherwise keep one and reach the bytes later. All other parts are shared.
 */
import { equalBytes } from '../../spec/bytes.js';
import { ownMessage } from '../../spec/error-stack.js';
import { isLendable, isLentMap, type Lender, lentMap, returnedMap } from '../maps/lent-maps.js';
import { isStoredBare, isStoredSparse, keepingForm } from '../values/exact-forms.js';
import { isPlainObject } from '../values/kind.js';
import { noteChangingItems } from '../values/shared-run.js';
import { inMode, stepMode } from './mode.js';
import { mayHoldBytes, noteFrozen } from './storable.js';

type Fields = Record<string | number, unknown>;

/** A weight is the cost of a copy: 1 for each field, item and map, and for each so many bytes. */
const bytesPerWeight = 256;

/** A heavier array or object gets getters, so that a call pays only for the parts that it reads. */
const eagerWeightMax = 128;

/** A smaller part is weighed again each time, because a record of every part would double the state's memory. */
const rememberedVisitsMin = 64;

const weights = new WeakMap<object, number>();
let visits = 0;

/** The stand-ins with getters, and their originals. They hold no bytes themselves, so all calls can share them. */
const lazyStandIns = new WeakMap<object, object>();
const lazyOriginals = new WeakMap<object, object>();

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** 0 if no bytes can be reached through `value`. Any map may hold some, because a search would cost too much. */
const weightOf = (value: unknown): number => {
  visits++;
  if (!isObject(value)) return 0;
  if (value instanceof Uint8Array) return 1 + value.length / bytesPerWeight;
  if (!Array.isArray(value) && !isPlainObject(value)) return isLendable(value) || isLentMap(value) ? 1 : 0;
  const known = weights.get(value);
  if (known !== undefined) return known;
  const visitsBefore = visits;
  const parts: readonly unknown[] = Array.isArray(value) ? value : Object.values(value);
  let weight = 0;
  for (const part of parts) weight += weightOf(part);
  if (weight > 0) weight += parts.length;
  if (visits - visitsBefore >= rememberedVisitsMin) weights.set(value, weight);
  return weight;
};

const keysOf = (container: object): Iterable<string | number> =>
  Array.isArray(container) ? container.keys() : Object.keys(container);

const shallowCopy = (container: object): Fields => {
  if (Array.isArray(container)) {
    const items = container.slice() as object as Fields;
    return isStoredSparse(container) ? keepingForm(items) : items;
  }
  const fields: Fields = Object.setPrototypeOf({ ...container }, Object.getPrototypeOf(container));
  return isStoredBare(container) ? keepingForm(fields) : fields;
};

/** A frozen copy of an array or object with `convert` applied to its parts, or itself if that changes none. */
const converted = (container: object, convert: (part: object) => unknown): object => {
  let copy: Fields | undefined;
  for (const key of keysOf(container)) {
    const part = (container as Fields)[key];
    const result = isObject(part) ? convert(part) : part;
    if (Object.is(result, part)) continue;
    copy ??= shallowCopy(container);
    copy[key] = result;
  }
  return copy === undefined ? container : Object.freeze(copy);
};

/** A map or a getter can outlive its call. It then lends to the running call, or makes a copy that nothing checks. */
const lender: Lender = {
  lend: (value) => (stepMode().loan ?? new Loan()).lend(value),
  originalOf: (value) => stepMode().loan?.originalOf(value) ?? value,
};

const lazyStandIn = (container: object): object => {
  const copy = shallowCopy(container);
  for (const key of keysOf(container)) {
    const part = copy[key];
    if (weightOf(part) > 0) Object.defineProperty(copy, key, { get: () => lender.lend(part) });
  }
  if (Array.isArray(copy)) noteChangingItems(copy);
  weights.set(copy, weightOf(container));
  lazyOriginals.set(copy, container);
  return Object.freeze(copy);
};

/** The copies of one call. */
export class Loan implements Lender {
  readonly #standIns = new Map<object, object>();
  readonly #originals = new Map<unknown, object>();
  /** A reply may have one object in two places, and a claim may compare them by identity. */
  readonly #returned = new Map<object, object>();
  readonly #bytes: (readonly [copy: Uint8Array, original: Uint8Array])[] = [];
  #hasGetters = false;

  /** The stand-in for the frozen `value`. One value has one stand-in, so the code can compare them by identity. */
  lend<T>(value: T): T {
    if (!isObject(value)) return value;
    const known = this.#standIns.get(value);
    if (known !== undefined) return known as T;
    const weight = weightOf(value);
    if (weight === 0) return value;
    const standIn = this.#standIn(value, weight);
    this.#standIns.set(value, standIn);
    if (standIn !== value) this.#originals.set(standIn, value);
    return standIn as T;
  }

  originalOf(value: unknown): unknown {
    return this.#originals.get(value) ?? lazyOriginals.get(value as object) ?? value;
  }

  /** `value`, which must have no cycle, with the original in the place of each stand-in. The code must not get it. */
  returned(value: unknown): unknown {
    const original = this.originalOf(value);
    if (original !== value || !isObject(value) || weightOf(value) === 0) return original;
    const restore = (part: unknown): unknown => this.returned(part);
    if (Array.isArray(value) || isPlainObject(value))
      return this.#returned.getOrInsertComputed(value, () => converted(value, restore));
    if (!isLentMap(value)) return value;
    const map = returnedMap(value, restore);
    noteFrozen(map);
    return map;
  }

  /** Whether the code has changed a copy, or has `thrown` because it assigned to a field that has become a getter. */
  showsWrite(thrown?: unknown): boolean {
    if (this.#hasGetters && thrown instanceof TypeError && /only a getter/.test(ownMessage(thrown))) return true;
    return this.#bytes.some(([copy, original]) => !equalBytes(copy, original));
  }

  #standIn(value: object, weight: number): object {
    if (value instanceof Uint8Array) {
      // The copy has an ArrayBuffer of its own, whereas the original may share one with other data.
      const copy = new Uint8Array(value);
      this.#bytes.push([copy, value]);
      return copy;
    }
    if (isLentMap(value)) return value;
    if (isLendable(value)) {
      const map = lentMap(value, lender);
      noteFrozen(map);
      return map;
    }
    if (weight <= eagerWeightMax) return converted(value, (part) => this.lend(part));
    this.#hasGetters = true;
    return lazyStandIns.getOrInsertComputed(value, lazyStandIn);
  }
}

/**
 * Runs `work` with a new loan, or without one if there is nothing to protect. Inside another loan, all bytes are copies
 * already.
 */
export const lending = <R>(work: (loan: Loan | undefined) => R): R => {
  if (!mayHoldBytes() || stepMode().loan !== undefined) return work(undefined);
  const loan = new Loan();
  return inMode({ loan }, () => work(loan));
};

/** Calls a function that only judges the frozen `state`. Its writes to bytes have no effect. */
export const judging = <S, R>(state: S, judge: (state: S) => R): R =>
  lending((loan) => judge(loan === undefined ? state : loan.lend(state)));
