/** Loads a Modular PlusCal module, and gives its constants the values of a deployment section. */

import { checkedAlgorithmOf } from '../../modules/algorithm.js';
import { resolveExpression } from '../../modules/expressions.js';
import { Analysis } from '../../modules/facts.js';
import { ModuleFiles, readSource } from '../../modules/files.js';
import { LinkedModules } from '../../modules/link.js';
import type { Scope } from '../../modules/scope.js';
import { newOperator, type Operator, type Term, valueTerm, variableDeclaredBy } from '../../modules/terms.js';
import type { CheckedAlgorithm } from '../../pluscal/checks/check.js';
import { findAlgorithm } from '../../pluscal/syntax/find.js';
import { parseModule } from '../../syntax/module.js';
import { TlaError } from '../../syntax/source.js';
import { Atoms } from '../../values/atoms.js';
import type { Semantics } from '../values/library.js';
import { type Entry, expectedAmong } from './entry.js';

/** The constant that holds the number of nodes. */
export const nodeCountName = 'NodeCount';

export interface LinkedSpec {
  readonly name: string;
  readonly algorithm: CheckedAlgorithm;
  readonly atoms: Atoms;
  readonly semantics: Semantics;
  readonly modules: Pick<LinkedModules, 'assumptions' | 'hidings'>;
  readonly analysis: Analysis;
  /** The module's names. */
  readonly scope: Scope;
  /** The module's names and `NodeCount`. */
  readonly deploymentScope: Scope;
  readonly overridden: ReadonlySet<Operator>;
  /** The values of the constants on real nodes, by name. */
  readonly constants: ReadonlyMap<string, Term>;
  /** The values that replace those in simulation. */
  readonly simulatedConstants: ReadonlyMap<string, Term>;
}

const algorithmIn = (path: string): readonly [ModuleFiles, CheckedAlgorithm] => {
  const source = readSource(path);
  const module = parseModule(source);
  const found = findAlgorithm(module);
  if (found?.isModular !== true)
    throw new TlaError(module.name.span, 'this module has no "--mpcal" block; only archetypes can run on nodes');
  return [new ModuleFiles(source, []), checkedAlgorithmOf(module, found)];
};

const operatorNamed = (scope: Scope, name: string, entry: Entry): Operator => {
  const operatorOf = (text: string): Operator | undefined => {
    const meaning = scope.lookUp(text);
    return meaning?.kind === 'operator' && !variableDeclaredBy(meaning.operator) ? meaning.operator : undefined;
  };
  const constants = [...scope.names.keys()].filter((text) => operatorOf(text)?.declares === 'constant');
  return (
    operatorOf(name) ?? entry.refuse(`the spec has no such constant or definition; ${expectedAmong(name, constants)}`)
  );
};

const termFor = (operator: Operator, entry: Entry, scope: Scope): Term => {
  const expression = entry.expression();
  const { span } = expression;
  if (entry.source().trim() === operator.name) return valueTerm(scope.linker.atoms.modelValue(operator.name), span);
  if (operator.parameters.length === 0) return resolveExpression(expression, scope);
  if (expression.kind !== 'apply' || expression.args.length > 0)
    return entry.refuse(`${operator.name} has parameters; expected the name of an operator that replaces it`);
  operator.parameters = operator.parameters.map(({ arity }, i) => ({ name: `argument#${i}`, arity }));
  const args = operator.parameters.map(({ name }) => ({ kind: 'apply', name, args: [], span }) as const);
  return resolveExpression({ ...expression, args }, scope.with(operator.parameters));
};

/** `constants` and `simulated` are maps from names to expressions. Throws a `TlaError`. */
export const linkSpec = (path: string, constants: Entry, simulated: Entry, semantics: Semantics = 1): LinkedSpec => {
  const [files, algorithm] = algorithmIn(path);
  const atoms = new Atoms();
  const modules = new LinkedModules(files, atoms, semantics > 1);
  const { scope, assumptions } = modules;
  // Lowering resolves the labels again, in scopes of its own, which would add to the list.
  const hidings = [...modules.hidings];
  const { name } = files.root;
  const deploymentScope = scope.with([]);
  const nodeCount = newOperator(nodeCountName, name.span, { declares: 'constant' });
  deploymentScope.names.set(nodeCountName, { kind: 'operator', operator: nodeCount });
  const overridden = new Set<Operator>();
  const given = new Map<string, Term>();
  const simulatedConstants = new Map<string, Term>();
  for (const [text, entry] of constants.entries()) {
    const operator = operatorNamed(scope, text, entry);
    overridden.add(operator);
    // A spec that declares this name itself gets the number of nodes, whether or not the section repeats it.
    if (text === nodeCountName && entry.source() === text) continue;
    operator.body = termFor(operator, entry, deploymentScope);
    operator.native = undefined;
    if (operator.parameters.length === 0) given.set(text, operator.body);
  }
  for (const [text, entry] of simulated.entries()) {
    const operator = operatorNamed(scope, text, entry);
    if (operator.parameters.length > 0) entry.refuse('an operator with parameters cannot differ in simulation');
    overridden.add(operator);
    if (operator.body !== undefined) given.set(text, operator.body);
    simulatedConstants.set(text, termFor(operator, entry, deploymentScope));
  }
  const initial = scope.lookUp('defaultInitValue');
  if (initial?.kind === 'operator')
    initial.operator.body ??= valueTerm(atoms.modelValue('defaultInitValue'), name.span);
  const analysis = new Analysis();
  return {
    name: name.text,
    algorithm,
    atoms,
    semantics,
    modules: { assumptions, hidings },
    analysis,
    scope,
    deploymentScope,
    overridden,
    constants: given,
    simulatedConstants,
  };
};
