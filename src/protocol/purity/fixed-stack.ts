/** Runs code that no leader has tried first, so that it overflows the stack on every replica or on none. */
import { isStackOverflow, stackSlots, unoptimized, withLessStack } from './call-stack.js';
import { runsDiffer } from './runs-differ.js';

/** The fixed stack is a multiple of this, so that it does not depend on where the stack was measured. */
const stepSlots = 2048;

/** Code that needs at most this share of the stack fits on every replica, however V8 has compiled it. */
const safeShare = 1 / 4;

const unlessOverflow = <A>(run: () => A): A | undefined => {
  try {
    return run();
  } catch (error) {
    if (isStackOverflow(error)) return undefined;
    throw error;
  }
};

/** Calls `run` with exactly `slots` words of stack, whatever the depth of the caller. Needs unoptimized code. */
const withExactStack = <A>(slots: number, run: () => A): A => {
  const fits = (): boolean => true;
  fits();
  let free = 0;
  for (let step = 2 ** Math.floor(Math.log2(stackSlots())); step >= 1; step /= 2)
    if (unlessOverflow(() => Reflect.apply(fits, undefined, new Array(free + step).fill(0)))) free += step;
  return Reflect.apply(run, undefined, new Array(Math.max(0, free - slots)).fill(0));
};

/**
 * Calls the pure function `run`. If it needs much stack, it is repeated unoptimized, with all the stack except a fixed
 * reserve for the callers.
 */
export const withFixedStack = <A extends object>(run: () => A, hasOverflowed: (result: A) => boolean): A => {
  const result = run();
  const withheld = Math.floor(stackSlots() * (1 - safeShare));
  const shallow = hasOverflowed(result) ? undefined : unlessOverflow(() => withLessStack(withheld, run));
  // The results are compared because the code may catch the overflow itself.
  if (shallow !== undefined && runsDiffer(result, shallow) === undefined) return result;
  const exact = unoptimized(() => {
    // A function's first call needs extra stack for the compiler, which only some processes would have to spend.
    run();
    return withExactStack(Math.floor(stackSlots() / stepSlots - 0.5) * stepSlots, run);
  });
  return exact?.result ?? result;
};
