/** A system's models under a network that the user chooses (`ironkeel explore --network`). */
import type { NetworkSemantics } from '../../protocol/network.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { ExplorationEntry } from './exploration-entry.js';
import type { Models } from './models.js';

type Entries = Readonly<Record<string, ExplorationEntry>>;

/** The entries that `explorationsOf` makes from `models`, each with `under`. */
export const withNetworks = <T extends SystemTypes>(
  models: Models<T>,
  explorationsOf: (models: Models<T>) => Entries,
): Entries => {
  const under =
    (name: string): NonNullable<ExplorationEntry['under']> =>
    async (network: NetworkSemantics, ...numbers) => {
      let isApplied = false;
      const entries = explorationsOf({
        hostModel: (parts) => models.hostModel(parts),
        protocolModel: (parts) => {
          isApplied = true;
          return models.protocolModel({ ...parts, network });
        },
      });
      const model = await entries[name]?.make(...numbers);
      return isApplied ? model : undefined;
    };
  return Object.fromEntries(
    Object.entries(explorationsOf(models)).map(([name, entry]) => [name, { ...entry, under: under(name) }]),
  );
};
