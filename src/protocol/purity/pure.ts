/**
 * A node recovers by running its steps again from a checkpoint. This refuses a user's step that would not survive that,
 * before any of its packets is sent (docs/pure-steps.md).
 */
import { StopNode } from '../../spec/stop-node.js';
import { Probe, type Source, underProbe } from './ambient.js';
import { runsDiffer } from './runs-differ.js';
import { freeze, isFreezing, mayHoldBytes, pathText, storageMistake } from './storable.js';
import { watchWrites } from './write-watch.js';

/** A user's step cannot be recovered. The node stops, because an understudy would run the same code. */
export class ImpureStep extends StopNode {
  override readonly name = 'ImpureStep';
}

/** How messages name a function, and what they advise in place of a clock and of a random source. */
export interface StepWords {
  readonly name: string;
  readonly clock: string;
  readonly random: string;
}

/** A checked function. `twin` is the same function from a second copy of its module. */
export interface Checked {
  readonly name: string;
  readonly run: unknown;
  twin?: unknown;
  /** Whether it has been called. */
  hasRun: boolean;
}

let isInMemory = false;

/** Runs a node that has no data directory. It never recovers, so `unlessInMemory` skips its checks. */
export const runInMemory = async <A>(run: () => Promise<A>): Promise<A> => {
  isInMemory = true;
  try {
    return await run();
  } finally {
    isInMemory = false;
  }
};

/** `checked`, or `plain` during `runInMemory`. */
export const unlessInMemory =
  <A extends readonly unknown[], R>(checked: (...args: A) => R, plain: (...args: A) => R) =>
  (...args: A): R =>
    isInMemory ? plain(...args) : checked(...args);

const collectors = new Set<Checked[]>();

/** The result of `load`, and the checked functions that it defined for later use. */
export const collectChecked = async <A>(load: () => Promise<A>): Promise<readonly [A, readonly Checked[]]> => {
  const collected: Checked[] = [];
  collectors.add(collected);
  try {
    // Those that ran already belong to a service's self-test, and their number depends on its results.
    return [await load(), collected.filter(({ hasRun }) => !hasRun)];
  } finally {
    collectors.delete(collected);
  }
};

/** V8 gives the error of a write to a frozen object no code of its own. */
export const isWriteRefused = (error: unknown): error is TypeError =>
  error instanceof TypeError && /not extensible|read only|Cannot (delete|redefine|remove)/.test(error.message);

const modified = (name: string, detail: string, cause?: unknown): ImpureStep =>
  new ImpureStep(`${name} modified its state or another argument in place (${detail}). Return a changed copy instead`, {
    cause,
  });

const notDeterministic = (words: StepWords, why: string): ImpureStep =>
  new ImpureStep(`${words.name} is not deterministic, so a restart could not replay it: ${why}`);

const dependsOn = (words: StepWords, { name, kind }: Source): ImpureStep =>
  notDeterministic(words, `it depends on ${name}. ${kind === 'clock' ? words.clock : words.random}`);

const runUnder = <A extends readonly unknown[], R>(
  words: StepWords,
  probe: Probe,
  run: (...args: A) => R,
  args: A,
): R => {
  let result: R;
  try {
    result = underProbe(probe, run, args);
  } catch (error) {
    throw isWriteRefused(error) ? modified(words.name, error.message, error) : error;
  }
  // Two runs can draw the same small number by chance, so comparing them is not enough.
  if (probe.source?.kind === 'secret') throw dependsOn(words, probe.source);
  return result;
};

/** The two extremes alone would miss a test for one face of a die. */
const randomLevels = 32;

const placeOf = (path: (string | number)[]): string => (path.length === 0 ? '' : ` at ${pathText(path)}`);

/**
 * `run`, which throws an `ImpureStep` if its result depends on more than its arguments. Each call runs it twice.
 * `accept` sees the first result before the second run, and may throw.
 */
export const deterministic = <A extends readonly unknown[], R>(
  words: StepWords,
  run: (...args: A) => R,
): ((args: A, accept?: (result: R) => void) => R) => {
  const checked: Checked = { name: words.name, run, twin: undefined, hasRun: false };
  for (const collected of collectors) collected.push(checked);
  return (args, accept) => {
    checked.hasRun = true;
    const early = new Probe(0);
    const result = runUnder(words, early, run, args);
    accept?.(result);
    const levels = early.source?.kind === 'random' ? randomLevels : 1;
    let path: ReturnType<typeof runsDiffer>;
    for (let i = levels; i > 0 && path === undefined; i--)
      path = runsDiffer(result, runUnder(words, new Probe(i / levels), run, args));
    if (path !== undefined) {
      // A function that only logs the time may differ for another reason.
      if (early.source && !runsDiffer(result, runUnder(words, new Probe(0), run, args)))
        throw dependsOn(words, early.source);
      throw notDeterministic(
        words,
        `two calls with the same arguments gave different results${placeOf(path)}. Keep counters and other variables in the state, not in the module`,
      );
    }
    if (checked.twin === undefined) return result;
    const inTwin = runsDiffer(result, runUnder(words, new Probe(0), checked.twin as typeof run, args));
    if (inTwin === undefined) return result;
    throw notDeterministic(
      words,
      `its result${placeOf(inTwin)} depends on a time or a random number that its module read while loading. Use a constant`,
    );
  };
};

/** Throws an `ImpureStep` unless a checkpoint can hold `state`, which the function `name` made from `before`. */
export const assertStorable = (name: string, before: unknown, state: unknown): void => {
  const mistake = storageMistake(before, state);
  if (mistake !== undefined) throw new ImpureStep(`after ${name}, ${mistake}`);
};

/**
 * `step`, which throws an `ImpureStep` unless it is deterministic, leaves its state and its input unchanged, and
 * returns a state that can be stored. `inputOf` selects the input among the arguments.
 */
export const pureStep = <A extends readonly [unknown, ...unknown[]], R extends { readonly state: unknown } | undefined>(
  words: StepWords,
  step: (...args: A) => R,
  inputOf?: (args: A) => unknown,
): ((...args: A) => R) => {
  const run = deterministic(words, step);
  return (...args) => {
    const state = args[0];
    const input = inputOf?.(args);
    freeze(state);
    freeze(input);
    const findWrite = mayHoldBytes() || !isFreezing() ? watchWrites([input, state]) : undefined;
    return run(args, (result) => {
      const written = findWrite?.();
      if (written !== undefined) throw modified(words.name, `it wrote to ${written}`);
      if (result instanceof Promise) throw new ImpureStep(`${words.name} must not be asynchronous`);
      if (result) assertStorable(words.name, state, result.state);
    });
  };
};
