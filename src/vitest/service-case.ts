/** The search of a service's own logic as a case of the refinement suite. */
import { type SuiteCase, SuiteFailure } from '../checks/suite/suite-case.js';
import type { Definition } from '../services/definition.js';
import { searchDoubt, searchService, upTo } from '../services/search.js';
import { evidenceLines, violationHeadline } from '../tools/status/violation-words.js';

export const serviceCase = (service: Definition, seed: number, requestsMax: number): SuiteCase => ({
  name: 'the service passes a search of its own logic',
  run: () => {
    const search = searchService(service, seed, upTo(requestsMax));
    const { finding } = search;
    const doubt = searchDoubt(service, search);
    if (doubt !== undefined) throw new SuiteFailure(doubt);
    if (finding === undefined) return;
    const again = `again: IRONKEEL_SEED=${finding.seed} npx vitest run -t "its own logic"`;
    const { violation } = finding;
    throw new SuiteFailure([violationHeadline(violation), ...evidenceLines(violation), again].join('\n'));
  },
});
