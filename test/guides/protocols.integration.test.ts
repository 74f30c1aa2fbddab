/** The pages on writing and testing protocols. test/cli/campaign and test/package run the commands that are left. */
import { itHasWorkingCommands, page } from './manual.js';

itHasWorkingCommands("recovering a user's system", () => page('docs/write-a-protocol.md'), {
  coveredBy: 'test/cluster/refusal-recovery',
});

itHasWorkingCommands(
  'finding and replaying a bug',
  () => page('docs/test.md', 'Check a service', 'Simulate faults', 'Replay and view a failure'),
  { coveredBy: 'test/cli/check and test/cli/simulate' },
);

itHasWorkingCommands(
  'checking a model, a history and journals',
  () => [...page('docs/explore.md'), ...page('docs/lincheck.md')],
  { coveredBy: 'test/package/help-examples' },
);
