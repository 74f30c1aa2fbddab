/** CI runs a small case of each check. `npm run test:campaigns` runs the same tests at their full size. */
import { inspect } from 'node:util';
import { it, TestRunner } from 'vitest';

/** Whether this run is `npm run test:campaigns`. */
export const isCampaign: boolean = process.env.IRONKEEL_TEST_SIZE === 'campaign';

/** A count, or a list of cases: `inCi` in an ordinary run, `inCampaign` in a campaign. */
export const sized = <A>(inCi: A, inCampaign: A): A => (isCampaign ? inCampaign : inCi);

/** Rows of a table of cases that only a campaign runs. Other runs report them as skipped, unless a test calls this. */
export const campaignOnly = <const A>(...rows: readonly A[]): readonly A[] => {
  if (isCampaign) return rows;
  if (TestRunner.getCurrentTest() === undefined)
    for (const row of rows)
      it(`the case ${inspect(row, { breakLength: Infinity }).slice(0, 80)}`, { skip: true }, () => {});
  return [];
};
