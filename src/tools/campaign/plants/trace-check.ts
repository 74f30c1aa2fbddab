/** Checks that a caught plant gets what a user would ask for next: a trace, and a counterexample that replays. */
import { readCounterexample, writeCounterexample } from '../../../checks/counterexamples/counterexample.js';
import type { Counterexamples } from '../../../checks/counterexamples/counterexamples.js';
import type { RunOptions } from '../../../checks/simulator/run-result.js';
import { E } from '../../../spec/prelude.js';

/** Why the violation of `run` has no trace that replays; `undefined` if it has one. */
export const traceProblemOf = async (
  counterexamples: Counterexamples,
  run: RunOptions,
): Promise<string | undefined> => {
  const made = await counterexamples.make(run, { plant: undefined, shrink: undefined });
  if (E.isLeft(made)) return made.left;
  if (!made.right.deterministic) return 'two executions of its counterexample differ';
  const file = readCounterexample(JSON.parse(writeCounterexample(made.right.counterexample)));
  if (E.isLeft(file)) return file.left;
  const replayed = await counterexamples.replay(file.right);
  if (E.isLeft(replayed)) return replayed.left;
  if (!replayed.right.same || replayed.right.partedAt !== undefined) return 'its counterexample replays differently';
  const shown = await counterexamples.show(file.right);
  if (E.isLeft(shown)) return shown.left;
  return shown.right.found === undefined ? 'its trace ends without the violation' : undefined;
};
