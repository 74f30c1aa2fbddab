/** The checks of a protocol's initial state. */
import { exactFormsIn, keepingForm } from '../values/exact-forms.js';
import { assertStorable, copying, deterministic, unlessInMemory } from './pure.js';
import { freeze } from './storable.js';

type Strip = (state: never) => unknown;

const storedForms = new WeakMap<object, Strip>();

/**
 * Registers the function that removes the fixed fields from the result of `init`. Those fields are never stored, so
 * they may hold any value. `defineSystem` calls this, because a protocol does not know which fields are fixed.
 */
export const declareStoredForm = (init: object, strip: Strip): void => {
  storedForms.set(init, strip);
};

/** The fields of `state` that are not stored. `init` is the protocol's. */
export const fixedFieldsOf = (init: object, state: unknown): object => {
  const stored = storedForms.get(init)?.(state as never);
  if (typeof stored !== 'object' || stored === null) return {};
  return Object.fromEntries(Object.entries(state as object).filter(([key]) => !Object.hasOwn(stored, key)));
};

/**
 * Wraps `init` to throw an `ImpureStep` unless it is deterministic and its result can be stored. With `hasVersions`,
 * the first checkpoints must stay readable for an earlier release, and so keep no exact forms.
 */
export const pureInit = <A extends readonly unknown[], S>(
  init: (...args: A) => S,
  hasVersions = false,
): ((...args: A) => S) => {
  const advice = 'Start from a constant, and set the field in onStart or in an onBoot action';
  // `init` gets a copy of the constants. It may modify them, for example by sorting the nodes, and any part of them
  // that it puts in the state is frozen below.
  const run = deterministic({ name: 'init', clock: advice, random: advice }, copying<A, S>('state')(init));
  const checked: typeof init = unlessInMemory(
    (...args: A): S =>
      run(args, (state) => {
        const stored = storedForms.get(checked)?.(state as never);
        freeze(state);
        assertStorable('init', undefined, stored);
        if (!hasVersions) for (const part of exactFormsIn(stored ?? state)) keepingForm(part);
      }),
    init,
  );
  return checked;
};
