/** The search agrees with a checker that tries every order, on many histories. */
import { describeComparison } from './comparison.js';

describeComparison(10_000);
