/** The verdict on a spec with all its warnings. It covers both a PlusCal algorithm and its stored translation. */
import type { WalkOptions } from '../../checks/explorer/random-walks.js';
import { meanTheSame } from '../meaning/comparison.js';
import { aboutAlgorithm, aboutStoredText } from '../modules/stored-translations.js';
import { TlaError } from '../syntax/source.js';
import { CompiledSpec, type PrepareOptions, type Sampled, type Searched, type SearchOptions } from './compiled-spec.js';
import { formulasOf } from './formulas.js';
import { loadSpec, type Spec } from './spec.js';

interface Warned {
  /** Every warning about the spec and its check. Absent if there are none. */
  readonly warnings?: readonly string[];
}

export type SpecResult = Searched & Warned;

/** A spec that is ready to be checked. The option `warn` receives each warning as soon as it is known. */
export class PreparedSpec {
  readonly spec: Spec;
  /** The names of the properties that only a complete search can check. */
  readonly livenessProperties: readonly string[];
  readonly #written: CompiledSpec;
  /**
   * The same spec with fresh translations, if it has stored ones. It is not compiled if they mean the same. An error
   * counts only after the stored ones have passed.
   */
  readonly #refreshed: CompiledSpec | Spec | TlaError | undefined;
  readonly #preparedInMs: number;
  readonly #warnings = new Set<string>();
  readonly #warn: (line: string) => void;

  /** Throws a `TlaError` for a mistake in the text of the spec or of its configuration. */
  constructor(path: string, options: PrepareOptions = {}) {
    this.#warn = (line) => {
      if (!this.#warnings.has(line)) options.warn?.(line);
      this.#warnings.add(line);
    };
    const startMs = performance.now();
    this.#written = new CompiledSpec(path, { ...options, warn: this.#warn });
    this.spec = this.#written.spec;
    this.livenessProperties = this.#written.livenessProperties;
    if (options.stored !== true && this.spec.storedTranslations.length > 0)
      this.#refreshed = this.#refresh(path, { ...options, warn: this.#warn, print: undefined, refreshes: true });
    this.#preparedInMs = performance.now() - startMs;
  }

  #refresh(path: string, options: PrepareOptions): CompiledSpec | Spec | TlaError {
    try {
      const fresh = loadSpec(path, options);
      return meanTheSame(formulasOf, this.spec, fresh) ? fresh : new CompiledSpec(path, options);
    } catch (error) {
      if (!(error instanceof TlaError)) throw error;
      return new TlaError(undefined, `${error.message}\n${aboutAlgorithm(this.spec.storedTranslations)}`);
    }
  }

  /** Visits every state. Throws a `TlaError`, or an `ExploreRefusal` if a checkpoint cannot be used. */
  async explore(options: SearchOptions = {}): Promise<SpecResult> {
    // These files describe the states of the stored text.
    const { checkpoint: _checkpoint, resume: _resume, dot: _dot, ...withoutFiles } = options;
    let seconds = this.#preparedInMs / 1_000;
    const result = await this.#verdict(
      options,
      async (text, limit) => {
        const searched = await text.explore({ ...(text === this.#written ? options : withoutFiles), ...limit });
        seconds += searched.seconds;
        return searched;
      },
      ({ found, complete, exited }) => found.length === 0 && (complete || exited === true),
    );
    return { ...result, seconds };
  }

  /** Checks everything but liveness on random behaviors. Throws a `TlaError`, or a `ModelFault` for a slow step. */
  walk(options: WalkOptions = {}): Promise<Sampled & Warned> {
    return this.#verdict(
      options,
      (text, limit) => text.walk({ ...options, ...limit }),
      ({ found, stopped }) => found.length === 0 && stopped === undefined && options.signal?.aborted !== true,
    );
  }

  async #verdict<R extends object>(
    { timeLimitMs = Number.POSITIVE_INFINITY, nowMs = () => performance.now() }: SearchOptions | WalkOptions,
    check: (text: CompiledSpec, limit: { readonly timeLimitMs: number }) => Promise<R>,
    passes: (result: R) => boolean,
  ): Promise<R & Warned> {
    const { storedTranslations } = this.spec;
    const endMs = nowMs() + timeLimitMs;
    let result = await check(this.#written, { timeLimitMs });
    const refreshed = this.#refreshed;
    if (refreshed !== undefined && passes(result)) {
      if (refreshed instanceof TlaError) throw refreshed;
      const differs = refreshed instanceof CompiledSpec;
      const { flagWarnings, fairnessHints } = differs ? refreshed.spec : refreshed;
      for (const line of flagWarnings) this.#warn(line);
      const second = differs ? await check(refreshed, { timeLimitMs: endMs - nowMs() }) : result;
      if (!passes(second)) {
        result = second;
        this.#warn(aboutAlgorithm(storedTranslations));
        for (const line of fairnessHints) this.#warn(line);
      }
    } else if (storedTranslations.length > 0) this.#warn(aboutStoredText(storedTranslations));
    return this.#warnings.size === 0 ? result : { ...result, warnings: [...this.#warnings] };
  }
}

/** Checks every state of the spec in the file `path`. Throws a `TlaError` for a mistake in the text. */
export const checkSpec = async (path: string, options: PrepareOptions & SearchOptions = {}): Promise<SpecResult> => {
  const { config, configText, libraries, translate, stored, weakenings, property, deadlock, safetyOnly, ...rest } =
    options;
  const { print, warn, seed, env, data, ...search } = rest;
  const files = { config, configText, libraries, translate, stored, weakenings };
  const runtime = { print, warn, seed, env, data, workers: search.workers };
  return new PreparedSpec(path, { ...files, ...runtime, property, deadlock, safetyOnly }).explore(search);
};
