import { refinementSuite } from '../../src/vitest/index.js';
import { primaryBackup } from '../../systems/primary-backup/system.js';
import { sized } from '../campaign-size.js';

await refinementSuite(primaryBackup, { runs: sized(15, 30), steps: 500, scheduleRuns: sized(4, 10) });
