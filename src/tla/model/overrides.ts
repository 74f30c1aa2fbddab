/** Gives constants their values, and replaces definitions, as the configuration says. */

import { higherOrder } from '../library/native.js';
import type { LinkedModules } from '../modules/link.js';
import { counted } from '../modules/references.js';
import type { Scope } from '../modules/scope.js';
import {
  callOf,
  localTerm,
  newOperator,
  type Operator,
  ownParameters,
  type Term,
  valueTerm,
  variableDeclaredBy,
} from '../modules/terms.js';
import { placeOf, TlaError } from '../syntax/source.js';
import type { Name } from '../syntax/tree.js';
import { isSame } from '../values/compare.js';
import { brief } from '../values/show.js';
import { type Value, ValueError } from '../values/value.js';
import type { Override } from './config.js';

/** PlusCal's translations declare this constant for variables without an initial value. */
const defaultInitValue = 'defaultInitValue';

const operatorIn = (scope: Scope, name: string): Operator | undefined => {
  const meaning = scope.lookUp(name);
  return meaning?.kind === 'operator' ? meaning.operator : undefined;
};

/** The operator of the checked module that the configuration names. Throws a `TlaError`. */
export const operatorNamed = (modules: LinkedModules, { text, span }: Name): Operator => {
  const meaning = modules.scope.lookUp(text);
  const operator = meaning?.kind === 'theorem' ? meaning.resolve() : operatorIn(modules.scope, text);
  if (operator === undefined)
    throw new TlaError(span, `the spec does not define "${text}"; expected the name of a definition`);
  return operator;
};

/** All copies of the named operator: instances have their own. */
const targetsOf = (modules: LinkedModules, { name, module, replacement }: Override): Operator[] => {
  const scope =
    module === undefined ? modules.scope : modules.scopes.find((linked) => linked.module === module.text)?.scope;
  if (scope === undefined) throw new TlaError(module?.span, `the spec does not use a module ${module?.text}`);
  const named = operatorIn(scope, name.text);

  if (named === undefined) return [];
  if (variableDeclaredBy(named) !== undefined)
    throw new TlaError(name.span, `${name.text} is a variable; expected a constant or a definition`);
  if (named.declares === 'constant') return [named];
  const copies = modules.scopes.map((linked) => operatorIn(linked.scope, name.text));
  // As in TLC, `Op <- Other` leaves `I!Op` as it is written, so that `Other` can call it.
  if (module !== undefined || 'value' in replacement) copies.push(...modules.instanceExports);
  return [...new Set(copies)].filter((copy): copy is Operator => copy?.origin === named.origin);
};

/** The body of an operator whose values the configuration lists, as in `F(1) = 2`. */
const tableFor = (target: Operator, { text, span }: Name, overrides: readonly Override[]): Term => {
  const own = ownParameters(target);
  const rows = overrides.flatMap(({ name, args, replacement }) => {
    if (name.text !== text || args === undefined || !('value' in replacement)) return [];
    if (args.length !== own.length)
      throw new TlaError(name.span, `${text} is given ${counted(args.length)}; expected ${own.length}`);
    return [{ args, value: replacement.value }];
  });
  const lookUp = (...given: Value[]): Value => {
    const row = rows.find(({ args }) => args.every((arg, i) => isSame(arg, given[i] as Value)));
    if (row === undefined)
      throw new ValueError(`the configuration has no value for ${text}(${given.map(brief).join(', ')}); add one`);
    return row.value;
  };
  const table = newOperator(text, span, {
    parameters: own,
    native: higherOrder(
      own.map(() => 0),
      lookUp,
    ),
  });
  return callOf(
    table,
    own.map((local) => localTerm(local, span)),
    span,
  );
};

const bodyFor = (modules: LinkedModules, target: Operator, { name, replacement }: Override): Term => {
  if ('value' in replacement) return valueTerm(replacement.value, name.span);
  const { definition } = replacement;
  const operator = operatorNamed(modules, definition);
  const own = ownParameters(target);
  if (own.map(({ arity }) => arity).join() !== operator.parameters.map(({ arity }) => arity).join())
    throw new TlaError(
      definition.span,
      `${definition.text} takes ${counted(operator.parameters.length)}; expected the same parameters as ${name.text}, which takes ${own.length}`,
    );
  return callOf(
    operator,
    own.map((local) => localTerm(local, definition.span)),
    definition.span,
  );
};

/** Changes the operators in place, and returns warnings. Throws a `TlaError`, also if a constant has no value. */
export const applyOverrides = (modules: LinkedModules, overrides: readonly Override[]): string[] => {
  const warnings: string[] = [];
  for (const override of overrides) {
    const targets = targetsOf(modules, override);
    const { name, replacement } = override;
    // TLC accepts a value for a name that the spec does not have. `a = a` is the usual way to declare a model value.
    const isModelValue = 'value' in replacement && replacement.value === modules.atoms.existingModelValue(name.text);
    if (targets.length === 0 && !isModelValue) {
      const sentence = `the spec has no constant or definition "${name.text}"; remove this line or correct the name`;
      if ('definition' in replacement) throw new TlaError(name.span, sentence);
      warnings.push(`${placeOf(name.span)}: ${sentence}`);
    }
    for (const target of targets) {
      target.body =
        override.args === undefined ? bodyFor(modules, target, override) : tableFor(target, name, overrides);
      target.native = undefined;
    }
  }
  for (const name of modules.scope.names.keys()) {
    const constant = operatorIn(modules.scope, name);
    if (constant?.declares !== 'constant' || constant.body !== undefined) continue;
    const form = constant.parameters.length === 0 ? '= ...' : '<- Definition';
    if (name !== defaultInitValue)
      throw new TlaError(
        constant.span,
        `the constant ${name} has no value; add "CONSTANT ${name} ${form}" to the configuration`,
      );
    constant.body = valueTerm(modules.atoms.modelValue(name), constant.span);
  }
  return warnings;
};
