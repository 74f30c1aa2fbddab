/**
 * A node recovers by running its steps again from a checkpoint. These checks refuse a user's step that could not be
 * recovered in that way, before any of its packets is sent (docs/write-a-protocol.md).
 */
import { ownMessage } from '../../spec/error-stack.js';
import { StopNode } from '../../spec/stop-node.js';
import { Probe, type Source, underProbe } from './ambient.js';
import { Copies } from './copies.js';
import { type CopyScope, mayWriteState, scopesFor, warnOfWrite } from './in-place.js';
import { inMode, setStepMode, stepMode } from './mode.js';
import { runsDiffer } from './runs-differ.js';
import { freeze, isFreezing, mayHoldBytes, pathText, storageMistake } from './storable.js';
import { type WriteWatch, watchWrites } from './write-watch.js';

/** A user's step cannot be recovered. The node stops, because an understudy would run the same code. */
export class ImpureStep extends StopNode {
  override readonly name = 'ImpureStep';
}

/** A function's name in error messages, and the advice to give if it reads a clock or a random source. */
export interface StepWords {
  readonly name: string;
  readonly clock: string;
  readonly random: string;
}

/**
 * A function that `deterministic` has wrapped. If its module read a clock or a random source while loading, the module
 * is loaded again with other readings, and `twin` is the same function from that copy. Both must give equal results.
 */
export interface Checked {
  readonly name: string;
  readonly run: unknown;
  twin?: unknown;
  /** Whether it has been called. */
  hasRun: boolean;
}

type Step<A extends readonly unknown[], R> = (...args: A) => R;

/** Runs a node that has no data directory. It never recovers, so `unlessInMemory` skips its checks. */
export const runInMemory = async <A>(run: () => Promise<A>): Promise<A> => {
  setStepMode({ ...stepMode(), skipsChecks: true });
  try {
    return await run();
  } finally {
    setStepMode({ ...stepMode(), skipsChecks: false });
  }
};

/** Like `runInMemory`, for the synchronous work of a search whose findings are replayed with the checks. */
export const withoutPurityChecks = <A>(work: () => A): A => inMode({ skipsChecks: true }, work);

/** `checked`, or `plain` during `runInMemory` and `withoutPurityChecks`. */
export const unlessInMemory =
  <A extends readonly unknown[], R>(checked: (...args: A) => R, plain: (...args: A) => R) =>
  (...args: A): R =>
    stepMode().skipsChecks ? plain(...args) : checked(...args);

const collectors = new Set<Checked[]>();

/** The result of `load`, and the checked functions that it defined for later use. */
export const collectChecked = async <A>(load: () => Promise<A>): Promise<readonly [A, readonly Checked[]]> => {
  const collected: Checked[] = [];
  collectors.add(collected);
  try {
    // Leave out functions that ran during the load. They belong to a service's self-test, and their number depends on
    // its results, whereas the lists from two copies of a module are paired by position.
    return [await load(), collected.filter(({ hasRun }) => !hasRun)];
  } finally {
    collectors.delete(collected);
  }
};

/** Whether `error` comes from a write to a frozen object. V8 gives it no code, so this matches the message. */
export const isWriteRefused = (error: unknown): error is TypeError =>
  error instanceof TypeError && /not extensible|read only|Cannot (delete|redefine|remove)/.test(ownMessage(error));

class WriteRefused extends ImpureStep {
  constructor(name: string, detail: string, cause?: unknown) {
    super(`${name} modified its state or another argument in place (${detail}). Return a changed copy instead`, {
      cause,
    });
  }
}

/** Two runs of one call have had different results. */
export class NotDeterministic extends ImpureStep {
  /** The `name` of the function's `StepWords`. */
  readonly step: string;

  constructor(words: StepWords, why: string) {
    super(`${words.name} is not deterministic, so a restart could not replay it: ${why}`);
    this.step = words.name;
  }
}

const dependsOn = (words: StepWords, { name, kind }: Source): ImpureStep =>
  new NotDeterministic(words, `it depends on ${name}. ${kind === 'clock' ? words.clock : words.random}`);

const runUnder = <A extends readonly unknown[], R>(
  words: StepWords,
  probe: Probe,
  run: (...args: A) => R,
  args: A,
): R => {
  try {
    return underProbe(probe, run, args);
  } catch (error) {
    throw isWriteRefused(error) ? new WriteRefused(words.name, error.message, error) : error;
  }
};

/**
 * The number of extra runs of a step that uses randomness, each with other values. Testing only the lowest and the
 * highest value would miss a branch on a middle one, such as one face of a die.
 */
const randomLevels = 32;

const placeOf = (path: (string | number)[]): string => (path.length === 0 ? '' : ` at ${pathText(path)}`);

/** Throws an `ImpureStep` if a function's result depends on the cryptographic values that it drew. */
class SecretCheck {
  readonly #words: StepWords;
  /** The probe of an aborted attempt, which may have cached a random value in the module before the retry. */
  #unfinished: Probe | undefined;
  #args: unknown;
  /**
   * The source of a random value that the module has cached. Later calls would reuse that value without calling the
   * generator, and so would pass the check. Once this is set, every call is therefore refused.
   */
  #kept: Source | undefined;

  constructor(words: StepWords) {
    this.#words = words;
  }

  /** Starts an attempt. The retries of one call are recognized by having the same `args` object. */
  begin(probe: Probe, args: unknown): void {
    if (args !== this.#args || this.#unfinished?.secrets === undefined) this.#unfinished = probe;
    this.#args = args;
  }

  /** Checks `result`, which came from the run under `first`. `again` repeats the call under another probe. */
  finish<R>(result: R, first: Probe, again: (probe: Probe) => R): void {
    const earlier = this.#unfinished;
    this.#unfinished = this.#args = undefined;
    this.#assertNotKept(result, earlier, first);
    if (first.secretSource === undefined) return;
    const levels = first.secrets?.hasNumber ? randomLevels : 1;
    for (let i = 0; i <= levels; i++) {
      const probe = new Probe(0, i / levels);
      if (runsDiffer(result, again(probe))) throw dependsOn(this.#words, first.secretSource);
      if (i === 0) this.#assertNotKept(result, first, probe);
    }
  }

  #assertNotKept(result: unknown, earlier: Probe | undefined, later: Probe): void {
    if (earlier?.secrets?.mayBeKeptIn(result, later.secrets)) this.#kept = earlier.secretSource;
    // This verdict belongs to the process and not to one call, so it must stop the node.
    if (this.#kept !== undefined) throw new ImpureStep(dependsOn(this.#words, this.#kept).message);
  }
}

/**
 * Wraps `step` to throw an `ImpureStep` if its result depends on more than its arguments. Each call runs it at least
 * twice, and more often if it uses randomness or has a `twin`. `accept` sees the first result before the second run,
 * and may throw. `wrap` is applied to every run.
 */
export const deterministic = <A extends readonly unknown[], R>(
  words: StepWords,
  step: Step<A, R>,
): ((args: A, accept?: (result: R) => void, wrap?: (step: Step<A, R>) => Step<A, R>) => R) => {
  const checked: Checked = { name: words.name, run: step, twin: undefined, hasRun: false };
  for (const collected of collectors) collected.push(checked);
  const secrets = new SecretCheck(words);
  return (args, accept, wrap) => {
    checked.hasRun = true;
    const run = wrap?.(step) ?? step;
    const early = new Probe(0);
    secrets.begin(early, args);
    const result = runUnder(words, early, run, args);
    accept?.(result);
    secrets.finish(result, early, (probe) => runUnder(words, probe, run, args));
    const levels = early.source?.kind === 'random' ? randomLevels : 1;
    let path: ReturnType<typeof runsDiffer>;
    for (let i = levels; i > 0 && path === undefined; i--)
      path = runsDiffer(result, runUnder(words, new Probe(i / levels), run, args));
    if (path !== undefined) {
      // Blame the clock or random source only if the original readings reproduce the original result. The function may
      // merely log the time, and differ because of a counter in its module.
      if (early.source && !runsDiffer(result, runUnder(words, new Probe(0), run, args)))
        throw dependsOn(words, early.source);
      throw new NotDeterministic(
        words,
        `two calls with the same arguments gave different results${placeOf(path)}. Keep counters and other variables in the state, not in the module`,
      ).quoting(placeOf(path));
    }
    if (checked.twin === undefined) return result;
    const twin = checked.twin as typeof step;
    const inTwin = runsDiffer(result, runUnder(words, new Probe(0), wrap?.(twin) ?? twin, args));
    if (inTwin === undefined) return result;
    throw new NotDeterministic(
      words,
      `its result${placeOf(inTwin)} depends on a time or a random number that its module read while loading. Use a constant`,
    ).quoting(placeOf(inTwin));
  };
};

/** Throws an `ImpureStep` unless a checkpoint can hold `state`, which the function `name` made from `before`. */
export const assertStorable = (name: string, before: unknown, state: unknown): void => {
  const mistake = storageMistake(before, state);
  if (mistake !== undefined) throw new ImpureStep(`after ${name}, ${mistake}`).quoting(mistake);
};

/**
 * What happens to a step that modifies its arguments: `warn` runs it again on copies, and `refuse` throws. Use `refuse`
 * only for APIs that have forbidden such writes in every release.
 */
export type OnWrite = 'warn' | 'refuse';

/**
 * Makes a step run on copies of its arguments. For each copy that the step modifies, adds the original to `changed`.
 */
export const copying =
  <A extends readonly unknown[], R>(scope: CopyScope, changed?: Set<unknown>) =>
  (step: Step<A, R>): Step<A, R> =>
  (...args) => {
    const copies = new Copies(scope === 'maps');
    const result = step(...(args.map((arg, i) => (i === 0 && scope === 'input' ? arg : copies.of(arg))) as never as A));
    for (const original of copies.finish(result)) changed?.add(original);
    return result;
  };

const noCopies: readonly CopyScope[] = ['nothing'];

/**
 * Wraps `step` to throw an `ImpureStep` unless it is deterministic and returns a state that can be stored. It leaves
 * its state and its input unchanged. `inputOf` selects the input among the arguments.
 */
export const pureStep = <A extends readonly [unknown, ...unknown[]], R extends { readonly state: unknown } | undefined>(
  words: StepWords,
  step: Step<A, R>,
  inputOf?: (args: A) => unknown,
  onWrite: OnWrite = 'refuse',
): Step<A, R> => {
  const { name } = words;
  const run = deterministic(words, step);
  const scopesNow = onWrite === 'warn' ? scopesFor(step) : () => noCopies;
  const attempt = (args: A, scope: CopyScope, watch: WriteWatch | undefined, isRetry: boolean): R => {
    const changed = scope === 'nothing' ? undefined : new Set<unknown>();
    const accept = (result: R): void => {
      const written = watch?.written();
      if (written !== undefined) throw new WriteRefused(name, `it wrote to ${written}`);
      if (changed?.has(args[0]) && !mayWriteState()) throw new WriteRefused(name, 'it wrote to its state');
      // An earlier attempt may have made the same write to the original, which would then take effect twice.
      if (isRetry && [...(changed ?? [])].some((part) => watch?.cannotUndo(part)))
        throw new WriteRefused(name, 'it wrote to a part that is too large or too deep to be restored');
      if (result instanceof Promise) throw new ImpureStep(`${name} must not be asynchronous`);
      if (result) assertStorable(name, args[0], result.state);
    };
    const result = run(args, accept, changed && copying(scope, changed));
    if (changed?.size) warnOfWrite(name, step);
    return result;
  };
  return (...args) => {
    const state = args[0];
    const input = inputOf?.(args);
    freeze(state);
    freeze(input);
    const watch = mayHoldBytes() || !isFreezing() ? watchWrites([input, state], onWrite === 'warn') : undefined;
    const scopes = scopesNow();
    for (let i = 0; ; i++) {
      try {
        return attempt(args, scopes[i] as CopyScope, watch, i > 0);
      } catch (error) {
        if (!(error instanceof WriteRefused) || i + 1 === scopes.length || watch?.undo() === false) throw error;
      }
    }
  };
};
