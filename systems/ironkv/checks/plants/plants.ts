/**
 * IronKV's plants (injected bugs): known bugs of sharded stores, faults in the checks, and controls, which are harmless
 * changes. Bugs for the checks of host refinement (RC) and unauthorized input (SEC) are only in the host code. Bugs for
 * the checks of invariants (INV), spec refinement (REF), linearizability (LIN) and liveness (LIVE) are mostly in both
 * protocol and host, or in the client, so that host refinement cannot detect them.
 */
import type { ExplorationPlant, Plant } from '../../../../src/checks/plants/plant.js';
import { ageControls, agePlants } from './age.js';
import { ironkvAgePlants } from './age-exploration.js';
import { answerPlants } from './answers.js';
import { boundPlants } from './bounds.js';
import { checkPlants } from './checks.js';
import { clientControls, clientPlants } from './clients.js';
import { clockPlants } from './clocks.js';
import { commandPlants } from './commands.js';
import { controlPlants } from './controls.js';
import { deliveryPlants } from './deliveries.js';
import { ironkvExplorationPlants } from './exploration.js';
import { memberPlants } from './members.js';
import { orderPlants } from './order.js';
import { rangePlants } from './ranges.js';
import { ironkvSessionPlants } from './session-exploration.js';
import { sessionControls, sessionPlants } from './sessions.js';
import { sizePlants } from './sizes.js';
import { streamPlants } from './streams.js';
import { ttlPlants } from './ttls.js';
import { versionPlants } from './versions.js';

/** The corpus for IronKV. */
export const plants: readonly Plant[] = [
  ...deliveryPlants,
  ...rangePlants,
  ...ttlPlants,
  ...versionPlants,
  ...clockPlants,
  ...memberPlants,
  ...sessionPlants,
  ...orderPlants,
  ...answerPlants,
  ...boundPlants,
  ...sizePlants,
  ...streamPlants,
  ...commandPlants,
  ...clientPlants,
  ...agePlants,
  ...controlPlants,
  ...sessionControls,
  ...clientControls,
  ...ageControls,
  ...checkPlants,
];

/** The plants for the model checker, by model. */
export const explorationPlants: Readonly<Record<string, readonly ExplorationPlant[]>> = {
  ironkv: ironkvExplorationPlants,
  'ironkv-sessions': ironkvSessionPlants,
  'ironkv-age': ironkvAgePlants,
};
