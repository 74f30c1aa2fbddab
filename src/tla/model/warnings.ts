/** Finds formulas that are legal, but check less than their author probably expects. */
import { termsUsedBy } from '../modules/dependencies.js';
import { levels } from '../modules/facts.js';
import { ownParameters, variableDeclaredBy } from '../modules/terms.js';
import { placeOf } from '../syntax/source.js';
import type { Behavior } from './behavior.js';
import { type Spec, termNamed } from './spec.js';

const predicatesAsProperties = (spec: Spec): string[] =>
  spec.config.sections.PROPERTY.filter(
    (name) => spec.analysis.of(termNamed(spec, name, levels.temporal)).level <= levels.state,
  ).map(
    ({ text, span }) =>
      `${placeOf(span)}: the property ${text} has no temporal operator, so it is checked only in the initial states; list it under INVARIANT to check every state`,
  );

const missingFromSubscript = ({ modules }: Spec, { subscript }: Behavior): string[] => {
  if (subscript === undefined) return [];
  const listed = [...termsUsedBy([subscript])].map((term) => term.kind === 'call' && variableDeclaredBy(term.operator));
  const missing = modules.variables.filter((variable) => !variable.isHidden && !listed.includes(variable));
  if (missing.length === 0) return [];
  return [
    `${placeOf(subscript.span)}: the subscript leaves out ${missing.map(({ name }) => name).join(', ')}, so properties and fairness conditions that use it ignore some steps; list every variable`,
  ];
};

/** Constant operators are exempt, because configurations often replace them by actions. */
const changingConstants = ({ modules, analysis }: Spec): string[] =>
  modules.instantiations.flatMap(({ module, constants, hasVariables }) =>
    constants
      .filter((constant) => ownParameters(constant).length === 0)
      .filter((constant) => hasVariables && analysis.ofBody(constant).level > levels.constant)
      .map(
        ({ name }) =>
          `${placeOf(module.span)}: the constant ${name} of ${module.text} is replaced by an expression that can change, so the properties of ${module.text} may not hold here; substitute a constant`,
      ),
  );

/** Warnings about the configured spec and properties, each with its place. */
export const formulaWarnings = (spec: Spec, behavior: Behavior): string[] => [
  ...predicatesAsProperties(spec),
  ...missingFromSubscript(spec, behavior),
  ...new Set(changingConstants(spec)),
];
