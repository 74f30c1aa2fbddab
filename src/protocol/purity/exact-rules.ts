/**
 * Tells the code below a step which rules apply to it, in a service without an engine. Such a step has no `ActiveCode`,
 * because it runs inside the user's handlers.
 */

let isExact = false;

/** Runs a step under the rules that `recordingVersion` brings to the engines, or under the earlier ones. */
export const underRules = <A>(areExact: boolean, step: () => A): A => {
  const outer = isExact;
  isExact = areExact;
  try {
    return step();
  } finally {
    isExact = outer;
  }
};

/** Whether a step is running under those rules. The answer follows from the state, so a replay gets the same one. */
export const hasExactRules = (): boolean => isExact;
