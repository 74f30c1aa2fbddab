/** CI runs a small case of each check. `npm run test:campaigns` runs the same tests at their full size. */

/** Whether this run is `npm run test:campaigns`. */
export const isCampaign: boolean = process.env.IRONKEEL_TEST_SIZE === 'campaign';

/** A count, or a list of cases: `inCi` in an ordinary run, `inCampaign` in a campaign. */
export const sized = <A>(inCi: A, inCampaign: A): A => (isCampaign ? inCampaign : inCi);

/** Rows of a table of cases that only a campaign runs. */
export const campaignOnly = <const A>(...rows: readonly A[]): readonly A[] => (isCampaign ? rows : []);
