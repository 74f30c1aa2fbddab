import { fileURLToPath } from 'node:url';
import { refinementSuite } from '../../src/vitest/index.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';
import { sized } from '../campaign-size.js';

refinementSuite(ironrsmSimulation, {
  // Few runs of this length see a replica fetch a batch, or a session end for its key's share: these do.
  seed: 341,
  runs: 20,
  steps: 600,
  codecRuns: 300,
  scheduleRuns: sized(2, 5),
  regressions: fileURLToPath(new URL('../regressions.json', import.meta.url)),
});
