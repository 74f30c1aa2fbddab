import { fileURLToPath } from 'node:url';
import { refinementSuite } from '../../src/vitest/index.js';
import { sized } from '../campaign-size.js';
import { lockSimulation } from './lock.js';

refinementSuite(lockSimulation, {
  runs: sized(20, 40),
  steps: 500,
  scheduleRuns: sized(4, 10),
  regressions: fileURLToPath(new URL('../regressions.json', import.meta.url)),
});
