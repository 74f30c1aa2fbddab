/** The commands on the pages about deploying, securing, configuring and observing a cluster. */
import { itHasWorkingCommands, localCluster, page } from './manual.js';
import type { Step } from './page-steps.js';

/** Stands for `ironkeel new`, `npm run bundle` and copying the result. */
const bundledService: Step = {
  place: 'the template',
  heading: '',
  varies: false,
  command: `own=$(realpath node_modules/ironkeel)
cp $own/templates/replicated/system.ts .
$own/node_modules/.bin/rolldown system.ts --file service.mjs --platform node --external ironkeel`,
};

itHasWorkingCommands(
  'running, observing and configuring a local cluster',
  () => [
    ...localCluster(),
    ...page('docs/observe.md'),
    ...page('docs/deploy.md', 'Crash and restart a node'),
    ...page('docs/configuration.md', 'Change parameters'),
  ],
  { needs: ['redis-cli', 'curl'] },
);

itHasWorkingCommands(
  'generating the files of three machines',
  () => [bundledService, ...page('docs/deploy.md', 'Start three machines')],
  { coveredBy: 'test/cli/config-new' },
);

itHasWorkingCommands('securing a cluster', () => [bundledService, ...page('docs/secure.md')], {
  needs: ['curl'],
  coveredBy: 'test/cli/config-new and test/cli/credential',
});
