/** The step between parsing and name resolution at which an algorithm in a comment becomes part of its module. */

import { type CheckedAlgorithm, checkAlgorithm } from '../pluscal/checks/check.js';
import { instantiate } from '../pluscal/program/instantiate.js';
import { standardRenaming } from '../pluscal/program/standard-names.js';
import type { Weakenings } from '../pluscal/program/weaken.js';
import { type AlgorithmText, findAlgorithm, optionsOf } from '../pluscal/syntax/find.js';
import { parseAlgorithm } from '../pluscal/syntax/parse.js';
import { spelled } from '../pluscal/syntax/rewrite.js';
import { statementsIn } from '../pluscal/syntax/tree.js';
import { Nodes } from '../pluscal/translation/nodes.js';
import { translate } from '../pluscal/translation/translate.js';
import { tokenize } from '../syntax/lexer.js';
import { TlaError } from '../syntax/source.js';
import type { Definition, Module, Name, Unit } from '../syntax/tree.js';
import type { Term } from './terms.js';
import { translatorFlags } from './translator-flags.js';

/**
 * What becomes of a translation that is stored in the file. `keep` uses it, as TLC does, and `ignore` drops it.
 * `refresh` translates anew with the standard translator's names, on which the rest of the module may depend.
 */
export type TranslationUse = 'keep' | 'ignore' | 'refresh';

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
export const checkedAlgorithmOf = (
  module: Module,
  found: AlgorithmText,
  flags?: readonly string[],
): CheckedAlgorithm => {
  const { start, end } = found.translation;
  const outside = module.units.filter(({ span }) => span.start < start || span.start >= end);
  const algorithm = parseAlgorithm(found.span);
  const declared = [...outside.flatMap(declaredBy), ...algorithm.definitions.flatMap(definedBy)];
  return checkAlgorithm(algorithm, optionsOf(found, flags), new Set(declared.map(({ text }) => text)));
};

/** The stored units that the `fresh` ones do not replace, such as a definition that was added by hand. */
const additionsIn = (module: Module, stored: readonly Unit[], fresh: readonly Unit[]): Unit[] => {
  const replaced = new Set(fresh.flatMap(declaredBy).map(({ text }) => text));
  const additions: Unit[] = [];
  // Names are declared before their use, so one backward pass also drops the actions of deleted labels.
  for (const unit of stored.toReversed()) {
    if (declaredBy(unit).some(({ text }) => replaced.has(text))) {
      for (const { text, start } of module.identifiers)
        if (start >= unit.span.start && start < unit.span.end) replaced.add(text);
    } else if (unit.kind === 'definition' && unit.definition.kind !== 'recursive') additions.unshift(unit);
  }
  return additions;
};

/** An edit into an endless loop can remove `pc`. The stored `Termination` is then false, and not an error. */
const withoutPc = (unit: Unit): Unit => {
  const { source, start, end } = unit.span;
  if (unit.kind !== 'definition' || !/^Termination\b.*\bpc\b.*"Done"/s.test(source.text.slice(start, end))) return unit;
  const nodes = new Nodes(unit.span);
  return { ...unit, definition: nodes.definition('Termination', [], nodes.apply('<>', nodes.apply('FALSE'))) };
};

/** A module that also mentions the numbered name, such as `count0`, was written for this translator. */
const ambiguousLocalsOf = (module: Module, algorithm: CheckedAlgorithm, variables: readonly Name[]): Name[] =>
  [...standardRenaming(algorithm).keys()].filter(
    ({ text, span }) =>
      variables.some((variable) => variable.span === span && variable.text === text) &&
      !module.identifiers.some((other) => other.text === `${text}0`),
  );

/** Throws a `TlaError` if one of the terms names a local variable for which TLC would read another one. */
export const refuseAmbiguousLocals = (modules: Iterable<Module>, terms: Iterable<Term>): void => {
  for (const { algorithm, ambiguousLocals = [] } of modules)
    for (const { text, span } of ambiguousLocals)
      for (const term of terms) {
        if (term.kind !== 'call' || term.operator.span !== span) continue;
        const { source, start } = term.span;
        if (source === algorithm?.span.source && start >= algorithm.span.start && start < algorithm.span.end) continue;
        throw new TlaError(term.span, `the algorithm has several variables named ${text}; rename all but one of them`);
      }
};

/** The module as name resolution sees it. Modular PlusCal is always translated. Throws a `TlaError`. */
export const withAlgorithm = (module: Module, use: TranslationUse, weakenings?: Weakenings): Module => {
  const found = findAlgorithm(module);
  if (found === undefined) return module;
  const { start, end } = found.translation;
  const before = module.units.filter(({ span }) => span.start < start);
  const after = module.units.filter(({ span }) => span.start >= end);
  const stored = found.isModular ? [] : module.units.slice(before.length, module.units.length - after.length);
  if (stored.length > 0 && use === 'keep') return module;
  const refreshes = stored.length > 0 && use === 'refresh';
  const flags = refreshes ? translatorFlags(found, parseAlgorithm(found.span), optionsOf(found), stored) : undefined;
  // Its fairness is not taken over: an author who removes `fair` would still get the old pass.
  const algorithm = checkedAlgorithmOf(module, found, flags?.addsLabels ? ['label'] : []);
  const renaming = refreshes ? standardRenaming(algorithm) : new Map<Name, string>();
  const units = translate(instantiate(algorithm, weakenings, renaming), algorithm.outerNames, renaming);
  const declared = units.flatMap((unit) => (unit.kind === 'variables' ? unit.names : []));
  const variables = declared.map(({ text }) => text);
  if (!found.isModular) checkWithNames(algorithm, variables);
  const additions = refreshes ? additionsIn(module, stored, units) : [];
  // TLC would read a translation at this place, which declares the variables first.
  const identifiers = [
    ...module.identifiers.filter((token) => token.start < end),
    ...variables.map((text) => ({ text, start })),
    ...tokenize(found.span, { hasDollarNames: true }).tokens.filter(({ kind }) => kind === 'name'),
    ...module.identifiers.filter((token) => token.start >= end),
  ];
  return {
    ...module,
    units: [...before, ...units, ...(variables.includes('pc') ? additions : additions.map(withoutPc)), ...after],
    identifiers,
    translatorFlags: flags,
    ambiguousLocals: found.isModular ? [] : ambiguousLocalsOf(module, algorithm, declared),
    // The locals of an archetype are not visible in the rest of the algorithm.
    algorithm: {
      span: found.span,
      variables: found.isModular ? algorithm.variables.map(({ name }) => name.text) : variables,
    },
  };
};
