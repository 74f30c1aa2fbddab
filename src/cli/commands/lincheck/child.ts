/** The child process of `isolated.ts`: checks the history on stdin, and writes one JSON value to stdout. */
import { UsageError } from '../../../platform/outcome.js';
import { type LincheckReport, type LincheckRequest, lincheckReport } from './report.js';

/** The report, or the sentences of a `UsageError`. */
export type ChildOutput = { readonly report: LincheckReport } | { readonly refused: readonly string[] };

const run = (request: LincheckRequest): ChildOutput => {
  try {
    return { report: lincheckReport(0, request) };
  } catch (error) {
    if (error instanceof UsageError) return { refused: error.sentences };
    throw error;
  }
};

process.stdout.write(JSON.stringify(run(JSON.parse(process.argv[2] as string) as LincheckRequest)));
