/** The proof of a service as a case of the refinement suite. */
import { type SuiteCase, SuiteFailure } from '../checks/suite/suite-case.js';
import { serviceNamed, subjectNamed } from '../cluster/registry/subject.js';
import { proveService } from '../prover/prove.js';
import { reportOf } from '../prover/report.js';

/** `subject` must be a path, because Vitest rewrites the code of a module that a test imports. */
export const proofCase = async (subject: unknown, timeLimitMs: number): Promise<SuiteCase> => {
  const api = typeof subject === 'string' ? await serviceNamed((await subjectNamed(subject)).application) : undefined;
  if (api === undefined)
    throw new Error(
      `"prove" needs the path of a module whose default export is a service, as in refinementSuite('./system.ts', { prove: true })`,
    );
  return {
    name: 'the service is proved',
    run: async () => {
      const proof = await proveService(api, { timeLimitMs });
      if (proof.result !== 'proved') throw new SuiteFailure(reportOf(proof).join('\n'));
    },
  };
};
