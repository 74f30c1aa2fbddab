/** Checks one text of a spec: its assumptions, and then all of its states or some random behaviors. */

import { hash } from 'node:crypto';
import { exploreOnAllCores } from '../../checks/explorer/all-cores.js';
import { type Exploration, type ExploreOptions, ExploreRefusal } from '../../checks/explorer/exploration.js';
import { exploreLoadedInParallel } from '../../checks/explorer/parallel.js';
import { randomWalks, type Walked, type WalkOptions } from '../../checks/explorer/random-walks.js';
import type { ModelSource } from '../../checks/explorer/worker-protocol.js';
import type { Violation } from '../../spec/check.js';
import { EvaluationError } from '../compiler/compiler.js';
import type { State } from '../compiler/emitter.js';
import { excerptOf, placeOf } from '../syntax/source.js';
import { asBoolean } from '../values/expect.js';
import { type Behavior, behaviorOf } from './behavior.js';
import { asEvaluationError, violationFrom } from './failures.js';
import { type CompiledModel, compileModel } from './model.js';
import { postconditionsOf, withUnmatched } from './postconditions.js';
import { loadSpec, type Spec, type SpecOptions, withinStack } from './spec.js';
import { constantAs } from './temporal.js';
import { reportingTo, withThreadWarnings } from './thread-warnings.js';
import { type SpecViolation, violationReader } from './traces.js';
import { formulaWarnings } from './warnings.js';

export interface PrepareOptions extends SpecOptions {
  /** Checks only the invariants and properties whose names contain this text. */
  readonly property?: string | undefined;
  /** Skips the parts of properties that are about liveness. */
  readonly safetyOnly?: boolean | undefined;
}

export interface SearchOptions extends Omit<ExploreOptions, 'symmetry'> {
  /** The number of threads; 1 by default. */
  readonly workers?: number;
  /** With one worker, a long search may grow to this many threads, if that cannot change its result; 1 by default. */
  readonly workersMax?: number;
}

/**
 * The model checker's counts, and the violations in the terms of the spec. `fault` is an error that is not the spec's.
 */
export interface Searched
  extends Omit<Exploration, 'found' | 'open' | 'witnesses' | 'reached' | 'classes' | 'fault' | 'warnings'> {
  readonly found: readonly SpecViolation[];
  readonly fault: string | undefined;
  /** The number of threads that took part. Absent if there was nothing to search. */
  readonly workers?: number;
  /** Present if the spec ended the search with `TLCSet("exit", TRUE)`. */
  readonly exited?: true;
}

export interface Sampled
  extends Pick<Walked, 'walks' | 'steps' | 'stopped' | 'checked' | 'unexamined' | 'inconclusive'> {
  readonly found: readonly SpecViolation[];
}

/** Evaluation always ends, but one step may enumerate a great deal. */
const tlaStepMsMaxDefault = 300_000;

const withoutTrace = (violation: Violation): SpecViolation => ({
  ...violation,
  trace: [],
  loopFrom: undefined,
  failedAction: undefined,
});

const falseAssumptions = (spec: Spec): Violation[] => {
  const term = spec.modules.assumptions.find((assumption) => !constantAs(spec, assumption, asBoolean));
  if (term === undefined) return [];
  return [
    {
      code: 'ASSUMPTION',
      rule: 'this assumption is false',
      evidence: { at: placeOf(term.span), excerpt: excerptOf(term.span).join('\n') },
    },
  ];
};

/** Identifies the texts of a spec, which a worker thread reads again. */
export const digestOf = ({ texts }: Spec): string => hash('sha256', JSON.stringify(texts));

/** The model for a worker thread. `options` is `PrepareOptions` in JSON. */
export const workerModel = (path: string, options: string, channel: string, digest: string): CompiledModel['model'] => {
  const parsed = JSON.parse(options) as PrepareOptions & { readonly prints: boolean };
  const spec = loadSpec(path, {
    ...parsed,
    warn: reportingTo(channel),
    print: parsed.prints ? console.log : undefined,
  });
  if (digestOf(spec) !== digest) throw new Error(`${path} or a file that it uses has changed since the search began`);
  return compileModel(spec, behaviorOf(spec) as Behavior, parsed.property, parsed.safetyOnly).model;
};

/** A compiled spec whose assumptions have been checked and whose initial states are known. */
export class CompiledSpec {
  readonly spec: Spec;
  readonly #path: string;
  readonly #postconditions: () => Violation[];
  readonly #options: PrepareOptions;
  readonly #compiled: (CompiledModel & { readonly read: ReturnType<typeof violationReader> }) | undefined;
  /** What went wrong before the first state. */
  readonly #early: readonly SpecViolation[];

  /** Throws a `TlaError` for a mistake in the text of the spec or of its configuration. */
  constructor(path: string, options: PrepareOptions = {}) {
    const spec = loadSpec(path, options);
    this.spec = spec;
    this.#path = path;
    this.#postconditions = postconditionsOf(spec);
    this.#options = options;
    try {
      const behavior = withinStack(() => behaviorOf(spec));
      this.#early = withinStack(() => falseAssumptions(spec)).map(withoutTrace);
      if (behavior === undefined || this.#early.length > 0) return;
      const compiled = withinStack(() => compileModel(spec, behavior, options.property, options.safetyOnly));
      this.#compiled = { ...compiled, read: violationReader(spec, compiled.steps) };
      for (const warning of formulaWarnings(spec, behavior)) options.warn?.(warning);
    } catch (error) {
      this.#early = [withoutTrace(violationFrom(asEvaluationError(error)))];
    }
  }

  /** The names of the properties that only a complete search can check. */
  get livenessProperties(): readonly string[] {
    return this.#compiled?.model.temporal?.properties.map(({ name }) => name) ?? [];
  }

  /** Visits every state. Throws an `ExploreRefusal` if a checkpoint cannot be used. */
  async explore(given: SearchOptions = {}): Promise<Searched> {
    if (this.#compiled === undefined) {
      const found = this.#concluded(this.#early, true);
      const counts = { generated: 0, distinct: 0, depth: 0, cut: 0, ends: 0, seconds: 0, collisionProbability: 0 };
      const stopped = found.length === 0 ? undefined : 'violation';
      return {
        model: this.spec.name,
        ...counts,
        complete: found.length === 0,
        stopped,
        actions: [],
        found,
        fault: undefined,
      };
    }
    const { read, temporalError } = this.#compiled;
    const { isSequential, compiler } = this.spec;
    if (isSequential && (given.checkpoint ?? given.resume) !== undefined)
      throw new ExploreRefusal(
        'A checkpoint cannot hold the registers, statistics or files that this spec uses. Run it without one.',
      );
    const { warn } = this.#options;
    const result = await this.#search(this.#compiled, given);
    const {
      found,
      fault,
      warnings = [],
      open: _open,
      witnesses: _witnesses,
      reached: _reached,
      classes: _classes,
      ...counts
    } = result;
    for (const warning of warnings) warn?.(warning);
    const error = temporalError();
    const names = [...new Set(this.spec.compiler.shared.actions.map(({ name }) => name))].sort();
    // An action that was never taken is often a mistake, so it gets a row too.
    const actions = names.map(
      (action) => result.actions.find((row) => row.action === action) ?? { action, generated: 0, distinct: 0 },
    );
    const isSpecError = fault !== undefined && error instanceof EvaluationError;
    const all = isSpecError ? [...found, { ...violationFrom(error), trace: fault.trace, loopFrom: undefined }] : found;
    const exited = counts.stopped === 'interrupted' && compiler.shared.runtime.registers.wantsExit;
    const violations = this.#concluded(all.map(read), counts.complete || exited);
    // For the model checker, a step that fails leads to a state beyond the bounds.
    const cut = counts.cut - violations.filter(({ failedAction }) => failedAction !== undefined).length;
    const postconditions = counts.stopped === undefined || exited ? [] : this.spec.config.sections.POSTCONDITION;
    const unexamined = [...(counts.unexamined ?? []), ...postconditions.map(({ text }) => text)];
    return {
      ...counts,
      ...(unexamined.length > 0 && { unexamined }),
      cut,
      ...(exited && { exited }),
      actions,
      unreachedActions: actions.flatMap(({ action, generated }) => (generated === 0 ? [action] : [])),
      found: violations,
      fault: isSpecError ? undefined : fault?.sentence,
    };
  }

  #search(
    { model, isOrdered }: CompiledModel,
    { workers = 1, workersMax = 1, ...given }: SearchOptions,
  ): Promise<Exploration<State, number> & { readonly workers: number }> {
    const { isSequential } = this.spec;
    const options = {
      ...given,
      stepMsMax: given.stepMsMax ?? tlaStepMsMaxDefault,
    };
    const { print, warn } = this.#options;
    if (isSequential && workers > 1) warn?.('this spec uses registers, statistics or files, so one thread checks it');
    const sourceFor = (channel: string): ModelSource => ({
      module: import.meta.url,
      name: 'workerModel',
      args: [
        this.#path,
        JSON.stringify({ ...this.#options, prints: print !== undefined }),
        channel,
        digestOf(this.spec),
      ],
    });
    const threads = workersMax === 1 || isSequential || isOrdered() ? 1 : workersMax;
    return withThreadWarnings(warn, async (channel) =>
      workers === 1 || isSequential
        ? exploreOnAllCores(model, sourceFor(channel), threads, options)
        : { ...(await exploreLoadedInParallel(model, sourceFor(channel), workers, options)), workers },
    );
  }

  /** Checks everything but liveness on random behaviors. Throws a `ModelFault` if a step takes too long. */
  async walk(options: WalkOptions = {}): Promise<Sampled> {
    if (this.#compiled === undefined) return { walks: 0, steps: 0, found: this.#early };
    const { model, read } = this.#compiled;
    const {
      found,
      reached: _reached,
      ...counts
    } = await randomWalks(model, {
      ...options,
      stepMsMax: options.stepMsMax ?? tlaStepMsMaxDefault,
    });
    return {
      ...counts,
      found: this.#concluded(found.map(read), counts.stopped === undefined && options.signal?.aborted !== true),
    };
  }

  /** The postconditions are checked only if nothing else is wrong, and no limit has cut the check short. */
  #concluded(found: readonly SpecViolation[], isFinished: boolean): SpecViolation[] {
    const all = found.length === 0 && isFinished ? this.#postconditions().map(withoutTrace) : found;
    if (all.length === 0) this.spec.compiler.shared.runtime.inputs.warnOfUnreadData();
    return all.map((violation) => withUnmatched(this.spec, violation, this.#compiled?.monitor?.log.unmatched));
  }
}
