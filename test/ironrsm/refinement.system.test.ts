import { fileURLToPath } from 'node:url';
import { storageGoals } from '../../src/checks/simulator/storage/storage-goals.js';
import { refinementSuite } from '../../src/vitest/index.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';
import { isCampaign, sized } from '../campaign-size.js';

/** Goals that the five runs in CI do not reach. A campaign has more runs and must reach these too. */
const rareGoals = [
  'batch fetched',
  'replica removed',
  'four members got a fifth',
  'one of five members removed',
  // goals.system.test.ts requires these four.
  'session of a key that had its share ended',
  'reply gone',
  'SEQNO_REUSED refused',
  'leader replaced',
  // disk-losses.system.test.ts requires these.
  ...Object.values(storageGoals),
];
const goals = ironrsmSimulation.goals.filter((goal) => isCampaign || !rareGoals.includes(goal));

refinementSuite(
  { ...ironrsmSimulation, goals },
  {
    seed: 341,
    runs: sized(5, 20),
    steps: 600,
    codecRuns: 300,
    scheduleRuns: sized(2, 5),
    regressions: fileURLToPath(new URL('../regressions.json', import.meta.url)),
  },
);
