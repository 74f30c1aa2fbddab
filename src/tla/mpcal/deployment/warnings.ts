/** Likely mistakes in a deployed spec. They load all the same, because a cluster that runs must be able to restart. */

import type { Term } from '../../modules/terms.js';
import { placeOf, type Span, TlaError } from '../../syntax/source.js';
import { assumptionsOf } from '../assumptions/assumptions.js';
import { type Expr, expressionsIn, expressionsOf, statementsIn } from '../program/tree.js';
import { ambiguitiesIn } from './ambiguities.js';
import { requestArgumentsIn } from './client-section.js';
import type { ClusterLayout } from './cluster-layout.js';
import type { Deployment } from './deployment.js';

const isFalse = ({ deployment, formulas }: ClusterLayout, assumption: Term): boolean => {
  const { lowered } = deployment;
  // A lowering of its own keeps the assumption's constants out of those that the deployment must give.
  const lowering = lowered.lowering((name, span) => lowered.initialOf(name, span));
  try {
    return formulas.evaluate(lowering.value(assumption, new Map()), assumption.span) === false;
  } catch (error) {
    // An assumption may be about constants that only the model has.
    if (error instanceof TlaError) return false;
    throw error;
  }
};

const conjunctsOf = (term: Term): readonly Term[] => (term.kind === 'and' ? term.args.flatMap(conjunctsOf) : [term]);

const arithmetic = ['add', 'subtract', 'multiply', 'divide', 'modulo', 'less', 'atMost', 'greater', 'atLeast'];

const operandsOf = (expr: Expr, operators: readonly string[]): readonly Expr[] =>
  expr.kind === 'operator' && operators.includes(expr.name) ? expr.args : [];

/** An argument without a type is a string, so every request that computes with it would fail. */
const untypedNumbersIn = ({ section, lowered }: Deployment): string[] => {
  const statements = lowered.instances.flatMap(({ labels }) => labels.flatMap(({ body }) => statementsIn(body)));
  const numeric = [...statements.flatMap(expressionsOf), ...lowered.labelLowering.definitions.map(({ body }) => body)]
    .flatMap(expressionsIn)
    .flatMap((expr) => operandsOf(expr, arithmetic))
    .flatMap((operand) => operandsOf(operand, ['field']))
    .flatMap((name) => (name.kind === 'literal' ? [name.value] : []));
  return [...requestArgumentsIn(section.at('clients'))].flatMap(([name, args]) => {
    const entry = section.at('clients').at('requests').at(name);
    return args
      .filter((arg) => numeric.includes(arg) && !entry.at('value').isGiven && !entry.at('types').at(arg).isGiven)
      .map((arg) =>
        entry.about(
          `${arg} is a string, but the spec computes with a field of that name; write { arguments: [${args.join(', ')}], types: { ${arg}: Nat } }`,
        ),
      );
  });
};

/** What makes nodes compute something other than the author wrote, or than the model checker verified. */
const differencesOf = (layout: ClusterLayout): string[] => {
  const { file, section, lowered } = layout.deployment;
  const { spec, labelLowering, deploymentNames } = lowered;
  const changed = section.at('semantics').isGiven
    ? []
    : [...labelLowering.changedResults, ...deploymentNames.lowering.changedResults];
  const broken = spec.modules.assumptions.flatMap(conjunctsOf).filter((term) => isFalse(layout, term));
  const textOf = ({ source, start, end }: Span): string => source.text.slice(start, end).replace(/\s+/g, ' ');
  return [
    ...ambiguitiesIn(file, (name) => spec.scope.lookUp(name) !== undefined),
    ...broken.map(
      ({ span }) =>
        `${placeOf(span)}: ASSUME ${textOf(span)} is false for this cluster; change its nodes or deployment.constants`,
    ),
    ...changed.map(
      (sentence) => `${sentence}; set deployment.semantics to 2 for a new cluster, or to 1 for an existing one`,
    ),
  ];
};

/** The reasons why a node without state refuses to start: sentences without a final period, each with its place. */
export const risksOf = (layout: ClusterLayout): string[] => {
  const open = assumptionsOf(layout)
    .filter(({ accepted }) => !accepted)
    .map(
      ({ name, at, sentence }) =>
        `${at}: ${sentence}; check the spec with explore --weaken, and then add ${name} to deployment.accept`,
    );
  return [...new Set([...differencesOf(layout), ...open])];
};

/** Sentences without a final period, each with its place. */
export const warningsOf = (layout: ClusterLayout): string[] => {
  const { hidings } = layout.deployment.lowered.spec.modules;
  return [
    ...new Set([
      ...differencesOf(layout),
      ...untypedNumbersIn(layout.deployment),
      ...hidings.map(({ error }) => `${placeOf(error.span as Span)}: ${error.sentence}`),
    ]),
  ];
};
