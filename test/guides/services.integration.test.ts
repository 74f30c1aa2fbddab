/** The commands of the pages on services. test/package/tutorial.package.test.ts follows the tutorial. */
import { itHasWorkingCommands, page } from './manual.js';

itHasWorkingCommands('changing a service', () => page('docs/change-a-service.md'), {
  coveredBy: 'test/service/embedded',
});
