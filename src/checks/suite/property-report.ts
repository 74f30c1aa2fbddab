/** How fast-check reports a failed property of a suite. */
import * as fc from 'fast-check';

/** The message includes the error, because the command line shows no cause. */
export const reportingErrors = {
  noDefaultPlugins: true,
  plugins: [fc.defaultReporter({ includeErrorInReport: true })],
} as const;
