/** The verdict on a spec with all its warnings. It covers both a PlusCal algorithm and its stored translation. */
import type { WalkOptions } from '../../checks/explorer/random-walks.js';
import { aboutAlgorithm, aboutStoredText } from '../modules/stored-translations.js';
import { TlaError } from '../syntax/source.js';
import { CompiledSpec, type PrepareOptions, type Sampled, type Searched, type SearchOptions } from './compiled-spec.js';
import type { Spec } from './spec.js';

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
  /** The same spec with fresh translations, if it has stored ones. An error counts only after those have passed. */
  readonly #refreshed: CompiledSpec | TlaError | undefined;
  readonly #warnings = new Set<string>();
  readonly #warn: (line: string) => void;

  /** Throws a `TlaError` for a mistake in the text of the spec or of its configuration. */
  constructor(path: string, options: PrepareOptions = {}) {
    this.#warn = (line) => {
      if (!this.#warnings.has(line)) options.warn?.(line);
      this.#warnings.add(line);
    };
    this.#written = new CompiledSpec(path, { ...options, warn: this.#warn });
    this.spec = this.#written.spec;
    this.livenessProperties = this.#written.livenessProperties;
    if (options.stored === true || this.spec.storedTranslations.length === 0) return;
    try {
      this.#refreshed = new CompiledSpec(path, { ...options, warn: this.#warn, print: undefined, refreshes: true });
    } catch (error) {
      if (!(error instanceof TlaError)) throw error;
      this.#refreshed = new TlaError(undefined, `${error.message}\n${aboutAlgorithm(this.spec.storedTranslations)}`);
    }
  }

  /** Visits every state. Throws a `TlaError`, or an `ExploreRefusal` if a checkpoint cannot be used. */
  explore(options: SearchOptions = {}): Promise<SpecResult> {
    // These files describe the states of the stored text.
    const { checkpoint: _checkpoint, resume: _resume, dot: _dot, ...withoutFiles } = options;
    return this.#verdict(
      options,
      (text, limit) => text.explore({ ...(text === this.#written ? options : withoutFiles), ...limit }),
      ({ found, complete, exited }) => found.length === 0 && (complete || exited === true),
    );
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
    if (this.#refreshed !== undefined && passes(result)) {
      if (this.#refreshed instanceof TlaError) throw this.#refreshed;
      for (const line of this.#refreshed.spec.flagWarnings) this.#warn(line);
      const second = await check(this.#refreshed, { timeLimitMs: endMs - nowMs() });
      if (!passes(second)) {
        result = second;
        this.#warn(aboutAlgorithm(storedTranslations));
        for (const line of this.#refreshed.spec.fairnessHints) this.#warn(line);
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
