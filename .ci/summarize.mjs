/**
 * Prints the end of a CI run from vitest's JSON reports: every failure, and the totals.
 * Usage: node .ci/summarize.mjs REPORT_DIRECTORY [FAILED_STEP...]. Exits with 1 if anything failed or did not run.
 */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';

const [directory, ...failedSteps] = process.argv.slice(2);
const testScripts = ['test', 'test:long'];
const messageLengthMax = 2500;

const files = [];
const failures = failedSteps.filter((step) => !testScripts.includes(step)).map((step) => `step "${step}" failed`);

const failuresIn = ({ name, status, message, assertionResults }) => {
  const failed = assertionResults.filter((test) => test.status === 'failed');
  // A file that does not load, or whose hook throws, has no failed test. It counts as one failure.
  if (status === 'failed' && failed.length === 0) return [`${name}: outside its tests: ${message || 'see above'}`];
  return failed.map(({ fullName, failureMessages }) => `${name}: ${fullName}: ${failureMessages.join(' ')}`);
};

for (const script of testScripts) {
  try {
    const { success, numPassedTests, testResults } = JSON.parse(
      readFileSync(join(directory, `${script}.json`), 'utf8'),
    );
    const own = testResults.map((file) => ({ ...file, name: relative('.', file.name) }));
    const found = own.flatMap(failuresIn);
    // For example an unhandled rejection, or a run that found no test.
    if (found.length === 0 && (!success || numPassedTests === 0 || failedSteps.includes(script)))
      found.push(`step "${script}" failed outside its tests: see above`);
    files.push(...own);
    failures.push(...found);
  } catch (error) {
    failures.push(`step "${script}" left no report: ${error.message}`);
  }
}

const tests = files.flatMap(({ assertionResults }) => assertionResults);
const skipped = tests.filter(({ status }) => status !== 'passed' && status !== 'failed');
if (skipped.length > 0) console.log(`${skipped.length} skipped, such as: ${skipped[0].fullName}`);
for (const failure of failures) console.log(`FAIL ${failure.slice(0, messageLengthMax)}`);
console.log(`${tests.filter(({ status }) => status === 'passed').length} passed, ${failures.length} failed`);
process.exitCode = failures.length === 0 ? 0 : 1;
