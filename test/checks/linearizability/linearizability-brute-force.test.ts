/** A tenth of the histories of linearizability-brute-force.campaign.test.ts. */
import { describeComparison } from './comparison.js';

describeComparison(1_000);
