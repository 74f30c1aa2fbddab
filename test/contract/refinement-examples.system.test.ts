/** The compiled Modular PlusCal examples, and systems composed as a user would, pass the refinement suite. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { it } from 'vitest';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { stack } from '../../src/index.js';
import { lock } from '../../systems/lock/system.js';
import { replicated } from '../../systems/raft/index.js';
import { isCampaign } from '../campaign-size.js';
import { cellsWith, votingWith } from '../layers/cells.js';
import { sizedSuite } from './refinement.js';

const examples = fileURLToPath(new URL('../../examples/mpcal', import.meta.url));
const files = readdirSync(examples, { recursive: true, encoding: 'utf8' });

/** In CI, test/mpcal runs these on processes or with planted bugs. */
const leftToCampaigns = /pbkvs|raftkvs|cron|pages/;

for (const file of files.filter((name) => name.endsWith('.yaml')).sort()) {
  // The campaign of test/mpcal/resources simulates those examples for longer.
  const inCampaign = file.startsWith('resources') ? { runs: 5, scheduleRuns: 2 } : {};
  if (isCampaign || !leftToCampaigns.test(file))
    await sizedSuite(await systemNamed(join(examples, file)), {}, inCampaign);
  else it(`${file} refines its service`, ({ skip }) => skip('Only campaigns run it.'));
}

await sizedSuite(stack(votingWith(), cellsWith({ overwrites: false })), {
  runs: 5,
  goals: ['boot', 'answer', 'cells.boot', 'cells.store'],
});
await sizedSuite(replicated(lock), { goals: ['apply', 'packet relayed'] });
