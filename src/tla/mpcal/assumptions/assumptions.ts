/** The assumptions of a deployment: what its mapping macros promise and its resources cannot deliver. */
import type { Weakening } from '../../pluscal/program/weaken.js';
import type { ClusterLayout } from '../deployment/cluster-layout.js';
import { lineOf } from '../interpreter/blocks.js';
import type { Use } from '../shared/resource.js';
import { type AssumptionName, assumptionNames, catalog } from './catalog.js';
import { findingFor } from './probes.js';

/** One promise of one macro about one variable. */
export interface Assumption {
  readonly name: AssumptionName;
  readonly variable: string;
  /** `null` if the parameters are not mapped. */
  readonly macro: string | null;
  /** The file and line of the macro, or of the parameter. */
  readonly at: string;
  readonly sentence: string;
  /** Whether `deployment.accept` lists it. */
  readonly accepted: boolean;
  /** The changes to the model that remove it. There are none if no macro describes the resource. */
  readonly weakenings: readonly Weakening[];
}

/** The parameters that must change together. Every sender to a mailbox must use the links, whichever macro it has. */
const affectedBy = (uses: readonly Use[], use: Use): Use[] =>
  uses.filter(
    (other) =>
      other.variable === use.variable &&
      other.resource === use.resource &&
      (use.resource === 'mailbox' || other.mapping?.name.text === use.mapping?.name.text),
  );

/** Throws a `TlaError` if the section accepts an assumption that does not exist. */
export const assumptionsOf = (layout: ClusterLayout): Assumption[] => {
  const { uses, section } = layout.deployment;
  const accepted = section
    .at('accept')
    .items()
    .map((item) => item.choice(assumptionNames));
  const found = new Map<string, Assumption>();
  for (const use of uses) {
    const { names, weaker } = findingFor(layout, use);
    const { variable, mapping } = use;
    const macro = mapping?.name.text ?? null;
    const weakenings = affectedBy(uses, use).flatMap(({ instance, parameter }) =>
      weaker === undefined ? [] : [{ instance, parameter, macro: weaker }],
    );
    for (const name of names) {
      const subject = macro === null || name === 'single-copy' ? variable : `${macro} on ${variable}`;
      const key = `${name} ${subject}`;
      if (found.has(key)) continue;
      const at = lineOf(mapping?.name.span ?? use.span);
      const sentence = `${subject} ${catalog[name]}`;
      found.set(key, { name, variable, macro, at, sentence, accepted: accepted.includes(name), weakenings });
    }
  }
  return [...found.values()];
};
