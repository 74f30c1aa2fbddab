/** The checks of a protocol's initial state. */
import { assertStorable, copying, deterministic, unlessInMemory } from './pure.js';
import { freeze } from './storable.js';

type Strip = (state: never) => unknown;

const storedForms = new WeakMap<object, Strip>();

/** Only a system knows which fields of its protocol's state are stored. The fixed ones may hold anything. */
export const declareStoredForm = (init: object, strip: Strip): void => {
  storedForms.set(init, strip);
};

/** Wraps `init` to throw an `ImpureStep` unless it is deterministic and its result can be stored. */
export const pureInit = <A extends readonly unknown[], S>(init: (...args: A) => S): ((...args: A) => S) => {
  const advice = 'Start from a constant, and set the field in onStart or in an onBoot action';
  // The constants become a part of the frozen state, and `init` may sort its list of nodes, for example.
  const run = deterministic({ name: 'init', clock: advice, random: advice }, copying<A, S>('state')(init));
  const checked: typeof init = unlessInMemory(
    (...args: A): S =>
      run(args, (state) => {
        const stored = storedForms.get(checked)?.(state as never);
        freeze(state);
        assertStorable('init', undefined, stored);
      }),
    init,
  );
  return checked;
};
