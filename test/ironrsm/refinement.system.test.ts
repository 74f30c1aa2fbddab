import { fileURLToPath } from 'node:url';
import { refinementSuite } from '../../src/vitest/index.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';
import { isCampaign, sized } from '../campaign-size.js';

/** Goals that the five runs in CI do not reach. A campaign has more runs and must reach these too. */
const rareGoals = ['batch fetched', 'replica removed', 'four members got a fifth', 'one of five members removed'];
const goals = ironrsmSimulation.goals.filter((goal) => isCampaign || !rareGoals.includes(goal));

refinementSuite(
  { ...ironrsmSimulation, goals },
  {
    // Few runs of this length see a replica fetch a batch, or a session end for its key's share: these do.
    seed: 341,
    runs: sized(5, 20),
    steps: 600,
    codecRuns: 300,
    scheduleRuns: sized(2, 5),
    regressions: fileURLToPath(new URL('../regressions.json', import.meta.url)),
  },
);
