/** Where the headline of a long report goes. */
import { expect, it } from 'vitest';
import { HeldReport } from '../../../src/cli/output/held-report.js';

it.each([
  ['first in a file', false, [], ['headline\n', 'result\n']],
  ['last on a terminal, which shows each line at once', true, ['result\n'], ['result\n', 'headline\n']],
])('the headline comes %s', (_, isTTY, early, whole) => {
  const written: string[] = [];
  const report = new HeldReport({ isTTY, write: (text) => written.push(text) });
  report.say('result');
  expect(written).toEqual(early);
  report.end('headline');
  expect(written).toEqual(whole);
});
