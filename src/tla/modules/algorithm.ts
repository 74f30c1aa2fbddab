/** The step between parsing and name resolution at which an algorithm in a comment becomes part of its module. */
import { type CheckedAlgorithm, checkAlgorithm } from '../pluscal/checks/check.js';
import { instantiate } from '../pluscal/program/instantiate.js';
import type { Weakenings } from '../pluscal/program/weaken.js';
import { type AlgorithmText, findAlgorithm, optionsOf } from '../pluscal/syntax/find.js';
import { parseAlgorithm } from '../pluscal/syntax/parse.js';
import { translate } from '../pluscal/translation/translate.js';
import type { Definition, Module, Name, Unit } from '../syntax/tree.js';

const definedBy = (definition: Definition): readonly Name[] =>
  definition.kind === 'recursive' ? [] : [definition.name];

const declaredBy = (unit: Unit): readonly Name[] => {
  if (unit.kind === 'constants') return unit.constants.map(({ name }) => name);
  if (unit.kind === 'variables') return unit.names;
  if (unit.kind === 'definition') return definedBy(unit.definition);
  return 'name' in unit && unit.name !== undefined ? [unit.name] : [];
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
  return {
    ...module,
    units: [...before, ...translate(instantiate(algorithm, weakenings), algorithm.outerNames), ...after],
  };
};
