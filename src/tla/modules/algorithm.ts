/** The step between parsing and name resolution at which an algorithm in a comment becomes part of its module. */

import { type CheckedAlgorithm, checkAlgorithm } from '../pluscal/checks/check.js';
import { instantiate } from '../pluscal/program/instantiate.js';
import type { Weakenings } from '../pluscal/program/weaken.js';
import { type AlgorithmText, findAlgorithm, optionsOf } from '../pluscal/syntax/find.js';
import { parseAlgorithm } from '../pluscal/syntax/parse.js';
import { spelled } from '../pluscal/syntax/rewrite.js';
import { statementsIn } from '../pluscal/syntax/tree.js';
import { translate } from '../pluscal/translation/translate.js';
import { tokenize } from '../syntax/lexer.js';
import { TlaError } from '../syntax/source.js';
import type { Definition, Module, Name, Unit } from '../syntax/tree.js';

const definedBy = (definition: Definition): readonly Name[] =>
  definition.kind === 'recursive' ? [] : [definition.name];

const declaredBy = (unit: Unit): readonly Name[] => {
  if (unit.kind === 'constants') return unit.constants.map(({ name }) => name);
  if (unit.kind === 'variables') return unit.names;
  if (unit.kind === 'definition') return definedBy(unit.definition);
  return 'name' in unit && unit.name !== undefined ? [unit.name] : [];
};

const checkWithNames = ({ procedures, processes }: CheckedAlgorithm, variables: readonly string[]): void => {
  for (const statement of [...procedures, ...processes].flatMap(({ body }) => statementsIn(body)))
    if (statement.kind === 'with' && variables.includes(spelled(statement.name.text)))
      throw new TlaError(
        statement.name.span,
        `${spelled(statement.name.text)} hides the variable of that name; rename one of the two`,
      );
};

/** Parses and checks the algorithm that was found in `module`. Throws a `TlaError`. */
export const checkedAlgorithmOf = (module: Module, found: AlgorithmText): CheckedAlgorithm => {
  const { start, end } = found.translation;
  const outside = module.units.filter(({ span }) => span.start < start || span.start >= end);
  const algorithm = parseAlgorithm(found.span);
  const declared = [...outside.flatMap(declaredBy), ...algorithm.definitions.flatMap(definedBy)];
  return checkAlgorithm(algorithm, optionsOf(found), new Set(declared.map(({ text }) => text)));
};

/**
 * The module as name resolution sees it. If the file holds a translation of plain PlusCal, that one is used, as in TLC,
 * unless `retranslates`. Modular PlusCal is always translated. Throws a `TlaError`.
 */
export const withAlgorithm = (module: Module, retranslates = false, weakenings?: Weakenings): Module => {
  const found = findAlgorithm(module);
  if (found === undefined) return module;
  const { start, end } = found.translation;
  const before = module.units.filter(({ span }) => span.start < start);
  const after = module.units.filter(({ span }) => span.start >= end);
  const isTranslated = before.length + after.length < module.units.length;
  if (isTranslated && !found.isModular && !retranslates) return module;
  const algorithm = checkedAlgorithmOf(module, found);
  const units = translate(instantiate(algorithm, weakenings), algorithm.outerNames);
  const variables = units.flatMap((unit) => (unit.kind === 'variables' ? unit.names.map(({ text }) => text) : []));
  if (!found.isModular) checkWithNames(algorithm, variables);
  // TLC would read a translation at this place, which declares the variables first.
  const identifiers = [
    ...module.identifiers.filter((token) => token.start < end),
    ...variables.map((text) => ({ text, start })),
    ...tokenize(found.span, { hasDollarNames: true }).tokens.filter(({ kind }) => kind === 'name'),
    ...module.identifiers.filter((token) => token.start >= end),
  ];
  return {
    ...module,
    units: [...before, ...units, ...after],
    identifiers,
    // The locals of an archetype are not visible in the rest of the algorithm.
    algorithm: {
      span: found.span,
      variables: found.isModular ? algorithm.variables.map(({ name }) => name.text) : variables,
    },
  };
};
