/** `ironkeel plants --list`: describes plants without running them. */

import { isOfHostAlone, kindOf, type Plant, type PlantKind } from '../../../checks/plants/plant.js';
import { conclude, exitCodes } from '../../../platform/outcome.js';
import { checkName } from '../../../refinement/check-kind.js';
import type { LocatedPlant } from '../../../tools/campaign/plants/located-plant.js';

const expectationOf = (plant: Plant): string => {
  const checks = plant.checks.map(checkName).join(' or ');
  return {
    bug: `bug, caught by ${checks}`,
    control: 'control',
    'check fault': `check fault, hides ${plant.breaks} from ${checks}`,
  }[kindOf(plant)];
};

const entryOf = ({ system, plant }: LocatedPlant): string =>
  [
    `${system}/${plant.id} (${expectationOf(plant)}): ${plant.title}\n`,
    `  planted in: ${plant.planted}\n`,
    kindOf(plant) === 'bug' ? `  seen in: ${plant.seenIn}\n` : '',
  ].join('');

/** Prints the plants by system and ID. With `everywhere`, only those that `--everywhere` runs. */
export const listPlants = (
  selected: readonly LocatedPlant[],
  flags: { readonly json: boolean | undefined; readonly everywhere: boolean | undefined },
): void => {
  const listed = selected
    .filter(({ plant }) => flags.everywhere !== true || isOfHostAlone(plant))
    .sort(
      (a, b) => a.system.localeCompare(b.system, 'en') || a.plant.id.localeCompare(b.plant.id, 'en', { numeric: true }),
    );
  const plants = listed.map(({ system, plant }) => {
    const { id, title, checks, planted, seenIn, breaks = null } = plant;
    return {
      system,
      id,
      kind: kindOf(plant),
      title,
      checks,
      planted,
      seenIn,
      breaks,
      everywhere: isOfHostAlone(plant),
    };
  });
  const counted = (kind: PlantKind): string => {
    const { length } = plants.filter((plant) => plant.kind === kind);
    return `${length} ${kind}${length === 1 ? '' : 's'}`;
  };
  const json = flags.json === true;
  if (!json)
    process.stdout.write(
      `${listed.map(entryOf).join('')}${counted('bug')}, ${counted('control')}, ${counted('check fault')}\n`,
    );
  conclude({ command: 'plants', exitCode: exitCodes.ok, json, fields: { plants } });
};
