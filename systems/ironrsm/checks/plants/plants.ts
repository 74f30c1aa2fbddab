/**
 * Known bugs of consensus, planted in IronRSM one at a time, and controls. RC, RED and SEC bugs are in the host alone,
 * and its judge must stop it; INV, REF, LIN and LIVE bugs are in protocol and host alike, so that the host refinement
 * stays silent.
 */

import type { ExplorationPlant, Plant } from '../../../../src/checks/plants/plant.js';
import { crashPlants } from '../../../../src/checks/plants/storage.js';
import { agePlants } from './age-exploration.js';
import { answerPlants } from './answers.js';
import { ballotPlants } from './ballots.js';
import { boundPlants } from './bounds.js';
import { changePlants } from './change.js';
import { churnPlants } from './churn.js';
import { clockPlants } from './clocks.js';
import { controlPlants } from './controls.js';
import { diskLossPlants } from './disk-losses.js';
import { etcdPlants } from './etcd.js';
import { executionPlants } from './execution.js';
import { ironrsmExplorationPlants } from './exploration.js';
import { handOverPlants } from './hand-overs.js';
import { lifecyclePlants } from './lifecycle.js';
import { logPlants } from './log.js';
import { memberPlants } from './members.js';
import { membersExplorationPlants } from './members-exploration.js';
import { readPlants } from './reads.js';
import { sessionPlants } from './sessions.js';
import { shellPlants } from './shell.js';
import { sizePlants } from './sizes.js';
import { storagePlants } from './storage.js';
import { ttlPlants } from './ttls.js';
import { versionPlants } from './versions.js';

/** The corpus for IronRSM, by number. */
export const plants: readonly Plant[] = [
  ...ballotPlants,
  ...memberPlants,
  ...logPlants,
  ...sessionPlants,
  ...executionPlants,
  ...readPlants,
  ...ttlPlants,
  ...versionPlants,
  ...clockPlants,
  ...shellPlants,
  ...boundPlants,
  ...sizePlants,
  ...answerPlants,
  ...churnPlants,
  ...storagePlants,
  ...diskLossPlants,
  ...lifecyclePlants,
  ...changePlants,
  ...handOverPlants,
  ...etcdPlants,
  ...controlPlants,
];

/** Those for the explorer, by model. */
export const explorationPlants: Readonly<Record<string, readonly ExplorationPlant[]>> = {
  ironrsm: ironrsmExplorationPlants,
  age: agePlants,
  'acceptor-crashes': crashPlants(2, 2),
  members: membersExplorationPlants,
};
