/** Plants (injected bugs). An item is one hunt for one plant. The worker takes the patches from its own files. */

import { UsageError } from '../../../platform/outcome.js';
import type { Kind, Plan } from '../../../tools/campaign/kind.js';
import type { LocatedPlant } from '../../../tools/campaign/plants/located-plant.js';
import type { Row } from '../../commands/plants/rows.js';
import { chosen, huntFor, type PlantsFlags, report, seedStride } from '../../commands/plants.js';
import { locatedPlants } from '../../plants/plants.js';
import { digestsOf, localName } from '../local-code.js';

interface Settings {
  /** Absent if the plants are those of all systems. */
  readonly system?: string | undefined;
  readonly plants: readonly { readonly system: string; readonly id: string }[];
  readonly seed: number;
  readonly seeds: number;
  /** Whether to ignore the recorded seeds. */
  readonly isFresh: boolean;
  readonly thorough: boolean;
}

/** Lists the plants that the flags select. */
export const planPlants = async (system: string | undefined, flags: Partial<PlantsFlags>): Promise<Plan> => {
  const plants = (await chosen(system, flags)).map((located) => ({ system: located.system, id: located.plant.id }));
  const { seed = 1, seeds = 1 } = flags;
  const settings: Settings = {
    system,
    plants,
    seed,
    seeds,
    isFresh: (flags.seed ?? flags.seeds) !== undefined,
    thorough: flags.thorough === true,
  };
  const summary = `${plants.length} plants of ${system ?? 'all systems'}`;
  return { kind: 'plants', settings, items: plants.length * seeds, modules: digestsOf([system]), summary };
};

const huntOf = ({ plants, seed, seeds }: Settings, item: number) => ({
  ...(plants[Math.floor(item / seeds)] as Settings['plants'][number]),
  seed: seed + (item % seeds) * seedStride,
});

/** Plants. */
export const plantsKind: Kind<Settings, Row> = {
  unit: 'plants',
  preparatoryItems: 0,
  startsProcesses: true,
  label: (settings, item) => {
    const { id, seed } = huntOf(settings, item);
    return settings.isFresh ? `plant ${id} from seed ${seed}` : `plant ${id}`;
  },
  replay: (settings, item) => {
    const { system, id, seed } = huntOf(settings, item);
    return `ironkeel plants ${system} --only ${id}${settings.isFresh ? ` --seed ${seed}` : ''}${settings.thorough ? ' --thorough' : ''}`;
  },
  open: async (settings, names) => {
    const located: LocatedPlant[] = [];
    for (const { system, id } of settings.plants) {
      const one = (await locatedPlants(localName(names, system)))?.find(({ plant }) => plant.id === id);
      if (one === undefined) throw new UsageError(`this worker has no plant ${id} of ${system}.`);
      located.push(one);
    }
    return async (item) => {
      const { system, seed } = huntOf(settings, item);
      const row = await huntFor(located[Math.floor(item / settings.seeds)] as LocatedPlant, seed, settings.isFresh, {
        thorough: settings.thorough,
      });
      return { value: { ...row, system } };
    };
  },
  tally: ({ system }) => {
    const rows: Row[] = [];
    return {
      add: (_, row) => rows.push(row),
      report: () => (rows.length === 0 ? { exitCode: 0, fields: { rows } } : report(rows, system, {})),
    };
  },
};
