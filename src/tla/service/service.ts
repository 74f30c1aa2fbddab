/** A TLA+ module as the spec of a system that is written in TypeScript. */
import type { Change, Cluster, ServiceRefinement, Tagged } from '../../refinement/cluster/cluster.js';
import { equalValues, showValue } from '../../refinement/values/index.js';
import { holds, violated } from '../../spec/check.js';
import { O } from '../../spec/prelude.js';
import type { SentSet, Service } from '../../spec/service.js';
import type { Evaluator } from '../compiler/compiler.js';
import type { State } from '../compiler/emitter.js';
import { behaviorOf } from '../model/behavior.js';
import { operatorNamed } from '../model/overrides.js';
import { loadSpec, type Spec } from '../model/spec.js';
import { constantAs } from '../model/temporal.js';
import { counted } from '../modules/references.js';
import { callOf, localTerm } from '../modules/terms.js';
import { Source, TlaError } from '../syntax/source.js';
import type { Name } from '../syntax/tree.js';
import { asBoolean } from '../values/expect.js';
import { fromJavaScript } from './from-javascript.js';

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
  /** The values of the module's constants. */
  readonly constants?: Readonly<Record<string, unknown>>;
  /** A TLC configuration that names the behavior, and may override definitions; by default `SPECIFICATION Spec`. */
  readonly configText?: string;
  /** Directories in which to look for other modules. */
  readonly libraries?: readonly string[];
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

const nameOf = (text: string): Name => ({
  text,
  span: { source: new Source('the options of the service', text), start: 0, end: text.length },
});

/** Evaluates the operators of a module on JavaScript values. */
class Operators {
  readonly #spec: Spec;
  readonly #compiled = new Map<string, Evaluator>();
  readonly #states = new WeakMap<object, State>();

  constructor(spec: Spec) {
    this.#spec = spec;
  }

  stateOf(values: object): State {
    const { variables, atoms } = this.#spec.modules;
    const state =
      this.#states.get(values) ??
      variables.map(({ name }) => fromJavaScript(Reflect.get(values, name), atoms, `the variable ${name}`));
    this.#states.set(values, state);
    return state;
  }

  /** The number of the operator's parameters, which must be one of `allowed`. */
  arityOf(text: string, allowed: readonly number[]): number {
    const { parameters, span } = operatorNamed(this.#spec.modules, nameOf(text));
    if (allowed.includes(parameters.length)) return parameters.length;
    throw new TlaError(span, `${text} takes ${counted(parameters.length)}; expected ${allowed.join(' or ')}`);
  }

  test({ name, args }: TlaAction, state: State, next?: State): boolean {
    const { modules, compiler } = this.#spec;
    this.arityOf(name, [args.length]);
    const operator = operatorNamed(modules, nameOf(name));
    const { parameters, span } = operator;
    const evaluate =
      this.#compiled.get(name) ??
      compiler.value(
        callOf(
          operator,
          parameters.map((local) => localTerm(local, span)),
          span,
        ),
        parameters,
      );
    this.#compiled.set(name, evaluate);
    const result = evaluate(
      state,
      next,
      args.map((arg, i) => fromJavaScript(arg, modules.atoms, `argument ${i + 1} of ${name}`)),
    );
    if (typeof result !== 'boolean')
      throw new TlaError(span, `the value of ${name} is not a Boolean; expected TRUE or FALSE`);
    return result;
  }
}

/**
 * The module in the file `path` as a service. Only its safety part is checked. Throws a `TlaError` if the module has a
 * mistake, an assumption is false, or `init` is not an initial state. The checks throw one if a formula has no value.
 */
export const tlaService = <V extends object, M>(
  path: string,
  options: TlaServiceOptions<V>,
): Service<V, TlaStep<V>, M> => {
  const { constants = {}, configText = 'SPECIFICATION Spec', libraries, init, justifies, asked } = options;
  const spec = loadSpec(path, { configText, libraries, isLenient: true }, (atoms) =>
    Object.entries(constants).map(([text, value]) => ({
      name: nameOf(text),
      module: undefined,
      replacement: { value: fromJavaScript(value, atoms, `the constant ${text}`) },
    })),
  );
  const behavior = behaviorOf(spec);
  if (behavior === undefined)
    throw new TlaError(undefined, 'configText names no behavior; add SPECIFICATION, or both INIT and NEXT');
  for (const assumption of spec.modules.assumptions)
    if (!constantAs(spec, assumption, asBoolean))
      throw new TlaError(assumption.span, 'this assumption is false; change the constants');
  const operators = new Operators(spec);
  if (!spec.compiler.predicate(behavior.init)(operators.stateOf(init)))
    throw new TlaError(
      behavior.init.span,
      `init is ${showValue(init)}; expected a state that satisfies this initial predicate`,
    );
  const isStep = spec.compiler.predicate(behavior.next);
  const needsSent = justifies !== undefined && operators.arityOf(justifies, [1, 2]) === 2;
  if (asked !== undefined) operators.arityOf(asked, [2]);
  const setOf = (sent: SentSet<M>): Set<unknown> => new Set(sent.packets());
  return {
    name: spec.name,
    init,
    next: (state, { action, next }) => {
      const [before, after] = [operators.stateOf(state), operators.stateOf(next)];
      return isStep(before, after) && (action === undefined || operators.test(action, before, after))
        ? O.some(next)
        : O.none;
    },
    justifies: (state, packet, sent) =>
      justifies === undefined ||
      operators.test({ name: justifies, args: needsSent ? [packet, setOf(sent)] : [packet] }, operators.stateOf(state))
        ? holds
        : violated('TLA_PACKET_UNJUSTIFIED', `every packet satisfies ${justifies} of ${spec.name}`, {
            packet: showValue(packet),
            state: showValue(state),
          }),
    asked: ({ action = { name: 'Next', args: [] }, next }, sent) =>
      asked === undefined || operators.test({ name: asked, args: [action, setOf(sent)] }, operators.stateOf(next))
        ? holds
        : violated('TLA_STEP_UNASKED', `every step satisfies ${asked} of ${spec.name}`, { action: showValue(action) }),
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
