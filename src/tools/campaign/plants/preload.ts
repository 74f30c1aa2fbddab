/** Module hooks double the time that an import takes, so a planted process first loads what its plant leaves alone. */
import type { Patch } from '../../../checks/plants/plant.js';

/** Loads the framework, unless a patch may name one of its files. It imports no system, so those stay patchable. */
export const preloadFramework = async (patches: readonly Patch[], simulates: boolean): Promise<void> => {
  if (patches.some(({ file }) => /(^|\/)(src|node_modules)\//.test(file))) return;
  await import('../../../define/define-system.js');
  if (simulates) await import('../../../checks/simulator/campaign/simulation.js');
};
