/**
 * A user's code sees only what a reload would give it (docs/write-a-protocol.md). Otherwise a replica that has loaded a
 * checkpoint would compute other results than one that has kept its state in memory.
 */

import { isAlike } from '../maps/difference-digest.js';
import { exactFormsIn } from '../values/exact-forms.js';
import { isLoaded } from '../values/loaded.js';
import { plainText } from '../values/plain.js';
import { inMode, stepMode } from './mode.js';
import { ImpureStep } from './pure.js';
import { hasSharedPart, reloadDifference } from './reload-difference.js';
import { runsDiffer } from './runs-differ.js';
import { freeze, isStoredState, noteStoredState } from './storable.js';
import { type Loss, NotStorable, type Occasion, storedForm } from './stored-form.js';

/** Runs requests under a protocol version that has this rule, and also looks for hidden writes. */
export const reloading = <R>(work: () => R): R => inMode({ reloads: true, seeksHiddenWrites: true }, work);

/** Whether such a request is running. */
export const isReloading = (): boolean => stepMode().reloads;

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

const warnings: Readonly<Record<Loss, readonly [code: string, text: string]>> = {
  Buffer: [
    'IRONKEEL_BUFFER',
    'the state holds a Buffer, which your code gets back as a plain Uint8Array, as after a restart. Store new Uint8Array(buffer), and call Buffer.from(bytes) for the methods of a Buffer',
  ],
  property: [
    'IRONKEEL_LOST_PROPERTY',
    'the state holds an extra or non-enumerable property, such as the groups of a match, which your code does not get back, as after a restart. Copy what you need into a plain object or array',
  ],
};

const warned = new Set<Loss>();

/** Warns once of each kind of loss. The path is left out, because its keys may be data. */
export const warnOfLoss = (loss: Loss): void => {
  if (warned.has(loss)) return;
  warned.add(loss);
  const [code, text] = warnings[loss];
  process.emitWarning(text, 'Warning', code);
};

/** What a reload gives for `value`, as a copy. The parts that it shares with `fixed` stay as they are. */
export const reloadedCopy = <S>(value: S, fixed?: unknown): S => {
  try {
    return storedForm(fixed, value, 'reload');
  } catch (error) {
    // The check after the step reports this with the step's name.
    if (error instanceof NotStorable) return value;
    throw error;
  }
};

/** The stored form of each initial state that a reload would otherwise change, and null for the others. */
const exactInitials = new WeakMap<object, object | null>();

/**
 * A cluster starts under its first protocol version, whose files keep no holes and give every object a prototype. A
 * state that still has the initial value gets both back. The test ignores identity, so all replicas decide alike.
 */
const exactInitial = (state: object, initial: unknown): object | undefined => {
  if (!isObject(initial)) return undefined;
  if (!exactInitials.has(initial))
    exactInitials.set(initial, exactFormsIn(initial).next().done ? null : storedForm(undefined, initial, 'step'));
  const exact = exactInitials.get(initial);
  return exact && isAlike(state, initial) && plainText(state) === plainText(initial) ? exact : undefined;
};

/** A step runs several times on the same state, and reads leave it in place. */
const reloadedForms = new WeakMap<object, object>();

/** Where a state comes from. */
export interface Origin<S> {
  readonly initial?: unknown;
  /** Returns the fields that are never stored, and so keep their form. */
  readonly fixedOf?: ((state: S) => unknown) | undefined;
}

/**
 * `state` as a reload would give it. That costs nothing for a result of `storedAfter`. Any state that no reader has
 * built, such as an initial one or one of an earlier protocol version, is copied once.
 */
export const asReloaded = <S>(state: S, { initial, fixedOf }: Origin<S> = {}): S => {
  if (!isObject(state)) return typeof state === 'number' ? reloadedCopy(state) : state;
  const exact = exactInitial(state, initial);
  if (exact === undefined && isStoredState(state)) return state;
  let form = exact ?? reloadedForms.get(state);
  if (form === undefined) {
    form = isLoaded(state) ? state : reloadedCopy(state, fixedOf?.(state));
    if (form === state && !isLoaded(state)) return state;
    freeze(form);
    if (form !== state) reloadedForms.set(state, form);
  }
  noteStoredState(form);
  return form as S;
};

/** The stored form of `after`, which a user's code has made from `before`. Throws a `NotStorable`. */
export const storedAfter = <S>(before: unknown, after: S, occasion: Exclude<Occasion, 'reload'>): S => {
  const stored = storedForm(before, after, occasion, warnOfLoss);
  if (isObject(stored) && (!isObject(before) || isStoredState(before))) noteStoredState(stored);
  return stored;
};

const storedAfterStep = (name: string, before: unknown, after: unknown): unknown => {
  try {
    return storedAfter(before, after, 'step');
  } catch (error) {
    if (!(error instanceof NotStorable)) throw error;
    throw new ImpureStep(`after ${name}, ${error.message}`).quoting(error.message);
  }
};

/** In a checker: for a stored state, the objects that the code has returned, if some of them are shared. */
const unstoredStates = new WeakMap<object, unknown>();

type Result = { readonly state: unknown } | undefined;

/** Repeats a step on the unstored objects, and returns its state. Throws an `ImpureStep` if the result differs. */
const unstoredAfter = <S, R extends Result>(name: string, before: S, step: (state: S) => R, result: R): unknown => {
  if (!unstoredStates.has(before as object)) return result?.state;
  const state = unstoredStates.get(before as object) as S;
  const expected = step(state);
  if (runsDiffer(expected, result) === undefined) return expected?.state;
  const why = reloadDifference(name, { state }, (other) => runsDiffer(expected, step(other.state)) !== undefined);
  throw new ImpureStep(why).quoting(why);
};

/**
 * Runs `step`, which must check that its state is storable, on `state` as a reload would give it, and brings its result
 * into that form. An unchanged state keeps its identity, by which a leader recognizes a read. A checker also reports a
 * result that depends on shared objects, under the function's `name`.
 */
export const withReloadedState = <S, R extends Result>(
  name: string,
  state: S,
  step: (state: S) => R,
  origin?: Origin<S>,
): R => {
  const before = asReloaded(state, origin);
  const result = step(before);
  const unstored = stepMode().reportsWrites ? unstoredAfter(name, before, step, result) : undefined;
  if (result === undefined) return result;
  if (result.state === before) return Object.is(before, state) ? result : { ...result, state };
  const after = storedAfterStep(name, before, result.state);
  if (isObject(unstored) && after !== before && hasSharedPart(unstored)) unstoredStates.set(after as object, unstored);
  return { ...result, state: after };
};
