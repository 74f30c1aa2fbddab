/** A TLA+ module as the spec of a system that is written in TypeScript. */
import type { Change, Cluster, ServiceRefinement, Tagged } from '../../refinement/cluster/cluster.js';
import { equalValues, showValue } from '../../refinement/values/index.js';
import { holds, violated } from '../../spec/check.js';
import { E, O } from '../../spec/prelude.js';
import type { SentSet, Service } from '../../spec/service.js';
import type { State } from '../compiler/emitter.js';
import { meanTheSame } from '../meaning/comparison.js';
import { formulasOf } from '../model/formulas.js';
import { TlaError } from '../syntax/source.js';
import { LoadedModule, memoized } from './loaded-module.js';

/** An action of the module with its arguments, such as `{ name: 'Grant', args: [node] }`. */
export interface TlaAction {
  readonly name: string;
  readonly args: readonly unknown[];
}

/** One step of the module. It must satisfy the next-state action, and also `action` if there is one. */
export interface TlaStep<V> {
  readonly action?: TlaAction | undefined;
  /** The values of the variables after the step. */
  readonly next: V;
}

/** `V` has one field for each variable of the module. */
export interface TlaServiceOptions<V> {
  /** The values of the module's constants. `String` and `Number` stand for the sets of all strings and integers. */
  readonly constants?: Readonly<Record<string, unknown>>;
  /** A TLC configuration that names the behavior, and may override definitions; by default `SPECIFICATION Spec`. */
  readonly configText?: string;
  /** Directories in which to look for other modules. */
  readonly libraries?: readonly string[];
  /** Uses only the translation in the file. By default it must agree with its PlusCal algorithm on every step. */
  readonly stored?: boolean;
  /** The initial state. It must satisfy the initial predicate. */
  readonly init: V;
  /** The operator `Op(packet)` or `Op(packet, sent)` that must hold for every packet. By default all are allowed. */
  readonly justifies?: string;
  /** The operator `Op(action, sent)` that must hold for every step. `action` is a record with `name` and `args`. */
  readonly asked?: string;
}

/** The options of `tlaRefinement`. */
export interface TlaRefinementOptions<S, M extends Tagged, G, V> extends TlaServiceOptions<V> {
  /** The abstraction function. It runs after every change, and must return values that are not modified later. */
  readonly abstract: (cluster: Cluster<S, M, G>) => V;
  /** The action that a change takes, if it changes the abstract state. By default any action of the module will do. */
  readonly actionOf?: (change: Change<S, M>) => TlaAction | undefined;
}

const serviceOf = <V extends object, M>(
  operators: LoadedModule,
  { init, justifies, asked }: TlaServiceOptions<V>,
): Service<V, TlaStep<V>, M> => {
  const { spec, behavior } = operators;
  operators.initialStateOf(init);
  const isStep = spec.compiler.predicate(behavior.next);
  // The arguments are tried as witnesses first, because the whole action may quantify over an infinite set.
  const isStepOf = ({ name, args }: TlaAction, before: State, after: State): boolean =>
    operators.stepTest(name)?.(before, after, operators.argumentsOf(name, args)) === true ||
    (operators.test(name, args, before, after) && isStep(before, after));
  const needsSent = justifies !== undefined && operators.arityOf(justifies, [1, 2]) === 2;
  if (asked !== undefined) operators.arityOf(asked, [2]);
  const setOf = (sent: SentSet<M>): Set<unknown> => new Set(sent.packets());
  return {
    name: spec.name,
    init,
    next: (state, { action, next }) => {
      const [before, after] = [operators.stateOf(state), operators.stateOf(next)];
      return (action === undefined ? isStep(before, after) : isStepOf(action, before, after)) ? O.some(next) : O.none;
    },
    justifies: (state, packet, sent) =>
      justifies === undefined ||
      operators.test(justifies, needsSent ? [packet, setOf(sent)] : [packet], operators.stateOf(state))
        ? holds
        : violated('TLA_PACKET_UNJUSTIFIED', `every packet satisfies ${justifies} of ${spec.name}`, {
            packet: showValue(packet),
            state: showValue(state),
          }),
    asked: ({ action = { name: 'Next', args: [] }, next }, sent) =>
      asked === undefined || operators.test(asked, [action, setOf(sent)], operators.stateOf(next))
        ? holds
        : violated('TLA_STEP_UNASKED', `every step satisfies ${asked} of ${spec.name}`, { action: showValue(action) }),
  };
};

/**
 * The module in the file `path` as a service. Only its safety part is checked. Throws a `TlaError` if the module has a
 * mistake, an assumption is false, or `init` is not an initial state. The checks throw one if a formula has no value,
 * or if a stored translation and its PlusCal algorithm disagree.
 */
export const tlaService = <V extends object, M>(
  path: string,
  options: TlaServiceOptions<V>,
): Service<V, TlaStep<V>, M> => {
  const module = new LoadedModule(path, options);
  const { INVARIANT, PROPERTY } = module.spec.config.sections;
  for (const { text, span } of [...INVARIANT, ...PROPERTY])
    throw new TlaError(
      span,
      `a service does not check ${text}; remove it from configText, and check it with expectTla`,
    );
  const written = serviceOf<V, M>(module, options);
  const { storedTranslations } = module.spec;
  if (storedTranslations.length === 0 || options.stored === true) return written;
  const stale = (finding: string): TlaError =>
    new TlaError(
      undefined,
      `the stored translation in ${storedTranslations.join(', ')} is stale: ${finding}\nTranslate the algorithm again. If you edited the translation by hand, set "stored: true".`,
    );
  let refreshed: LoadedModule;
  let fresh: Service<V, TlaStep<V>, M>;
  try {
    refreshed = new LoadedModule(path, { ...options, refreshes: true });
    fresh = serviceOf(refreshed, options);
  } catch (error) {
    throw error instanceof TlaError ? stale(`with its PlusCal algorithm, ${error.message}`) : error;
  }
  const isSameBehavior = meanTheSame(formulasOf, module.spec, refreshed.spec);
  const isSameOperator = memoized((name) => meanTheSame((text) => text.formulasOfOperator(name), module, refreshed));
  /** `operator` is the one that the question evaluates, apart from the behavior. */
  const agreed = <R>(
    operator: string | undefined,
    ask: (service: typeof written) => R,
    allows: (result: R) => boolean,
    subject: unknown,
  ): R => {
    const result = ask(written);
    if (isSameBehavior && (operator === undefined || isSameOperator(operator))) return result;
    if (allows(result) === allows(ask(fresh))) return result;
    throw stale(`only ${allows(result) ? 'the translation' : 'the PlusCal algorithm'} allows ${showValue(subject)}`);
  };
  return {
    ...written,
    next: (state, step) =>
      agreed(step.action?.name, (one) => one.next(state, step), O.isSome, { before: state, ...step }),
    justifies: (state, packet, sent) =>
      agreed(options.justifies, (one) => one.justifies(state, packet, sent), E.isRight, packet),
    asked: (step, sent) => agreed(options.asked, (one) => one.asked?.(step, sent) ?? holds, E.isRight, step),
  };
};

/**
 * The `refinement` of a cluster model whose spec is the module in the file `path`. Every change of the cluster must
 * leave the abstract state unchanged, or be one step of the module. Throws as `tlaService` does.
 */
export const tlaRefinement = <S, M extends Tagged, G, V extends object>(
  path: string,
  options: TlaRefinementOptions<S, M, G, V>,
): ServiceRefinement<S, M, G, V, TlaStep<V>> => ({
  service: tlaService(path, options),
  abstract: options.abstract,
  steps: (cluster, change, state) => {
    const next = options.abstract(cluster);
    if (equalValues(state, next)) return [];
    const action = options.actionOf?.(change);
    return [action === undefined ? { next } : { action, next }];
  },
});
