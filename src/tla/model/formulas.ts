/** What a search uses of a configured spec, for the comparison of a stored translation with its algorithm. */
import type { Formulas } from '../meaning/comparison.js';
import { levels } from '../modules/facts.js';
import { formOf } from '../modules/terms.js';
import { behaviorOf } from './behavior.js';
import { type Spec, termNamed } from './spec.js';

/** Throws a `TlaError`. */
export const formulasOf = (spec: Spec): Formulas => {
  const { SPECIFICATION: _specification, INIT: _init, NEXT: _next, ...checked } = spec.config.sections;
  const { init, next, subscript, liveness = [] } = behaviorOf(spec) ?? {};
  return {
    modules: spec.modules,
    next,
    lists: [
      spec.modules.assumptions,
      init === undefined ? [] : [init],
      subscript === undefined ? [] : [formOf('unchanged', [subscript], subscript.span)],
      liveness,
      ...Object.values(checked)
        .flat()
        .map((name) => [termNamed(spec, name, levels.temporal)]),
    ],
  };
};
