/**
 * Compiles terms to JavaScript functions. Terms that are compiled before the first of them is called share one program.
 */
import { HeapError } from '../heap.js';
import { AssertionFailure } from '../library/tlc.js';
import { type Analysis, levels } from '../modules/facts.js';
import type { Local, Term, Variable } from '../modules/terms.js';
import type { Runtime } from '../runtime/runtime.js';
import { isStackOverflow, type Span, TlaError } from '../syntax/source.js';
import { settled } from '../values/hash.js';
import { evaluation, reserveValue, type Value, ValueError } from '../values/value.js';
import { writeAction } from './actions.js';
import { Code } from './code.js';
import {
  type Emitter,
  newState,
  type Place,
  type Shared,
  type State,
  topPlace,
  withLocals,
  writeLevel,
} from './emitter.js';
import { fail } from './support.js';
import { writeTest, writeValue } from './values.js';

/** An expression has no value, or an assertion failed. */
export class EvaluationError extends TlaError {
  override readonly name: string = 'EvaluationError';
  readonly isAssertion: boolean;

  constructor(span: Span | undefined, sentence: string, isAssertion = false) {
    super(span, sentence);
    this.isAssertion = isAssertion;
  }
}

/**
 * Evaluates a term in a state, or in a step to `next`, with values for its free locals. Throws an `EvaluationError`.
 */
export type Evaluator<T = Value> = (state: State, next?: State, locals?: readonly Value[]) => T;

/**
 * Calls `found` with each state that satisfies an action from `state`, or an initial predicate. True stops the search.
 */
export type Generator = (state: State, found: (next: State) => boolean, locals?: readonly Value[]) => boolean;

type Entry = (state: State, second: unknown, third: unknown) => unknown;

interface Program {
  readonly emitter: Emitter;
  readonly entries: string[];
  linked: ReturnType<Code['link']> | undefined;
}

const described = (error: unknown, span: Span | undefined): unknown => {
  if (error instanceof ValueError)
    return new EvaluationError(error.span ?? span, error.message, error instanceof AssertionFailure);
  if (error instanceof HeapError) return new EvaluationError(span, error.sentence);
  if (error instanceof RangeError && /string length|BigInt/.test(error.message))
    return new EvaluationError(span, `this value is too large (${error.message}); use smaller sets`);
  if (isStackOverflow(error))
    return new EvaluationError(span, 'the recursion is too deep; check that it reaches a base case');
  return error;
};

/** The model checker's own work on a successor is no part of the evaluation. */
const deliver = (found: (next: State) => boolean, next: State): boolean => {
  const { mode } = evaluation;
  reserveValue(next.length);
  evaluation.mode = 'idle';
  const stops = found(next);
  evaluation.mode = mode;
  return stops;
};

/** `place`, where `locals` have the values that the entry is called with. */
const withGivenLocals = ({ code }: Emitter, place: Place, locals: readonly Local[]): Place =>
  withLocals(
    place,
    locals,
    locals.map((_, i) => ({ name: code.define(`locals[${i}]`), isLazy: false })),
  );

export class Compiler {
  readonly shared: Shared;
  readonly #variables: readonly Variable[];
  #program: Program | undefined;

  constructor(
    analysis: Analysis,
    runtime: Runtime,
    variables: readonly Variable[],
    layout: Pick<Shared, 'slotCount' | 'levelSlot' | 'readsFiles' | 'results'>,
  ) {
    this.#variables = variables;
    const probe = { index: 0, disjunct: '', instance: 0, isTracing: false, args: [] };
    this.shared = {
      analysis,
      runtime,
      variableCount: variables.length,
      ...layout,
      constants: new Map(),
      actions: [],
      probe,
    };
  }

  /**
   * Throws a `TlaError` if the term cannot be compiled. `locals` are its free locals. Nothing in the result is lazy if
   * `settles`.
   */
  value(term: Term, locals: readonly Local[] = [], settles = false): Evaluator {
    return this.#entry(term, (emitter, place) => {
      const value = emitter.value(term, withGivenLocals(emitter, place, locals));
      emitter.code.line(`return ${settles ? emitter.code.call(term.span, settled, value) : value};`);
    }) as Evaluator;
  }

  /** Like `value`, for a term that must be TRUE or FALSE. */
  predicate(term: Term): Evaluator<boolean> {
    return this.#entry(term, (emitter, place) =>
      emitter.code.line(`return ${emitter.test(term, place)};`),
    ) as Evaluator<boolean>;
  }

  /** The value of a constant term. */
  constant(term: Term): Value {
    const { level, isImpure } = this.shared.analysis.of(term);
    // TLCGet and TLCSet have the level of a variable, but an assumption may use them.
    if (level > (isImpure ? levels.state : levels.constant))
      throw new TlaError(term.span, 'this expression depends on a variable; expected a constant');
    const pending = this.#program;
    this.#program = undefined;
    try {
      return this.value(term)([]);
    } finally {
      this.#program = pending;
    }
  }

  /** While `found` runs, `shared.probe` says which action was taken. `name` is that of steps with no other name. */
  generator(term: Term, isInitial: boolean, name: string, locals: readonly Local[] = []): Generator {
    return this.#entry(term, (emitter, { frame }) => {
      const { code, probe } = emitter;
      const assigned = newState(emitter, undefined);
      const top = topPlace({ current: isInitial ? assigned : frame.current, next: assigned, isInitial });
      const place = withGivenLocals(emitter, top, locals);
      const missing = (variable: string): never => {
        const action = isInitial ? { name: 'the initial predicate', span: term.span } : emitter.actions[probe.index];
        const advice = isInitial
          ? `${variable} = ... or ${variable} \\in ...`
          : `${variable}' = ... or UNCHANGED ${variable}`;
        if (action === undefined) return fail(`${variable} has no value`);
        throw new EvaluationError(action.span, `${action.name} gives the variable ${variable} no value; add ${advice}`);
      };
      const values = this.#variables.map((variable) =>
        isInitial && variable.slot === emitter.levelSlot
          ? '1'
          : `${assigned.name}[${variable.slot}] ?? ${code.use(missing)}(${code.use(variable.name)})`,
      );
      if (!isInitial) writeLevel(emitter, frame.current, assigned, 1);
      code.line(`const finish = () => ${code.use(deliver)}(second, [${values.join(', ')}]);`);
      const then = { name: 'finish', write: () => code.line('if (finish()) return true;') };
      emitter.action(term, place, then, isInitial ? undefined : { name, span: term.span, args: [] });
      code.line('return false;');
    }) as Generator;
  }

  #newProgram(): Program {
    const emitter: Emitter = {
      ...this.shared,
      code: new Code(),
      globals: new Map(),
      cached: new Map(),
      value: (term, place) => writeValue(emitter, term, place),
      test: (term, place) => writeTest(emitter, term, place),
      action: (term, place, then, step) => writeAction(emitter, term, place, then, step),
    };
    return { emitter, entries: [], linked: undefined };
  }

  #entry(term: Term, write: (emitter: Emitter, place: Place) => void): Entry {
    if (this.#program === undefined || this.#program.linked !== undefined) this.#program = this.#newProgram();
    const program = this.#program;
    const { emitter, entries } = program;
    const { code, runtime } = emitter;
    const name = code.fresh('f');
    const frame = {
      current: { name: 'state', instance: undefined },
      next: { name: 'second', instance: undefined },
      isInitial: false,
    };
    code.into(code.top, () =>
      code.nest(`function ${name}(state, second, locals) {`, () => write(emitter, topPlace(frame))),
    );
    const index = entries.push(name) - 1;
    let run: Entry | undefined;
    return (state, second, third) => {
      const { draws, state: outer } = runtime;
      const { mode } = evaluation;
      try {
        if (run === undefined) {
          program.linked ??= code.link(entries);
          run = program.linked.functions[index] as Entry;
        }
        runtime.draws = 0;
        runtime.state = state;
        evaluation.mode = runtime.isStrict ? 'strict' : 'lenient';
        return run(state, second, third);
      } catch (error) {
        throw described(error, program.linked?.site() ?? term.span);
      } finally {
        runtime.draws = draws;
        runtime.state = outer;
        evaluation.mode = mode;
      }
    };
  }
}
