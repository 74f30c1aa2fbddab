/** `ironkeel explore FILE.tla --weaken CLUSTER.yaml`: chooses the macros to replace. */

import { configText } from '../../../../cluster/registry/cluster-config.js';
import { reviewOf } from '../../../../cluster/registry/deployed.js';
import { UsageError } from '../../../../platform/outcome.js';
import type { Weakenings } from '../../../../tla/pluscal/program/weaken.js';
import type { ExploreFlags } from '../flags.js';
import { say } from './output.js';

const inFlightDefault = 3;

/** The changes to the model, and whether one of the chosen assumptions stays in it. */
export type ChosenWeakenings = Weakenings & { readonly keepsAssumption: boolean };

/** The changes to the model, if the flags ask for any. It prints which assumptions they remove. */
export const weakeningsOf = async ({
  weaken,
  assumption,
  inFlight,
}: ExploreFlags): Promise<ChosenWeakenings | undefined> => {
  if (weaken === undefined) {
    if ((assumption ?? inFlight) !== undefined) throw new UsageError('--assumption and --in-flight require --weaken.');
    return undefined;
  }
  const review = await reviewOf(weaken, configText(weaken));
  if (review === undefined)
    throw new UsageError(
      `The "system" of ${weaken} is not a .tla file. Pass a configuration with a deployment section.`,
    );
  const { module, assumptions } = review;
  const names = [...new Set<string>(assumptions.map(({ name }) => name))];
  const unknown = assumption?.find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw new UsageError(
      `${weaken} does not make the assumption "${unknown}". ${names.length === 0 ? 'It makes none' : `Choose from ${names.join(', ')}`}.`,
    );
  const chosen = assumptions.filter(({ name, accepted }) => assumption?.includes(name) ?? !accepted);
  const kept = chosen.filter(({ weakenings }) => weakenings.length === 0);
  for (const { name, variable } of kept)
    say(`INCONCLUSIVE: the assumption ${name} on ${variable} stays, because no macro describes its resource`);
  for (const { name, variable } of chosen.filter((one) => !kept.includes(one)))
    say(`exploring without the assumption ${name} on ${variable}`);
  if (chosen.length === 0) say(`${weaken} has no open assumptions, so the macros stay as they are`);
  const parameters = new Map(
    chosen.flatMap(({ weakenings }) => weakenings).map((one) => [`${one.instance}.${one.parameter}`, one]),
  );
  return {
    module,
    parameters: [...parameters.values()],
    inFlightMax: inFlight ?? inFlightDefault,
    keepsAssumption: kept.length > 0,
  };
};
