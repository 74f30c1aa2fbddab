/** The commands of the pages on TLA+, proofs and monitors, and of the examples that they use. */
import { readFileSync } from 'node:fs';
import { itHasWorkingCommands, page } from './manual.js';
import type { Step } from './page-steps.js';

/** Stands for `ironkeel new` and `npm install`. */
const monitoredProject: Step = {
  place: 'the template',
  heading: '',
  varies: false,
  command: `own=$(realpath node_modules/ironkeel)
cp $own/templates/monitored/* $own/templates/project/tsconfig.json . && rm system.test.ts
echo '{ "type": "module" }' >package.json
ln -s $own/node_modules/@types node_modules && ln -s $own/node_modules/.bin/tsc bin
cat >cluster.yaml <<'END_OF_FILE'
${readFileSync(new URL('../../templates/project/cluster.yaml', import.meta.url), 'utf8').replace('NAME', 'guide')}END_OF_FILE`,
};

itHasWorkingCommands('checking TLA+, PlusCal and traces', () => [
  ...page('docs/tla.md'),
  ...page('examples/tla/README.md'),
]);

itHasWorkingCommands(
  'proving a protocol',
  () => [
    monitoredProject,
    ...page('examples/register/README.md', 'Create the project'),
    // test/proofs covers the section on liveness.
    ...page('docs/prove-a-protocol.md').filter(({ heading }) => heading !== 'Prove liveness'),
    ...page('examples/register/README.md', 'Check and run it'),
  ],
  { coveredBy: 'test/proofs and test/guides/register' },
);

itHasWorkingCommands('giving a protocol a monitor', () => [monitoredProject, ...page('docs/monitor.md')], {
  coveredBy: 'test/proofs/skeleton',
});
