/** Runs test files one after another until the time is over, and reports the outcome of each. */

/** The most important come last, where a terminal still shows them. */
const outcomes = ['not run', 'skipped', 'passed', 'cut off', 'failed'];

/** One result for each of `files`. `signal` aborts with the reason `timeout` or `interrupt`. */
export const runShare = async (files, table, run, signal) => {
  const results = [];
  for (const file of files) {
    if (signal.aborted) {
      results.push({ file, outcome: 'not run' });
      continue;
    }
    const startMs = performance.now();
    const outcome = await run(file, signal);
    // A file that was cut off keeps its turn. If it had all of the time, that would block the others forever.
    const needsMoreTime = outcome === 'cut off' && results.length === 0 && signal.reason === 'timeout';
    const seconds = Math.round((performance.now() - startMs) / 1000);
    if (outcome !== 'cut off' || needsMoreTime) table.record(file, outcome, seconds);
    results.push({ file, outcome, needsMoreTime, seconds });
  }
  return results;
};

const lineOf = ({ file, outcome, seconds, needsMoreTime }) =>
  [
    `${outcome.padEnd(8)} ${file}`,
    seconds === undefined ? '' : ` (${seconds} s)`,
    needsMoreTime ? ': it used all of the time, so pass its path with more --minutes' : '',
  ].join('');

/** A line for each file, and the totals. */
export const summaryOf = (results) => {
  const having = (outcome) => results.filter((result) => result.outcome === outcome);
  const totals = outcomes.toReversed().map((outcome) => `${having(outcome).length} ${outcome}`);
  return ['', ...outcomes.flatMap(having).map(lineOf), `Campaign files: ${totals.join(', ')}`].join('\n');
};

/** 1 if a file failed, and otherwise 4 (inconclusive) unless a file passed. */
export const exitCodeOf = (results) => {
  if (results.some(({ outcome }) => outcome === 'failed')) return 1;
  return results.some(({ outcome }) => outcome === 'passed') ? 0 : 4;
};
