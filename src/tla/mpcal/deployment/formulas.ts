/** Evaluates a deployment's constants, and the other expressions in its section, for a cluster of one size. */
import { quantityIn } from '../../../operations/config/units.js';
import { type Span, TlaError } from '../../syntax/source.js';
import { type Context, Evaluator, noContext } from '../interpreter/evaluator.js';
import { type Expr, slotOf } from '../program/tree.js';
import type { SpecRuntime } from '../shared/layout.js';
import type { Formula, ResourceOptions } from '../shared/resource.js';
import { brief } from '../values/contents.js';
import { type Data, DataError } from '../values/data.js';
import { type Library, libraryOf } from '../values/library.js';
import type { Deployment, ResourceGroup } from './deployment.js';
import type { Entry } from './entry.js';
import { nodeCountName } from './linked-spec.js';

export class Formulas implements SpecRuntime {
  readonly library: Library;
  readonly evaluator: Evaluator = new Evaluator(this);
  readonly #deployment: Deployment;
  readonly #isSimulated: boolean;
  /** `undefined` while a constant is being evaluated. */
  readonly #constants = new Map<string, Data | undefined>();

  constructor(deployment: Deployment, nodeCount: number, isSimulated: boolean) {
    this.#deployment = deployment;
    this.#isSimulated = isSimulated;
    this.library = libraryOf(deployment.lowered.spec.atoms, deployment.lowered.spec.semantics);
    this.#constants.set(nodeCountName, nodeCount);
  }

  /** Throws a `TlaError` if the constant has no value. */
  constant(name: string): Data {
    const known = this.#constants.get(name);
    if (known !== undefined) return known;
    const { lowered, file } = this.#deployment;
    const { constants, simulatedConstants, scope } = lowered.spec;
    const term = (this.#isSimulated ? simulatedConstants.get(name) : undefined) ?? constants.get(name);
    if (term === undefined) {
      const meaning = scope.lookUp(name);
      throw new TlaError(
        meaning?.kind === 'operator' ? meaning.operator.span : undefined,
        `the constant ${name} has no value; add "${name}: ..." to deployment.constants in ${file.file}`,
      );
    }
    if (this.#constants.has(name)) throw new TlaError(term.span, `the value of ${name} depends on itself`);
    this.#constants.set(name, undefined);
    try {
      const value = this.evaluate(lowered.deploymentNames.lowering.value(term, new Map()), term.span);
      this.#constants.set(name, value);
      return value;
    } catch (error) {
      // Otherwise the next attempt would report a cycle instead of this error.
      this.#constants.delete(name);
      throw error;
    }
  }

  /** Throws a `TlaError` at `span` if `expr` has no value. */
  evaluate(expr: Expr, span: Span, context: Context = noContext): Data {
    try {
      return this.evaluator.function(expr)(context);
    } catch (error) {
      throw error instanceof DataError ? new TlaError(span, error.message) : error;
    }
  }

  /** The expression in `entry`, as a function of `parameters`. */
  formula(entry: Entry, parameters: readonly string[], expression = entry.expression()): Formula {
    const slots = parameters.map((name) => ({ name }));
    const names = slots.reduce(
      (outer, slot) => outer.withValue(slot.name, slotOf(slot)),
      this.#deployment.lowered.deploymentNames,
    );
    const run = this.evaluator.function(names.value(expression), slots);
    return (...args) => run(noContext, ...args);
  }

  /** The test for the set in `entry`, which may be infinite. */
  membership(entry: Entry): Formula {
    const set = entry.expression();
    const element = { kind: 'apply', name: 'element#', args: [], span: set.span } as const;
    return this.formula(entry, [element.name], { ...element, name: '\\in', args: [element, set] });
  }

  /** The whole number that `entry` gives for these arguments. Throws a `TlaError` unless it is from `min` to `max`. */
  number(entry: Entry, min: number, max: number, args: Readonly<Record<string, Data>> = {}): number {
    const where = Object.entries(args)
      .map(([name, value]) => ` for ${name} = ${brief(value)}`)
      .join('');
    try {
      const value = this.formula(entry, Object.keys(args))(...Object.values(args));
      if (typeof value === 'number' && value >= min && value <= max) return value;
      return entry.refuse(`found ${brief(value)}${where}; expected a whole number from ${min} to ${max}`);
    } catch (error) {
      if (!(error instanceof DataError)) throw error;
      return entry.refuse(`${error.message}${where}`);
    }
  }

  optionsOf({ entry, options }: ResourceGroup): ResourceOptions {
    const at = (name: string): Entry => options.get(name) ?? entry.at(name);
    return {
      number: (name, fallback, min, max) => {
        const option = at(name);
        if (!option.isGiven) return fallback;
        const quantity = quantityIn(name, option.source());
        if (quantity === undefined) return this.number(option, min, max);
        return quantity >= min && quantity <= max
          ? quantity
          : option.refuse(`found ${quantity}; expected a whole number from ${min} to ${max}`);
      },
      choice: (name, values) => at(name).choice(values),
      text: (name) => (at(name).isGiven ? at(name).text() : undefined),
      formula: (name, parameters) => (at(name).isGiven ? this.formula(at(name), parameters) : undefined),
      refuse: (name, sentence) => (name === undefined ? entry : at(name)).refuse(sentence),
    };
  }
}
