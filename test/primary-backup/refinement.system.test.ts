import { refinementSuite } from '../../src/vitest/index.js';
import { primaryBackup } from '../../systems/primary-backup/system.js';

await refinementSuite(primaryBackup, { runs: 30, steps: 500, scheduleRuns: 10 });
