/**
 * Known bugs of sharded stores, planted in IronKV one at a time, controls, and faults of the checks. RC and SEC bugs
 * are in the host alone, and its judge must stop it; INV, REF, LIN and LIVE bugs are in protocol and host alike, so
 * that the host refinement stays silent, or in the client, which it does not judge.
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

/** Those for the explorer, by model. */
export const explorationPlants: Readonly<Record<string, readonly ExplorationPlant[]>> = {
  ironkv: ironkvExplorationPlants,
  'ironkv-sessions': ironkvSessionPlants,
  'ironkv-age': ironkvAgePlants,
};
